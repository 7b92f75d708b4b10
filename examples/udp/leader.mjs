// One of several processes that elect a leader over UDP, without a server. Those in the other two languages here take
// part in the same election. In three terminals:
//
//   node leader.mjs 7001 7001,7002,7003
//   python leader.py 7002 7001,7002,7003
//   ./leader 7003 7001,7002,7003
//
// A third argument is a directory in which to save the state: its absolute path, as it stands in a URL.

import dgram from 'node:dgram';
import { once } from 'node:events';
import { Election } from 'interrex';

const [self, voters, directory] = process.argv.slice(2); // each is called by its port
const socket = dgram.createSocket('udp4').bind(Number(self), '127.0.0.1');
await once(socket, 'listening');

const election = new Election({
  name: 'udp',
  url: `host:${voters}?self=${self}` + (directory ? `&dir=${directory}` : ''),
  label: self,
  transport: { send: (to, bytes) => socket.send(bytes, Number(to), '127.0.0.1') },
});
socket.on('message', (bytes, { port }) => election.receive(String(port), bytes));
election.on('elected', ({ term }) => console.log(`${self} leads, term ${term}`));
await election.start();
