// One of several Express servers that elect a leader over HTTP. Each saves its state in a directory, so the count of
// leaderships goes on after all of them were down. In three terminals, with 7001, 7002 and 7003:
//
//   node leader.mjs 7001 7001,7002,7003 /tmp/election
//
// Where others can reach the route, add &secret=… to the URL.

import { once } from 'node:events';
import http from 'node:http';
import express from 'express';
import { Election } from 'interrex';

const [self, voters, directory] = process.argv.slice(2); // each is called by its port

// A packet that can't be sent is lost, which does no harm.
function send(to, bytes) {
  const options = { method: 'POST', signal: AbortSignal.timeout(1500) };
  http
    .request(`http://127.0.0.1:${Number(to)}/election/${self}`, options, (answer) =>
      answer.resume(),
    )
    .on('error', () => {})
    .end(bytes);
}

const election = new Election({
  name: 'http',
  url: `host:${voters}?self=${self}&dir=${encodeURIComponent(directory)}`,
  label: self,
  transport: { send },
});

election.on('elected', async ({ term }) => {
  const count = (election.value ?? 0) + 1;
  try {
    await election.publish(count);
    console.log(`${self} leads, term ${term}, leadership ${count}`);
  } catch (error) {
    console.error(error.message);
    await election.resign().catch(() => {}); // rejects if the leadership is already lost
  }
});

const app = express();
app.post(
  '/election/:from',
  express.raw({ type: () => true, limit: '8mb' }),
  (request, response) => {
    election.receive(request.params.from, request.body);
    response.sendStatus(204);
  },
);
const server = app.listen(Number(self), '127.0.0.1');
await once(server, 'listening');
await election.start();
