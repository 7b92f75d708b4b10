'use strict';
// Elections of one name in different namespaces have separate registers, although their queues share a server and a prefix.

const assert = require('node:assert/strict');
const { mkdtempDisposable } = require('node:fs/promises');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { after, before, it } = require('node:test');
const { Election, Partitions } = require('interrex');
const { resourceOf } = require('interrex/bullmq');
const { sql } = require('interrex/fence');
const { TestElection } = require('interrex/testing');
const REGISTERS = require('../../queue/registers.json');
const { freshName, leading } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { startNode, startRedis } = require('../support/redis.js');
const { load } = require('../queues/libraries.js');
const { SHARE, frozenAt, leadAgain } = require('../queues/members.js');

const { Queue, createPostgresBackend } = load('bullmq-6').library;

let redis, cluster, postgres;
before(async () => {
  [redis, cluster, postgres] = await Promise.all([
    startRedis(),
    startNode(),
    startPostgres({ fsync: false }),
  ]);
  await postgres.say(`SET search_path = public; ${sql.postgres}`);
});
after(() => Promise.all([redis, cluster, postgres].map((server) => server.stop())));

const closed = (t, queue) => (t.after(() => queue.close()), queue);
const at = ({ port }) => ({ host: '127.0.0.1', port });
const onRedis = (t, name = freshName('queue'), prefix = 'bull') =>
  closed(t, load('bullmq-6').open(name, at(redis), { prefix }));

const QUEUES = {
  ...Object.fromEntries(SHARE.map((copy) => [copy, (name) => load(copy).open(name, at(redis))])),
  'Redis Cluster': (name) => load('bullmq-6').open(`{${name}}`, at(cluster)),
  PostgreSQL: (name) =>
    new Queue(
      name,
      { connection: { connectionString: postgres.url, migrate: true } },
      createPostgresBackend,
    ),
};

for (const [kind, open] of Object.entries(QUEUES))
  it(`${kind}: a leader fences out its own predecessor, and no other namespace`, async (t) => {
    const [name, queue] = [freshName(), closed(t, open(freshName('queue')))];
    const views = [];
    for (const namespace of [undefined, 'staging', '{interrex}']) {
      const leader = await leading(t, { name, namespace, url: 'memory:' });
      const former = frozenAt(leader, namespace).fence(queue);
      await leadAgain(leader);
      views.push(leader.fence(queue));
      await views.at(-1).add('job', {});
      await assert.rejects(former.add('job', {}), { code: 'FENCED' });
    }
    for (const view of views) await view.add('job', {});
    assert.equal(await queue.getWaitingCount(), 6);
  });

it('registers have the names that Python gives them', async (t) => {
  for (const { name, namespace, prefix, queue: queueName, resource } of REGISTERS) {
    const queue = onRedis(t, queueName, prefix);
    await queue.waitUntilReady();
    const on = (url) =>
      resourceOf(
        new Election({ name, url, namespace: namespace ?? (prefix && 'interrex') }).fence(queue),
      );
    assert.deepEqual([redis.url, 'memory:'].map(on), [resource, `${resource}@memory`]);
  }
});

async function* silent() {}

for (const copy of ['bullmq-6', 'bull'])
  it(`${copy}: a view or feed of a queue with its own prefix needs a namespace`, (t) => {
    const { feedQueue } = require(copy === 'bull' ? 'interrex/bull' : 'interrex/bullmq');
    const open = (prefix) => closed(t, load(copy).open(freshName('queue'), at(redis), { prefix }));
    const uses = [
      (it, queue) => it.fence(queue),
      (it, queue) => feedQueue(queue, it, { name: 'orders' }, silent),
    ];
    const election = (options) => new Election({ name: 'shop', url: redis.url, ...options });
    for (const use of uses) {
      const refusal = {
        code: 'CONFIG',
        message: /prefix is "staging".*its own namespace.*"interrex" keeps/,
      };
      assert.throws(() => use(election(), open('staging')), refusal);
      use(election({ namespace: 'interrex' }), open('staging'));
      use(election({ url: 'memory:' }), open('staging'));
      use(election(), open('{bull}'));
    }
  });

it('INTERREX_NAMESPACE fills the gap of the option', async (t) => {
  const options = { name: freshName(), url: redis.url, links: 'off' };
  await leading(t, options);
  t.after(() => delete process.env.INTERREX_NAMESPACE);
  process.env.INTERREX_NAMESPACE = 'staging\n';
  const staging = await leading(t, options);
  const queue = onRedis(t, freshName('queue'), 'own');
  await queue.waitUntilReady();
  assert.equal(resourceOf(staging.fence(queue)), `own:staging/${options.name}`);
  assert.equal(
    resourceOf(new Election({ ...options, namespace: 'eu' }).fence(queue)),
    `own:eu/${options.name}`,
  );
  process.env.INTERREX_NAMESPACE = ' ';
  assert.throws(() => new Election(options), /INTERREX_NAMESPACE is set but empty/);
});

it("a developer's election on local: does not fence the servers out", async (t) => {
  const [name, queue] = [freshName(), onRedis(t)];
  await using folder = await mkdtempDisposable(join(tmpdir(), 'interrex-'));
  const servers = (await leading(t, { name, url: redis.url, links: 'off' })).fence(queue);
  await servers.add('before', {});
  const laptop = await leading(t, { name, url: `local://${folder.path}` });
  await leadAgain(laptop);
  await laptop.fence(queue).add('debugged', {});
  await laptop.stop();
  await servers.add('after', {});
  assert.equal(await queue.getWaitingCount(), 3);
});

it("a partition has its group's namespace", async (t) => {
  const group = new Partitions({ name: 'mail', namespace: 'eu', url: 'memory:', partitions: 2 });
  const queue = onRedis(t);
  await queue.waitUntilReady();
  assert.equal(resourceOf(group.election(1).fence(queue)), 'bull:eu/mail%2F1@memory');
});

it('test doubles of one name do not fence each other out', async (t) => {
  const queue = onRedis(t);
  const doubles = [new TestElection(), new TestElection()];
  for (const double of doubles) {
    t.after(() => double.stop());
    await double.elect();
  }
  for (const double of [...doubles, ...doubles]) await double.fence(queue).add('job', {});
  assert.equal(await queue.getWaitingCount(), 4);
});
