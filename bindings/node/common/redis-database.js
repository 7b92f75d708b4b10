'use strict';
// Tells which database a Redis client uses. After select(), ioredis's options and its duplicate() still have the first one.

/** @param {any} client @returns {number} */
function databaseOf(client) {
  // While ioredis reconnects, only the former connection's state has the selected database.
  const selected = (client.prevCondition ?? client.condition)?.select;
  return Number(selected ?? client.options?.db ?? client.options?.database ?? 0);
}

module.exports = { databaseOf };
