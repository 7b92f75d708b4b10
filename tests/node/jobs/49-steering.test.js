'use strict';
// pauseJob(), resumeJob() and runNow(): any member steers a job, and every leader obeys.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { it } = require('node:test');
const { promisify } = require('node:util');
const cron = require('node-cron');
const { Registry } = require('prom-client');
const { prometheus } = require('interrex/metrics');
const { runCoordinator } = require('interrex/node-cron');
const { freshName, leading, started, together, until } = require('../support/elections.js');
const { sideBySide } = require('../support/media.js');
const { startRedis } = require('../support/redis.js');

const COMMAND = `${__dirname}/../../../build/interrex`;
const never = () => assert.fail('it must not run');
const recordOf = async (election) => (await election.jobs())[0];

sideBySide((place) => {
  it('a pause by a standby holds for the leader and its successor', async (t) => {
    const timeout = place.url.startsWith('etcd') ? 4000 : 10_000;
    const options = { name: freshName(), url: place.url, timeout };
    const leader = await leading(t, options);
    const standby = await started(t, options);
    const tick = (member, n, fn) => member.runOnce('job', n, fn, { next: n + 1 });
    await tick(leader, 1, () => {});
    await standby.pauseJob('job');
    assert.equal(await tick(leader, 2, never), null);
    await leader.stop();
    await standby.whenLeader();
    assert.equal(await tick(standby, 3, never), null);
    const { paused, pausedUntil, next, skips } = await recordOf(standby);
    assert.deepEqual([paused, pausedUntil, next, skips], [true, null, 4, 0]);
    await standby.resumeJob('job');
    assert.equal(await tick(standby, 3, never), null);
    assert.deepEqual(await tick(standby, 4, () => 'ran'), { value: 'ran' });
    assert.deepEqual(
      [...leader.log, ...standby.log].filter(([, it]) => it?.code === 'MISSED'),
      [],
    );
  });
});

it('a pause ends at its time, and a mistake is refused by name', async (t) => {
  const election = await leading(t, { name: freshName(), url: 'memory:' });
  await assert.rejects(election.pauseJob('job'), {
    code: 'STATE',
    message: /no job is named "job"/,
  });
  await election.runOnce('job', 1, () => {});
  for (const bad of [0, 3600, new Date(NaN), 'tomorrow', {}, Date.now() - 1])
    await assert.rejects(election.pauseJob('job', { until: bad }), {
      name: 'TypeError',
      message: /future/,
    });
  await assert.rejects(election.pauseJob('job', { till: 1 }), /till/);
  const end = new Date(Date.now() + 3_600_000);
  await assert.rejects(election.pauseJob('job', end), /must be { until: date }/);
  await election.pauseJob('job', { until: end });
  assert.equal((await recordOf(election)).pausedUntil, end.getTime());
  await election.pauseJob('job', { until: Date.now() + 300 });
  await until(async () => !(await recordOf(election)).paused, 'it is over');
  assert.deepEqual(await election.runOnce('job', 2, () => 'ran'), { value: 'ran' });
});

it('a task of node-cron skips the ticks of a pause', async (t) => {
  const election = await leading(t, { name: freshName(), url: 'memory:' });
  const [ran, skipped] = [[], []];
  const options = { name: 'job', distributed: true, runCoordinator: runCoordinator(election) };
  const task = cron.schedule('* * * * * *', ({ date }) => ran.push(date.getTime()), options);
  task.on('execution:skipped', ({ date }) => skipped.push(date.getTime()));
  t.after(() => task.destroy());
  await until(() => recordOf(election), 'it is listed');
  await election.pauseJob('job');
  await until(() => skipped.length > 0, 'a tick is skipped');
  await election.resumeJob('job');
  await until(() => ran.at(-1) > skipped[0], 'it runs again');
  assert.ok(skipped.every((tick) => !ran.includes(tick)));
});

it('a task of node-cron runs now, for a standby and for the command', async (t) => {
  const redis = await startRedis();
  t.after(() => redis.stop());
  const place = { name: freshName(), url: redis.url, timeout: 10_000 };
  const leader = await leading(t, { ...place, label: 'one' });
  const standby = await started(t, place);
  const command = (...words) =>
    promisify(execFile)(COMMAND, ['jobs', '--name', place.name, '--url', place.url, ...words]);
  await assert.rejects(standby.runNow('job'), { code: 'NO_HANDLER', message: /no scheduler/ });
  const ends = [];
  const work = () => new Promise((resolve, reject) => ends.push({ resolve, reject }));
  const options = { name: 'job', distributed: true, noOverlap: true };
  const task = cron.schedule('0 0 1 1 *', work, {
    ...options,
    runCoordinator: runCoordinator(leader),
  });
  t.after(() => task.destroy());
  const before = await until(() => recordOf(standby), 'it is listed').then(() => recordOf(standby));
  await standby.runNow('job');
  await assert.rejects(standby.runNow('job'), { code: 'SKIPPED', message: /still running/ });
  await assert.rejects(command('--run', 'job'), { code: 1, stderr: /still running/ });
  await assert.rejects(command('--run', 'a "b"'), { code: 69, stderr: /does not schedule it/ });
  ends[0].resolve();
  await until(async () => (await recordOf(standby)).manual.outcome === 'done', 'it has ended');
  const registry = new Registry();
  prometheus(registry);
  assert.match(await registry.metrics(), /^interrex_job_last_manual_outcome{.*"job".*} 2$/m);
  const elsewhere = ['--name', 'typo', '--url', place.url, '--run', 'job', '--wait', '50ms'];
  await assert.rejects(promisify(execFile)(COMMAND, ['jobs', ...elsewhere]), {
    stderr: /has no member.*\n.*the request to run job "job" reached no leader/,
  });
  await command('--run', 'job');
  await until(() => ends.length === 2, 'it runs again');
  const { manual, ...rest } = await recordOf(leader);
  assert.deepEqual({ ...rest, manual: null }, before);
  assert.deepEqual([manual.outcome, manual.runner], ['running', 'one']);
  ends[1].resolve();
});

it('runNow does not hold up a handover that waits for its caller', async (t) => {
  const place = { name: freshName(), url: 'memory:', drainLimit: 600_000 };
  const [leader, standby] = await together(t, place, place);
  const options = { name: 'job', distributed: true, runCoordinator: runCoordinator(leader) };
  const task = cron.schedule('0 0 1 1 *', never, options);
  t.after(() => task.destroy());
  let stopped;
  const work = leader.tryLead(() => ((stopped = leader.stop()), leader.runNow('job')));
  await assert.rejects(work, {
    code: 'NOT_LEADER',
    message: /handover is waiting for; it was not started/,
  });
  await Promise.all([stopped, standby.whenLeader()]);
});
