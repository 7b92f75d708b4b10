'use strict';
// Adds a job with a fixed slot to a fenced queue, and prints what the queue then holds: queue.js CHECKOUT URL [NAMESPACE].

const { createRequire } = require('node:module');

const [tree, url, namespace] = process.argv.slice(2);
const load = createRequire(`${tree}/package.json`);
const { Queue, createPostgresBackend } = load('bullmq');
const { Election } = load('interrex');
const { origin, resourceOf } = load('interrex/bullmq');
const fence = load('interrex/fence');

async function main() {
  const isOnRedis = url.startsWith('redis:');
  const election = new Election({
    name: 'producer',
    namespace,
    url: isOnRedis ? url : `${url.split('?')[0]}?schema=public`,
    timeout: 5000,
  });
  const plain = isOnRedis
    ? new Queue('mail', { connection: { url } })
    : new Queue(
        'mail',
        { connection: { connectionString: url, migrate: true } },
        createPostgresBackend,
      );
  const queue = election.fence(plain, { slot: (name) => name });
  await election.start();
  const { token } = await election.whenLeader();
  const error = await queue.add('digest', {}).then(
    () => undefined,
    ({ code, message }) => code ?? message,
  );
  const origins = (await queue.getWaiting()).map(origin);
  const register = isOnRedis ? fence.redis.key(resourceOf(queue)) : resourceOf(queue);
  console.log(JSON.stringify({ origins, register, token: fence.print(token), error }));
  await election.stop();
  await queue.close();
}

main();
