'use strict';
// A queue whose adds keep failing or hang is a problem: the rules on a fake clock, and each cause on real servers.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const path = require('node:path');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election, Partitions } = require('interrex');
const { resourceOf } = require('interrex/bullmq');
const { redis: fence, sql } = require('interrex/fence');
const { Client } = require('pg');
const { FailingAdds } = require('../../../bindings/node/queue/failing-adds.js');
const { isServerFault } = require('../../../bindings/node/queue/faults.js');
const { cases } = require('../../queue/cases.json');
const { Redis, load } = require('../queues/libraries.js');
const { SHARE } = require('../queues/members.js');
const { freshName, leading, started, until } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { startRedis } = require('../support/redis.js');

const { FlowProducer, Queue, createPostgresBackend } = load('bullmq-6').library;
const COMMAND = path.join(__dirname, '../../../build/interrex');

/** The rules, with the steps of cases.json. */
function onFakeClock() {
  let [now, term] = [0, 1];
  const [timers, reported, producers, begun] = [[], [], {}, {}];
  const host = {
    leadsBy: (token) => token === term,
    report: ({ name }) => reported.push(name),
    withdraw: (name) => reported.splice(reported.indexOf(name), 1),
  };
  const setTimeout = (call, ms) => (timers.push({ at: now + ms, call }), { unref() {} });
  const adds = new FailingAdds(host, { setTimeout, performance: { now: () => now } });
  const begin = (name, by = '') => adds.began(name, (producers[by] ??= {}), term);
  const steps = {
    ok: (...add) => adds.ended(begin(...add), true),
    bad: (...add) => adds.ended(begin(...add), false),
    fail: (...add) => adds.failed(begin(...add), new Error('lost')),
    begin: (name) => (begun[name] = begin(name)),
    resolve: (name) => adds.ended(begun[name], true),
    reject: (name) => adds.failed(begun[name], new Error('lost')),
    close: (by) => (producers[by].closing = true),
    term: () => term++,
    expect: (...names) => assert.deepEqual(reported.toSorted(), names),
    wait(seconds) {
      const end = now + seconds * 1000;
      while (timers.sort((a, b) => a.at - b.at)[0]?.at <= end) {
        now = timers[0].at;
        timers.shift().call();
      }
      now = end;
    },
  };
  return { steps, timers };
}

for (const [title, lines] of Object.entries(cases))
  it(title, () => {
    const { steps, timers } = onFakeClock();
    for (const line of [...lines, 'term', 'wait 30', 'expect']) {
      const [step, ...args] = line.split(' ');
      steps[step](...args);
    }
    assert.deepEqual(timers, []);
  });

it('healthy adds share one timer', () => {
  const { steps, timers } = onFakeClock();
  for (let i = 0; i < 100; i++) steps.ok(`queue-${i}`);
  assert.equal(timers.length, 1);
});

describe('on real servers', { concurrency: true }, () => {
  let redis;
  let postgres;
  before(async () => {
    [redis, postgres] = await Promise.all([startRedis(), startPostgres({ fsync: false })]);
    await ask(`SET search_path = public; ${sql.postgres}`);
  });
  after(() => Promise.all([redis.stop(), postgres.stop()]));

  async function ask(text) {
    const client = new Client(postgres.url);
    await client.connect();
    await client.query(text).finally(() => client.end());
  }

  const options = () => ({ name: freshName(), url: redis.url, links: 'off' });
  const at = ({ port }) => ({ host: '127.0.0.1', port });
  const closed = (t, queue) => (t.after(() => queue.close()), queue.on('error', () => {}));
  const named = async (member) => (await member.problems()).map(({ name }) => name);
  const warnings = ({ log }) =>
    log.flatMap(([kind, it]) => (kind === 'warning' ? [it.message] : [])).join('\n');
  const onPostgres = (connectionString) => ({ connection: { connectionString, migrate: true } });

  /** Calls them again and again, until the member reports these queues and no other. */
  async function produceUntil(member, queues, adds = []) {
    const expected = queues.map((name) => `fenced queue ${name}`).join();
    for (let round = 0; (await named(member)).join() !== expected; round++) {
      assert.ok(round < 240, `"${await named(member)}" never became "${expected}"`);
      await Promise.allSettled(adds.map((add) => add()));
      await sleep(500);
    }
  }

  it('refusals are reported by a standby and the command, until an add succeeds', async (t) => {
    const [own, full] = [options(), await startRedis()];
    const leader = await leading(t, own);
    const standby = await started(t, own);
    const bull = closed(t, load('bull').open('bull', at(full)));
    const [bulks, schedules] = ['bulks', 'schedules'].map((name) =>
      closed(t, load('bullmq-5').open(name, at(full))),
    );
    const flows = closed(t, new FlowProducer({ connection: at(full) }));
    const healthy = closed(t, load('bullmq-6').open('healthy', at(redis)));
    t.after(() => full.stop());
    let chunk = 0; // so that each call has a view of its own
    const view = (queue) => leader.fence(queue, { chunk: ++chunk });
    const adds = [
      () => view(bull).add({}),
      () => view(bulks).addBulk([{ name: 'job' }]),
      () => view(bulks).addBulk([]),
      () => view(flows).add({ name: 'job', queueName: 'flowing' }),
      () => view(schedules).upsertJobScheduler('job', { every: 60_000 + chunk }),
      () => view(healthy).add('job', {}),
    ];
    await Promise.all(adds.map((add) => add()));
    await full.command('CONFIG', 'SET', 'min-replicas-to-write', '1');
    await produceUntil(standby, ['bulks', 'bull', 'flowing', 'schedules'], adds);
    assert.match(warnings(leader), /adds to the queue .bull. keep failing: NOREPLICAS/);
    const said = await new Promise((resolve) => {
      execFile(COMMAND, ['check', '--name', own.name, '--url', own.url], (_, text) =>
        resolve(text),
      );
    });
    assert.match(said, /work-failing.*Adds\sto\sthe\squeue\s"bull"\skeep\sfailing/s);
    await full.command('CONFIG', 'SET', 'min-replicas-to-write', '0');
    await produceUntil(standby, [], adds);
    assert.equal(leader.metrics().elected, 1);
  });

  it('an add that hangs is reported until the term ends', async (t) => {
    const leader = await leading(t, options());
    const client = new Redis(redis.port, { maxRetriesPerRequest: null });
    t.after(() => client.disconnect());
    const view = leader.fence(closed(t, new Queue('stuck', { connection: client })));
    await view.add('job', {});
    client.blpop(freshName(), 0).catch(() => {});
    view.add('job', {}).catch(() => {});
    await produceUntil(leader, ['stuck']);
    assert.match(warnings(leader), /has had no answer for 30 s/);
    await leader.resign();
    await produceUntil(leader, []);
  });

  it("a partition's register that is ahead is reported by its group", async (t) => {
    const group = new Partitions({ ...options(), partitions: 1 }).on('warning', () => {});
    t.after(() => group.stop());
    await group.on('assigned', () => {}).start();
    const owner = group.election(0).on('warning', () => {});
    await until(() => owner.isLeader(), 'it owns the partition');
    const client = new Redis(redis.port);
    t.after(() => client.disconnect());
    const view = owner.fence(closed(t, new Queue('ahead', { connection: client })));
    const token = { ...owner.token, term: owner.term + 5 };
    await fence.run(client, { resource: resourceOf(view), token });
    await produceUntil(group, ['ahead'], [() => view.add('job', {})]);
    assert.match((await group.problems())[0].message, /^Adds to the queue "ahead".*the owners/);
  });

  it('a failed first connection to PostgreSQL is logged with its remedy', async (t) => {
    const leader = await leading(t, options());
    const url = Object.assign(new URL(postgres.url), { pathname: '/late' }).href;
    const view = leader.fence(closed(t, new Queue('late', onPostgres(url), createPostgresBackend)));
    await assert.rejects(view.add('job', {}), /"late" does not exist/);
    await ask('CREATE DATABASE late');
    await produceUntil(leader, ['late'], [() => view.add('job', {})]);
    assert.match(warnings(leader), /"late" does not exist.*restart this process/);
  });

  it('a bad job is no fault of the server, and a closed connection is', async (t) => {
    const leader = await leading(t, options());
    const queues = SHARE.map((copy) => load(copy).open(freshName('queue'), at(redis)));
    queues.push(new Queue('bad', onPostgres(postgres.url), createPostgresBackend));
    for (const queue of queues) {
      const view = leader.fence(closed(t, queue));
      const bad = [
        () => view.add('job', { big: 1n }),
        () => view.add('connect', { text: 'long' }, { sizeLimit: 1 }),
        () => view.add('job', { text: '\0' }),
        () => view.add('job', {}, { parent: { id: 'gone', queue: 'bull:clients' } }),
        () => view.add('job', {}, { repeat: { cron: 'never' } }),
        () => view.addBulk([{ name: 'job' }, { name: 'job', opts: { priority: 0.5 } }]),
        // Only the script on Redis notices these.
        () => view.add('job', {}, { delay: NaN }),
        () => view.add('job', {}, { delay: new Date() }),
        () => view.add('job', {}, { priority: 'high' }),
        () => view.add('job', {}, { repeat: { every: 'day' } }),
        () => view.add('job', {}, { deduplication: { id: 'text', ttl: 'long' } }),
        () => view.addBulk([{ name: 'job', opts: { deduplication: { id: 'part', ttl: 1.5 } } }]),
      ];
      const errors = (await Promise.allSettled(bad.map((add) => add()))).flatMap(
        ({ reason }) => reason ?? [],
      );
      assert.ok(errors.length >= 2);
      assert.deepEqual(errors.filter(isServerFault), []);
      if (queue === queues.at(-1)) break; // on PostgreSQL, BullMQ never settles an add after close()
      await queue.close();
      await assert.rejects(view.add('job', {}), isServerFault);
    }
  });

  it('an add before the start names the remedy, and none after it does', async (t) => {
    const election = new Election({ ...options(), candidate: false });
    t.after(() => election.stop());
    const view = election.fence(closed(t, new Queue('early', { connection: at(redis) })));
    const refused = (message) =>
      assert.rejects(view.add('job', {}), { code: 'NOT_LEADER', message });
    await refused(/has not started\. Add them once elected.*@LeaderPoll/);
    await election.start();
    await refused(/it is not the leader$/);
    await election.stop();
    await refused(/it is not the leader$/);
  });
});
