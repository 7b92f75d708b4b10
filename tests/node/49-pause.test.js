'use strict';
// pauseJob() and resumeJob(): any member writes the pause, and every leader obeys it.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const cron = require('node-cron');
const { runCoordinator } = require('interrex/node-cron');
const { freshName, leading, started, until } = require('./support/elections.js');
const { sideBySide } = require('./support/media.js');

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
