'use strict';
// Asks a Redis server whether somebody listens on a channel: that is how the instances of the package that a compat
// module stands in for are noticed. It speaks just enough of Redis's protocol to ask that, and keeps no process alive.

const net = require('node:net');
const tls = require('node:tls');
const { tlsOf } = require('../election/connection.js');
const { urlOf } = require('../election/place.js');
const { Standby } = require('./standby.js');

const SILENCE_MS = 5000;
/** An old instance is no subscriber while it reconnects. */
const GRACE_MS = 3000;

function words(...args) {
  return `*${args.length}\r\n${args.map((arg) => `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`).join('')}`;
}

function connect(place, url) {
  const { protocol, hostname, port, pathname, searchParams } = url;
  if (protocol === 'redis+socket:' || protocol === 'unix:')
    return net.connect(decodeURIComponent(pathname));
  const host = decodeURIComponent(hostname).replace(/^\[|\]$/g, '') || 'localhost';
  const address = { host, port: Number(port || 6379) };
  if (protocol === 'redis:' || protocol === 'valkey:') return net.connect(address);
  return tls.connect({
    servername: net.isIP(host) ? undefined : host,
    rejectUnauthorized: searchParams.get('rejectUnauthorized') !== 'false',
    ...(place.redis && tlsOf(place.redis)),
    ...address,
  });
}

/** Resolves with the first of the channels that has a subscriber, if any. */
function ask(socket, channels) {
  return new Promise((resolve, reject) => {
    let reply = '';
    const closed = () => reject(socket.errored ?? new Error('the connection was closed'));
    const read = (data) => {
      reply += data;
      const refusal = /^-(.*)\r\n/m.exec(reply);
      if (refusal) return socket.destroy(new Error(refusal[1]));
      // Each channel is followed by the number of its subscribers.
      const counts = [...reply.matchAll(/^:(\d+)\r\n/gm)];
      if (counts.length < channels.length) return;
      socket.off('data', read).off('close', closed);
      resolve(channels.find((_, i) => counts[i][1] !== '0'));
    };
    socket.on('data', read).on('close', closed);
    socket.write(words('PUBSUB', 'NUMSUB', ...channels));
  });
}

function subscribers(name, place, channels) {
  let socket;
  async function look(signal) {
    const text = urlOf(place);
    // The old packages know a single server only.
    if (/^\w+\+(sentinel|cluster|quorum):/i.test(text)) return undefined;
    if (!socket || socket.destroyed) {
      const url = new URL(text);
      const own = (socket = connect(place, url).setEncoding('utf8').unref());
      const end = () => own.destroy();
      signal.addEventListener('abort', end);
      own.setTimeout(SILENCE_MS, end).on('error', end);
      own.on('close', () => signal.removeEventListener('abort', end));
      const login = [url.username, url.password].map(decodeURIComponent).filter(Boolean);
      if (login.length > 0) own.write(words('AUTH', ...login));
    }
    const channel = await ask(socket, channels);
    return channel && `the channel ${channel} has subscribers, probably instances of ${name}`;
  }
  return { look, graceMs: GRACE_MS };
}

module.exports = { Standby, subscribers };
