'use strict';
// runOnce(): every member makes the same call, and the work is done once.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { describe, it } = require('node:test');
const { Election } = require('interrex');
const { TestElection } = require('interrex/testing');
const { freshName, leading, open, started, until } = require('../support/elections.js');
const { sideBySide } = require('../support/media.js');
const { freePort, startNode, startRedis } = require('../support/redis.js');

const never = () => assert.fail('it must not run');
const warningsOf = ({ log }) => log.filter(([e]) => e === 'warning').map(([, it]) => it.message);
const recordOf = async (election, name) => (await election.jobs()).find(({ job }) => job === name);

/** Their leaderships outlast any pause of a busy machine. On etcd the first one takes a timeout to begin. */
async function pair(t, url, options) {
  const place = {
    name: freshName(),
    url,
    timeout: url.startsWith('etcd') ? 4000 : 10_000,
    ...options,
  };
  const leader = await leading(t, { ...place, label: 'one' });
  const follower = await started(t, { ...place, label: 'two' });
  return [leader, follower];
}

/** A run that lasts until its leadership is over. */
function hanging(election, job, tick, options) {
  return new Promise((resolve) => {
    const work = ({ leadership }) => {
      resolve({ result });
      return new Promise((end) => leadership.signal.addEventListener('abort', end));
    };
    const result = election.runOnce(job, tick, work, options);
    result.catch(() => {});
  });
}

sideBySide((place) => {
  it('runs a tick on the leader alone, and leaves the published value to its user', async (t) => {
    const members = await pair(t, place.url);
    const [leader, follower] = members;
    await leader.publish({ mine: true });
    const work = ({ leadership, tick, attempt }) => [leadership.check(), tick, attempt];
    const results = await Promise.all(members.map((member) => member.runOnce('job', 7, work)));
    assert.deepEqual(results, [{ value: [true, 7, 1] }, null]);
    assert.equal(await leader.runOnce('job', 7, never), null);
    await until(async () => (await recordOf(follower, 'job')).outcome === 'done', 'it has ended');
    const { tick, runner, attempt, durationMs, startedAt } = await recordOf(follower, 'job');
    assert.deepEqual([tick, runner, attempt], [7, 'one', 1]);
    assert.ok(durationMs >= 0 && startedAt <= Date.now());
    assert.deepEqual(leader.value, { mine: true });
  });

  it('runs the ticks of a failover on the next leader, oldest first, and none again', async (t) => {
    const [leader, follower] = await pair(t, place.url);
    await leader.runOnce('job', 1, () => {});
    const ran = [];
    const calls = [3, 1, 2].map((tick) => follower.runOnce('job', tick, () => ran.push(tick)));
    await leader.stop();
    await Promise.all(calls);
    assert.deepEqual(ran, [2, 3]);
    assert.deepEqual(warningsOf(follower), []);
  });

  it('reports an interrupted run, and repeats it only with retry', async (t) => {
    const [leader, follower] = await pair(t, place.url, { drainLimit: 50 });
    await hanging(leader, 'once', 1);
    await hanging(leader, 'again', 1, { retry: true });
    const second = follower.runOnce('again', 1, ({ attempt }) => attempt, { retry: true });
    await leader.stop();
    assert.deepEqual(await second, { value: 2 });
    assert.equal(await follower.runOnce('once', 1, never), null);
    assert.equal((await recordOf(follower, 'once')).outcome, 'interrupted');
    const reports = () => [...new Set([leader, follower].flatMap(warningsOf))].sort();
    await until(
      () => reports().length === 2,
      () => `both are reported, not ${reports().join('; ')}`,
    );
    assert.match(reports()[1], /^job "once": tick 1 was interrupted: one stopped/);
  });

  it('lets any member reset a job', async (t) => {
    const [leader, follower] = await pair(t, place.url);
    await leader.runOnce('job', 5, () => {});
    await until(async () => (await recordOf(follower, 'job'))?.outcome === 'done', 'it has ended');
    await follower.resetJob('job');
    await until(async () => (await leader.jobs()).length === 0, 'the leader sees it');
    assert.deepEqual(await leader.runOnce('job', 4, () => 'again'), { value: 'again' });
  });
});

describe('in memory', () => {
  const url = 'memory:';

  it('records an error, and does not run that tick again', async (t) => {
    const [leader, follower] = await pair(t, url);
    const waiting = follower.runOnce('job', 1, never, { retry: true });
    const failing = () => Promise.reject(new Error('no luck'));
    await assert.rejects(leader.runOnce('job', 1, failing, { retry: true }), /no luck/);
    assert.equal(await waiting, null);
    assert.equal((await recordOf(follower, 'job')).outcome, 'failed');
  });

  it('has a stop wait for the run and for the record of its end', async (t) => {
    const [leader, follower] = await pair(t, url);
    const waiting = follower.runOnce('job', 1, never, { retry: true });
    let stopping;
    const work = async () => {
      stopping = leader.stop();
      await until(() => leader.role === 'draining', 'it drains');
    };
    await leader.runOnce('job', 1, work, { retry: true });
    await stopping;
    assert.equal(await waiting, null);
  });

  it('with retry runs a tick again where the same member is elected again', async (t) => {
    const election = new TestElection();
    t.after(() => election.stop());
    election.on('warning', () => {});
    await election.elect();
    const work = async ({ attempt }) => {
      if (attempt === 1) await election.depose().then(() => election.elect());
      return attempt;
    };
    assert.deepEqual(await election.runOnce('job', 1, work, { retry: true }), { value: 2 });
  });

  it('leaves no listener on its signal, which would keep that from being collected', async (t) => {
    const election = await leading(t, { name: freshName(), url: 'memory:' });
    const { signal } = new AbortController();
    await Promise.all([1, 2].map((tick) => election.runOnce('job', tick, () => {}, { signal })));
    assert.deepEqual(require('node:events').getEventListeners(signal, 'abort'), []);
  });

  it('ends a wait at its grace period, its signal or a stop', async (t) => {
    const [leader, follower] = await pair(t, url);
    await assert.rejects(follower.runOnce('job', 1, never, { grace: 50 }), {
      code: 'TIMEOUT',
      message: /^job "job": tick 1 was not run within 50 ms: the leader did not start it/,
    });
    const controller = new AbortController();
    const aborted = follower.runOnce('job', 2, never, { signal: controller.signal });
    controller.abort(new Error('enough'));
    await assert.rejects(aborted, /enough/);
    await leader.stop();
    await follower.whenLeader();
    assert.deepEqual(await follower.jobs(), []);
    await leader.start();
    const stopped = assert.rejects(leader.runOnce('job', 3, never), { code: 'STOPPED' });
    await leader.stop();
    await stopped;
    await assert.rejects(leader.runOnce('job', 3, never), { code: 'STOPPED' });
  });

  it('refuses a bad name, tick or option by name, and records nothing', async (t) => {
    const election = await leading(t, { name: freshName(), url });
    for (const [job, tick, options, message] of [
      ['', 1, {}, /job name is empty/],
      [undefined, 1, {}, /job name is undefined/],
      ['a\0b', 1, {}, /job name is "a\\u0000b"/],
      ['a\nb', 1, {}, /job name "a.b" must be UTF-8 without control characters/],
      ['\ud800', 1, {}, /job name/],
      ['x'.repeat(1025), 1, {}, /is longer than 1024 bytes/],
      ['job', 1.5, {}, /tick is 1.5/],
      ['job', -1, {}, /tick is -1/],
      ['job', NaN, {}, /tick is NaN/],
      ['job', '1', {}, /tick is "1"/],
      ['job', new Date(), {}, /such as date.getTime\(\)/],
      ['job', 2 ** 53, {}, /tick is 9007199254740992/],
      ['job', 1, { grace: 0 }, /grace is 0/],
      ['job', 1, { retry: 3 }, /retry is 3/],
      ['job', 1, { retries: 3 }, /no option "retries"/],
    ])
      await assert.rejects(election.runOnce(job, tick, never, options), {
        name: 'TypeError',
        message,
      });
    assert.deepEqual(await election.jobs(), []);
    const odd = 'ü "quoted" \\ <b> __proto__ 🙂';
    await election.runOnce(odd, 0, () => {});
    assert.equal((await election.jobs())[0].job, odd);
  });

  it('records 20,000 jobs, hands them over, and refuses one more', async (t) => {
    const [leader, follower] = await pair(t, url, { heartbeat: 1000, timeout: 60_000 });
    const names = Array.from({ length: 20_000 }, (_, i) => `report-${i}`);
    const runAll = (election, fn) => Promise.all(names.map((job) => election.runOnce(job, 1, fn)));
    assert.ok((await runAll(leader, () => {})).every((result) => result !== null));
    await assert.rejects(leader.runOnce('more', 1, never), {
      code: 'FULL',
      message: /up to 20000 jobs/,
    });
    await leader.stop();
    await runAll(follower, never);
    await follower.resetJob('report-7');
    assert.notEqual(await follower.runOnce('more', 1, () => {}), null);
    assert.deepEqual(warningsOf(follower), []);
  });

  it('reports each of many interrupted runs', async (t) => {
    const [leader, follower] = await pair(t, url, { drainLimit: 50 });
    const works = Array.from({ length: 50 }, (_, i) => `job-${i}`);
    await new Promise((resolve) => {
      let left = works.length;
      const work = () => new Promise(() => --left === 0 && resolve());
      for (const job of works) leader.runOnce(job, 1, work);
    });
    await follower.jobs();
    await leader.stop();
    await until(() => warningsOf(follower).length === works.length, 'none is dropped');
  });

  it('reports overlapping runs of one job that were interrupted together', async (t) => {
    const [leader, follower] = await pair(t, url, { drainLimit: 50 });
    for (const tick of [1, 2, 3])
      await new Promise((begun) => leader.runOnce('job', tick, () => new Promise(() => begun())));
    await follower.jobs();
    await leader.stop();
    await until(() => warningsOf(follower).length === 2, 'all are reported');
    assert.match(warningsOf(follower)[0], /tick 1 was interrupted, as were any others before 3 /);
    assert.match(warningsOf(follower)[1], /tick 3 was interrupted: one stopped/);
  });

  it('keeps the ledgers of two longest names apart', async (t) => {
    for (const last of 'ab') {
      const election = await leading(t, { name: `${'ü'.repeat(63)}x${last}`, url });
      assert.notEqual(await election.runOnce('job', 1, () => {}), null);
    }
  });
});

describe('with a Redis in trouble', () => {
  async function alone(t, options) {
    const server = await startRedis();
    const election = await leading(t, { name: freshName(), url: server.url, ...options });
    t.after(() => server.stop());
    await election.runOnce('job', 1, () => {});
    return { server, election };
  }

  it('runs a tick whose record was refused at first', async (t) => {
    const { server, election } = await alone(t);
    await server.command('CONFIG', 'SET', 'maxmemory', '1');
    await assert.rejects(election.runOnce('job', 2, never, { grace: 500 }), {
      code: 'TIMEOUT',
      message: /tick 2 was not run within 500 ms/,
    });
    const waiting = election.runOnce('job', 3, () => 'ran');
    await until(() => election.metrics().failures > 0, 'writes are refused');
    await server.command('CONFIG', 'SET', 'maxmemory', '0');
    assert.deepEqual(await waiting, { value: 'ran' });
  });

  it('runs a tick once whose record got no answer', async (t) => {
    const { server, election } = await alone(t, { timeout: 900 });
    await until(async () => (await recordOf(election, 'job')).outcome === 'done', 'it is idle');
    server.process.kill('SIGSTOP');
    const attempts = [];
    const waiting = election.runOnce('job', 2, ({ attempt }) => attempts.push(attempt));
    await until(() => !election.connected, 'the connection is given up');
    server.process.kill('SIGCONT');
    await waiting;
    assert.deepEqual(attempts, [1]);
  });
});

describe('on other backends', { concurrency: true }, () => {
  const pace = { heartbeat: 100, timeout: 1500 };

  /** A tick, a handover, the same tick and the next. Only two of the members ever ask. */
  async function handOver(members) {
    const leader = await until(() => members.find((member) => member.isLeader()), 'one leads');
    const [follower, third] = members.filter((member) => member !== leader);
    const ran = [];
    const ask = (tick) => (member) =>
      member.runOnce('job', tick, () => ran.push(tick), { retry: true });
    await Promise.all([leader, follower].map(ask(1)));
    await leader.stop();
    await Promise.all([1, 2].flatMap((tick) => [follower, third].map(ask(tick))));
    assert.deepEqual([...new Set(ran)], [1, 2]);
    const { tick, attempt } = await recordOf(third, 'job');
    assert.deepEqual([tick, attempt], [2, ran.filter((it) => it === 2).length]);
  }

  it('peers://', async (t) => {
    const hosts = await Promise.all([1, 2, 3].map(async () => `127.0.0.1:${await freePort()}`));
    const name = freshName();
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-peers-'));
    process.once('exit', () => fs.rmSync(directory, { recursive: true }));
    const members = hosts.map((self) =>
      open(t, { name, url: `peers://${hosts}?self=${self}&dir=${directory}`, ...pace }),
    );
    await Promise.all(members.map((member) => member.start()));
    await handOver(members);
  });

  it('host:, whose saved state keeps the ledger', async (t) => {
    const voters = ['a', 'b', 'c'];
    async function begin(disk) {
      const members = voters.map((label) => {
        const transport = {
          send: (to, bytes) => members[voters.indexOf(to)].receive(label, bytes),
          persist: (state) => void disk.set(label, state),
          restore: () => disk.get(label),
        };
        return open(t, { name: 'saved', url: 'host:', voters, label, transport, ...pace });
      });
      await Promise.all(members.map((member) => member.start()));
      return members;
    }
    const disk = new Map();
    await handOver(await begin(disk));
    const after = await begin(new Map(disk));
    await Promise.all(after.map((member) => member.runOnce('job', 2, never)));
    const torn = { send() {}, persist() {}, restore: () => disk.get('b').subarray(0, -1) };
    const damaged = open(t, { name: 'saved', url: 'host:', voters, label: 'b', transport: torn });
    await assert.rejects(damaged.start(), { code: 'FOREIGN', message: /is damaged/ });
  });

  it('a Redis Cluster, whose connections each need the credentials', async (t) => {
    const node = await startNode({ password: 'secret' });
    const url = `redis+cluster://127.0.0.1:${node.port}`;
    const credentials = () => ({ password: 'secret' });
    const members = await pair(t, url, { credentials });
    t.after(() => node.stop());
    const results = await Promise.all(members.map((member) => member.runOnce('job', 1, () => 1)));
    assert.deepEqual(results, [{ value: 1 }, null]);
  });

  it('redis+quorum:// refuses by name', async () => {
    const url = 'redis+quorum://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3'; // never started
    await assert.rejects(new Election({ name: 'x', url }).runOnce('job', 1, never), {
      code: 'UNSUPPORTED',
      message: /^redis\+quorum: does not support a published value/,
    });
  });
});
