'use strict';
// The sources in a running feed, and their types. The tests of each source's own rules are in the folder feed.

const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const { it } = require('node:test');
const { feedQueue } = require('interrex/bullmq');
const { redisStream } = require('interrex/sources');
const { Redis, load } = require('../queues/libraries.js');
const { started, until } = require('../support/elections.js');
const { printed, recipe } = require('../support/feeds.js');
const { streamRecipe } = require('../support/recipes-0.5.js');
const { startRedis } = require('../support/redis.js');

it('redisStream follows the recipe of 0.5, stops at each loss, and resumes by the remedy', async (t) => {
  const server = await startRedis();
  const election = await started(t, { name: 'shop', url: server.url, links: 'off' });
  const [queue, redis] = [
    load('bullmq-6').open('jobs', { url: server.url }),
    new Redis(server.url),
  ];
  t.after(() => Promise.all([queue.close(), redis.quit()]).then(() => server.stop()));
  const add = (to, n) => to.xadd('orders', `${n}-0`, 'n', n);
  const hasJobs = (count) => until(async () => (await queue.count()) === count, `${count} jobs`);
  await add(redis, 1);
  const old = feedQueue(queue, election, { name: 'orders' }, streamRecipe(redis));
  await hasJobs(1);
  await old.stop();

  await add(redis, 2);
  const source = redisStream(redis, { key: 'orders' }, ({ id }) => [{ name: id, data: {} }]);
  const feed = feedQueue(queue, election, { name: 'orders' }, source);
  await hasJobs(2);
  await until(() => feed.status().lag === 0, 'it has caught up');
  const stopped = (cause) =>
    until(() => feed.status().isStopped && cause.test(feed.status().lastError.cause), `${cause}`);

  await add(add(redis.multi(), 3), 4).xtrim('orders', 'MAXLEN', 1).exec();
  await stopped(/lost 1 of/);
  assert.match(feed.status().lastError.remedy, /--seek.*2-0\/force/);
  await feed.seek('2-0/force');
  await hasJobs(3);

  await add(redis.multi().del('orders'), 5).exec();
  await stopped(/replaced/);
  assert.match(feed.status().lastError.remedy, /--reset/);
  await feed.seek(undefined);
  await hasJobs(4);
  const names = (await queue.getWaiting()).map(({ name }) => name);
  assert.deepEqual(names, ['order', '2-0', '4-0', '5-0']);
});

it('the sources compile against their clients', (t) => {
  const folder = fs.mkdtempSync(`${__dirname}/../queues/node_modules/.recipe-`);
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const bindings = `${__dirname}/../../../bindings/node`.replaceAll('\\', '/');
  const imports = (printed('KurrentDB', 'ts') + printed("KurrentDB's", 'ts')).match(/^import .*/gm);
  fs.writeFileSync(
    `${folder}/recipe.ts`,
    `${imports.join('\n').replace(/'interrex(.*)'/g, `'${bindings}$1.js'`)}
     import { redisStream } from '${bindings}/sources.js';
     declare const redis: import('ioredis').Redis | import('ioredis').Cluster;
     feedQueue(queue, election, { name: 'a' }, redisStream(redis, { key: 'a' }, async () => []));
     declare const election: import('${bindings}/index.js').Election;
     declare const queue: import('bullmq-6').Queue;
     declare const client: import('@kurrent/kurrentdb-client').KurrentDBClient;
     import { FeedQueue, type FeedContext } from '@interrex/nestjs';
     declare const filter: ReturnType<typeof eventTypeFilter>;
     // @ts-expect-error Only $all has filters.
     kurrentStream(client, { stream: 'orders', filter }, () => []);
     class Orders {
       @FeedQueue('invoices', { name: 'orders' })
       async *read(context: FeedContext) {
         yield* kurrentStream(client, { stream: '$all', filter }, () => [])(context);
       }
     }
     { ${recipe("KurrentDB's", 'ts')} }
     ${recipe('KurrentDB', 'ts')}`,
  );
  const flags =
    '--ignoreConfig --noEmit --strict --skipLibCheck --module node20 --types node --experimentalDecorators';
  const words = [require.resolve('typescript/bin/tsc'), ...flags.split(' '), `${folder}/recipe.ts`];
  const { status, stdout } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  assert.deepEqual([stdout, status], ['', 0]);
});
