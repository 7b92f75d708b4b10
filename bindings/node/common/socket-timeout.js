'use strict';
// Works around ioredis 5's issue 2147, which 6.0 fixes and which Bull 4 and BullMQ 5 are left with. The timer of `socketTimeout`
// outlives a connection that closes under a command, and then ends the next one.

/** @type {WeakSet<object>} */
const watched = new WeakSet();

/** Makes the timer end with its connection. Any other client is left alone. @param {any} client */
function bindSocketTimeout(client) {
  if (client.options?.socketTimeout === undefined || watched.has(client)) return;
  watched.add(client);
  client.prependListener('close', () => {
    clearTimeout(client.socketTimeoutTimer);
    client.socketTimeoutTimer = undefined;
  });
}

module.exports = { bindSocketTimeout };
