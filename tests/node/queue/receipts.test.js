'use strict';
// A call of a view adds its jobs once, however often its request arrives. No job here has an id of its own.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const { claim } = require('interrex/bullmq');
const { freshName, leading, until } = require('../support/elections.js');
const { startProxy } = require('../support/proxy.js');
const { startRedis } = require('../support/redis.js');
const { Redis, load } = require('../queues/libraries.js');
const { SHARE, countOf, frozenAt, leadAgain } = require('../queues/members.js');

const HOUR_MS = 3_600_000;

let server;
let redis;
before(async () => {
  server = await startRedis();
  redis = new Redis(server.port);
});
after(() => {
  redis.disconnect();
  return server.stop();
});

const at = (port, more) => ({ host: '127.0.0.1', port, retryStrategy: () => 10, ...more });
const closed = (t, queue) => (t.after(() => queue.close()), queue.on('error', () => {}));
const jobs = (count) => Array.from({ length: count }, (_, n) => ({ name: 'marked', data: { n } }));
const receiptsOf = (leader) => redis.keys(`*:${leader.toJSON().name}*:receipts:*`);
const stats = async (name) => Number(new RegExp(`${name}:(\\d+)`).exec(await redis.info())[1]);

/** Resolves once the next request with the jobs has reached the proxy. */
const sent = (proxy) =>
  new Promise((resolve) => proxy.watch((data) => data.includes('marked') && resolve()));

for (const copy of SHARE) {
  const { open, library, subpath } = load(copy);

  /** The queue `far` is behind the proxy, and `near` is the same one without it. */
  async function setUp(t, more) {
    const leader = await leading(t, { name: freshName(), url: 'memory:' });
    const [name, queues] = [freshName('queue'), []];
    t.after(() => Promise.all(queues.map((it) => it.close()))); // before the proxy ends
    const proxy = await startProxy(t, server.port);
    const connection = at(proxy.port, more);
    const [far, near] = [open(name, connection), open(name, at(server.port))];
    const flows = library && new library.FlowProducer({ connection });
    queues.push(...[far, near, flows].filter(Boolean).map((it) => it.on('error', () => {})));
    return { leader, proxy, far, near, flows };
  }

  const flowIn = ({ name: queueName }) => {
    const [root, ...children] = jobs(3).map((job) => ({ ...job, queueName }));
    return { ...root, children };
  };
  const WAYS = {
    add: async (election, { far }) => [await election.fence(far).add('marked', { n: 0 })],
    burst: (election, { far }) =>
      Promise.all(jobs(45).map(({ name, data }) => election.fence(far).add(name, data))),
    bulk: (election, { far }) => election.fence(far).addBulk(jobs(100)),
    ...(library && {
      async flow(election, { far, flows }) {
        const tree = await election.fence(flows).add(flowIn(far));
        return [tree, ...tree.children].map(({ job }) => job);
      },
    }),
  };

  describe(copy, () => {
    for (const [way, add] of Object.entries(WAYS)) {
      it(`${way}: after a lost reply it returns the ids of jobs that are gone, also to a former leader`, async (t) => {
        const site = await setUp(t);
        const { leader, proxy, near } = site;
        const former = frozenAt(leader);
        const size = (await add(former, site)).length;
        await near.obliterate({ force: true });

        proxy.dropRepliesFrom('marked');
        const adding = add(former, site);
        await until(async () => (await countOf(near)) === size, 'Redis has run the add');
        const stored = (await near.getJobs()).sort((a, b) => a.data.n - b.data.n);
        await near.obliterate({ force: true }); // as workers do with removeOnComplete
        await leadAgain(leader);
        await claim(leader.fence(near));
        await redis.script('FLUSH');
        proxy.restore();
        assert.deepEqual(
          (await adding).map(({ id }) => String(id)),
          stored.map(({ id }) => String(id)),
        );
        assert.equal(await countOf(near), 0);
      });

      it(`${way}: a first copy that arrives after a later call adds nothing`, async (t) => {
        const site = await setUp(t);
        const { leader, proxy, near } = site;
        await add(leader, site);
        proxy.hold();
        const adding = add(leader, site);
        await sent(proxy);
        const deliver = proxy.strand();
        await adding;
        await add(leader, site);
        await near.obliterate({ force: true });
        await deliver();
        assert.equal(await countOf(near), 0);
      });
    }

    if (library)
      it('a flow that was given up is not torn when it arrives after a later add', async (t) => {
        const site = await setUp(t, { commandTimeout: 1000, autoResendUnfulfilledCommands: false });
        const { leader, proxy, near } = site;
        await WAYS.flow(leader, site);
        proxy.hold();
        await assert.rejects(WAYS.flow(leader, site), /timed out/);
        const deliver = proxy.strand();
        await leader.fence(near).add('later', {});
        await deliver();
        assert.equal(await countOf(near), 3 + 1);
      });

    it('many queues and views leave one small hash, which is kept for a day', async (t) => {
      const leader = await leading(t, { name: freshName(), url: 'memory:' });
      const client = new Redis(server.port, {
        maxRetriesPerRequest: null,
        enableReadyCheck: false,
      });
      t.after(() => client.disconnect());
      const queueOf = () =>
        library ? open(freshName(), client) : open(freshName(), {}, { createClient: () => client });
      const add = async (queue = queueOf()) => {
        await leader.fence(queue).add('job', {});
        await leader.fence(queue, { chunk: 2 }).addBulk(jobs(2));
        await queue.close();
      };
      await add();
      const bytes = await stats('total_net_input_bytes');
      for (let count = 0; count < 50; count++) await add();
      const each = ((await stats('total_net_input_bytes')) - bytes) / 50;
      assert.ok(each < 3000, `${each} bytes for each queue, so its scripts are sent again`);

      const [key, ...others] = await receiptsOf(leader);
      assert.deepEqual([others, await redis.hlen(key)], [[], 1]);
      assert.ok((await redis.pttl(key)) > 24 * HOUR_MS);
      await redis.pexpire(key, HOUR_MS);
      const later = performance.now() + HOUR_MS * (1 + SHARE.indexOf(copy));
      t.mock.method(performance, 'now', () => later);
      await add();
      assert.ok((await redis.pttl(key)) > 24 * HOUR_MS, 'an add in a later hour renews it');
    });

    it('a user that may not let a key expire adds nothing, until it may', async (t) => {
      const leader = await leading(t, { name: freshName(), url: 'memory:' });
      const username = freshName();
      await redis.acl('SETUSER', username, 'on', '>secret', '~bull:*', '~{bull:*', '&*', '+@all');
      await redis.acl('SETUSER', username, '-pexpire');
      const queue = closed(t, open(freshName(), at(server.port, { username, password: 'secret' })));
      const add = () => leader.fence(queue).add('job', {});
      for (const _ of [1, 2]) await assert.rejects(add(), /the fence needs .*PEXPIRE/);
      assert.deepEqual([await countOf(queue), await receiptsOf(leader)], [0, []]);
      await redis.acl('SETUSER', username, '+pexpire');
      assert.ok(await add());
    });

    if (library)
      it("a large transaction's receipts go with the next call", async (t) => {
        const { leader, near, flows } = await setUp(t);
        const flow = flowIn(near);
        const children = jobs(500).map((job) => ({ ...job, queueName: `${near.name}-parts` }));
        await leader.fence(flows).add({ ...flow, children, queueName: near.name });
        await leader.fence(near).add('job', {});
        assert.ok((await redis.hlen((await receiptsOf(leader))[0])) <= 101);
      });

    it('no request of a large bulk or event has more arguments than ElastiCache Serverless takes', async (t) => {
      const { leader, proxy, far, near } = await setUp(t);
      let text = '';
      proxy.watch((data) => (text += data.toString('latin1')));
      const data = { text: 'ü\r\n\0𝄞' };
      const many = jobs(2000).map((job) => ({ ...job, data }));
      await leader.fence(far).addBulk(many);
      require(subpath).feedQueue(far, leader, { name: 'orders' }, async function* ({ after }) {
        if (after === undefined) yield { position: 1, jobs: many };
      });
      await until(async () => (await countOf(near)) === 4000, 'the event is stored');
      await leader.stop();
      const counts = [...text.matchAll(/\*(\d+)\r\n\$\d+\r\n/g)].map(([, count]) => Number(count));
      assert.ok(counts.length > 0 && Math.max(...counts) < 100, String(counts));
      for (const id of ['2000', '4000']) assert.deepEqual((await near.getJob(id)).data, data);
    });
  });
}

it("a test's clock in the far future loses no job, then or later", async (t) => {
  const leader = await leading(t, { name: freshName(), url: 'memory:' });
  const queue = closed(t, load('bullmq-6').open(freshName(), at(server.port)));
  const clock = t.mock.method(Date, 'now', () => Date.parse('2999-01-01'));
  for (const _ of [1, 2, 3]) await leader.fence(queue).add('job', {});
  clock.mock.restore();
  for (const _ of [1, 2, 3]) await leader.fence(queue).add('job', {});
  assert.equal(await countOf(queue), 6);
});
