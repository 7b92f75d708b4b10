'use strict';
// A TCP proxy before a server of a test, which can fall silent: connections stay open, and nothing passes any more.

const net = require('node:net');

/** `delayMs` applies in each direction. */
async function startProxy(t, port, delayMs = 0) {
  let held = null;
  const send = (action) => (delayMs ? setTimeout(action, delayMs) : action());
  const pass = (action) => (held ? held.push(action) : send(action));
  const sockets = new Set();
  const subscriptions = new Set();
  const pairs = new Map();
  const stranded = new WeakSet();
  let stuck = new Set();
  let silent = false;
  let trigger = null;
  let watcher = null;
  let resetEvery = Infinity;
  let requests = 0;
  const server = net.createServer((near) => {
    const far = net.connect(port, '127.0.0.1');
    pairs.set(near, far);
    near.on('close', () => pairs.delete(near));
    near.on('data', (data) => /SUBSCRIBE\r|LISTEN "/.test(String(data)) && subscriptions.add(near));
    near.on('data', () => ++requests % resetEvery === 0 && near.resetAndDestroy());
    near.on('data', (data) => watcher?.(data));
    let dropsReplies = false;
    near.on('data', (data) => (dropsReplies ||= trigger !== null && data.includes(trigger)));
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      sockets.add(from.setNoDelay());
      const isDropped = () => silent || stuck.has(near) || (dropsReplies && from === far);
      from.on('data', (data) => isDropped() || pass(() => to.write(data)));
      from.on('error', () => {});
      from.on('close', () => {
        sockets.delete(from);
        if (!stranded.has(to)) pass(() => to.destroy());
      });
    }
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return {
    port: server.address().port,
    connections: () => sockets.size / 2,
    /** New connections go to another server. */
    redirect: (to) => (port = to),
    delay: (ms) => (delayMs = ms),
    /** What is sent from now on waits, and arrives after `release`. */
    hold: () => (held ??= []),
    release: () => {
      held.forEach(send);
      held = null;
    },
    /** Ends `hold` by resetting the clients. What they have sent arrives only when the result is called, which resolves once it was answered. */
    strand: () => {
      const [late, fars] = [held, [...pairs.values()]];
      held = null;
      for (const [near, far] of pairs) (stranded.add(far), near.destroy());
      return async () => {
        late.forEach((action) => action());
        const open = fars.filter((far) => !far.destroyed);
        await Promise.all(open.map((far) => new Promise((done) => far.end().on('close', done))));
      };
    },
    /** From now on nothing passes, in either direction. */
    silence: () => (silent = true),
    /** The same for the present connections alone. */
    jam: () => (stuck = new Set(sockets)),
    /** The same for the present subscriptions alone. */
    jamSubscriptions: () => (stuck = new Set(subscriptions)),
    /** A connection that sends this text gets no more replies. */
    dropRepliesFrom: (text) => (trigger = text),
    /** It sees each request first, so a fault that it begins applies to that request. */
    watch: (listener) => (watcher = listener),
    /** One request in this many has its connection reset. */
    resetOneIn: (count) => (resetEvery = count),
    /** What was connected ends, and new connections work. */
    restore: () => {
      silent = false;
      trigger = null;
      for (const socket of sockets) socket.destroy();
    },
  };
}

module.exports = { startProxy };
