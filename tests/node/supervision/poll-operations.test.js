'use strict';
// What an operator sees of a poll and does to it, on Redis. tests/sim/ticks_polls.c has the timing of each rule.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const path = require('node:path');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Registry } = require('prom-client');
const { current } = require('interrex');
const { prometheus } = require('interrex/metrics');
const { TestElection } = require('interrex/testing');
const { run } = require('../support/child.js');
const { freshName, leading, open, together, until } = require('../support/elections.js');
const { onMedia } = require('../support/media.js');

const HOUR = 3_600_000;
const STEADY = { profile: 'steady', heartbeat: 1000, timeout: 15_000, links: 'off' };
const COMMAND = path.join(__dirname, '../../../build/interrex');
const fail = () => Promise.reject(new RangeError('no table at postgres://app:hunter2@db/shop'));
const recordOf = async (election, name) => (await election.jobs()).find(({ job }) => job === name);

function command({ name, url }, verb, ...words) {
  return new Promise((resolve) =>
    execFile(COMMAND, [verb, '--name', name, '--url', url, ...words], (error, out, said) =>
      resolve({ status: error?.code ?? 0, text: out + said }),
    ),
  );
}

/** The alarm takes a minute. */
async function problemOf(election, fits = Boolean) {
  for (let seconds = 0; seconds < 100; seconds++) {
    const [problem] = await election.problems();
    if (problem && fits(problem)) return problem;
    await sleep(1000);
  }
  assert.fail(`no such problem: ${JSON.stringify(await election.problems())}`);
}

const isHealthy = (election) =>
  until(async () => (await election.problems()).length === 0, 'the problem clears');

function cases(place) {
  const at = (more) => ({ name: freshName(), url: place.url, ...STEADY, ...more });

  function trio(t, options) {
    return together(t, ...['a', 'b', 'c'].map((label) => ({ ...options, label })));
  }

  it('is listed, measured, expected and named', async (t) => {
    const options = at();
    const [leader, standby] = await together(t, { ...options, label: 'web-1' }, options);
    const names = new Set();
    for (const it of [leader, standby]) it.poll('due', 200, () => names.add(current().job));
    const record = await until(async () => {
      const found = await recordOf(standby, 'due');
      return found?.outcome === 'done' && found;
    }, 'the record');
    const { kind, name, schedule, runner, lastSuccess, startedAt, unscheduled } = record;
    assert.deepEqual(
      [kind, name, schedule, runner, lastSuccess, unscheduled, [...names]],
      ['poll', 'due', 'every 200 ms', 'web-1', startedAt, false, ['due']],
    );
    assert.match(
      (await command(options, 'jobs')).text,
      /^due\t\S+\tdone\t\S+\tpoll every 0.2s\tweb-1$/m,
    );
    assert.deepEqual(await command(options, 'check', '--expect', 'due'), {
      status: 0,
      text: 'no problems\n',
    });
    const registry = new Registry();
    prometheus(registry);
    const labels = `{name="${options.name}",job_name="due"}`;
    assert.ok((await registry.metrics()).includes(`interrex_poll_interval_seconds${labels} 0.2\n`));
    assert.ok((await registry.metrics()).includes(`interrex_job_last_outcome${labels} 2\n`));
  });

  it('stays paused through a crash and a deploy, runs on demand, and resumes', async (t) => {
    const options = at({ profile: 'fast', heartbeat: 100, timeout: 2000 });
    const first = run(
      t,
      `const election = new (require('interrex').Election)(settings);
       election.poll('due', 20, () => console.log('pass'));
       election.start();`,
      options,
    );
    await first.line('pass');
    await until(
      async () => (await command(options, 'jobs', '--pause', 'due')).status === 0,
      'the pause',
    );
    first.kill('SIGKILL');
    let passes = 0;
    const successor = async () => {
      const member = open(t, options);
      member.poll('due', 20, () => passes++);
      await member.start();
      await member.whenLeader();
      await sleep(500);
      return member;
    };
    await (await successor()).stop();
    const leader = await successor();
    const { paused, pausedAt } = await recordOf(leader, 'due');
    assert.deepEqual([passes, paused, Date.now() - pausedAt < 60_000], [0, true, true]);
    assert.equal((await command(options, 'jobs', '--run', 'due')).status, 0);
    await sleep(500);
    assert.equal(passes, 1);
    await assert.rejects(leader.runNow('due', { tick: 5 }), {
      code: 'CONFIG',
      message: /no ticks/,
    });
    await leader.resumeJob('poll:due');
    await until(() => passes > 3, 'the passes');
  });

  it('leaves its bare name to a job', async (t) => {
    const election = await leading(t, at());
    const ran = [];
    election.poll('due', HOUR, () => ran.push('poll'));
    election.every('due', 1000 * HOUR, () => ran.push('job'), { retry: false });
    await until(async () => (await election.jobs()).length === 2 && ran.length, 'both records');
    await election.runNow('due');
    await election.runNow('poll:due');
    await election.pauseJob('due');
    assert.deepEqual(ran, ['poll', 'job', 'poll']);
    const records = (await election.jobs()).map(({ job, kind, paused }) => [job, kind, paused]);
    assert.deepEqual(records.sort(), [
      ['due', 'job', true],
      ['poll:due', 'poll', false],
    ]);
  });

  it('is a problem while its pass hangs, until the remedy aborts that', async (t) => {
    const options = at();
    const [leader, standby] = await together(t, { ...options, label: 'web-1' }, options);
    let passes = 0;
    leader.poll('due', 100, ({ signal }) => ++passes === 2 && sleep(HOUR, null, { signal }));
    standby.poll('due', 100, assert.fail);
    const { kind, name, message, remedy } = await problemOf(standby);
    assert.deepEqual([kind, name], ['work-failing', 'due']);
    assert.match(message, /neither ended nor made progress. It now runs on web-1\./);
    assert.match(remedy, / --abort due --if-needed$/);
    assert.deepEqual(await command(options, 'jobs', '--abort', 'due', '--if-needed'), {
      status: 0,
      text: '',
    });
    await isHealthy(standby);
    assert.equal(
      (await recordOf(standby, 'due')).lastFailure.message,
      'the pass was aborted on request',
    );
    assert.ok(leader.isLeader());
  });

  it('is a problem after one failure if it is rare, until the remedy makes a pass', async (t) => {
    const options = at();
    const election = await leading(t, options);
    let passes = 0;
    election.poll('due', HOUR, () => ++passes === 1 && fail());
    const { message, remedy } = await problemOf(election);
    assert.match(message, /failed: RangeError: no table at postgres:\/\/\*\*\*@db\/shop\./);
    assert.match(remedy, / --run due$/);
    const withoutDetails = election[Symbol.for('interrex.state')]('', false);
    assert.match(withoutDetails, /has had no success since a pass failed\./);
    assert.doesNotMatch(withoutDetails, /no table|RangeError/);
    await command(options, 'jobs', '--run', 'due');
    await isHealthy(election);
  });

  it('says who runs it, and that it has failed on every member', async (t) => {
    const members = await trio(t, at());
    for (const it of members) it.poll('due', 1000, () => sleep(2000).then(fail));
    const { message, remedy } = await problemOf(members[1], (it) => /on all/.test(it.message));
    assert.match(message, /It now runs on a, and has failed on all 3 candidates/);
    assert.match(remedy, /^interrex jobs --name \S+ --url \S+$/);
    assert.ok(members[0].isLeader());
  });

  it('is no problem while a long pass makes progress, or once it has moved to a member on which it works', async (t) => {
    const [broken, healthy] = await trio(t, at());
    broken.poll('due', 100, fail);
    healthy.poll('due', 100, async (leadership) => {
      while (!leadership.draining.aborted) leadership.progress(await sleep(1000));
    });
    await until(() => healthy.isLeader(), 'it moves');
    for (let seconds = 0; seconds < 70; seconds += 2) {
      const problems = await broken.problems();
      assert.deepEqual(
        problems.filter(({ kind }) => kind !== 'job-conflict'),
        [],
      );
      await sleep(2000);
    }
    assert.equal((await recordOf(broken, 'due')).outcome, 'running');
  });

  it('fails the check once its pause has lasted a day without an end', async (t) => {
    const options = at();
    const ledger = await leading(t, { ...options, name: `${options.name}.cron` });
    const paused = Date.now() - 25 * HOUR;
    const record = { outcome: 'none', by: 0, paused };
    await ledger.publish({
      'poll:due': record,
      'poll:meant': { ...record, until: Date.now() + HOUR },
    });
    await ledger.stop();
    const election = await leading(t, options);
    for (const name of ['due', 'meant']) election.poll(name, 100, assert.fail);
    const { status, text } = await command(
      options,
      'check',
      '--expect',
      'due',
      '--expect',
      'meant',
    );
    assert.equal(status, 1);
    assert.match(
      text,
      /^work-missing: due, since .*\n.* has been paused for over a day, .*\n.* --resume due$/m,
    );
    assert.doesNotMatch(text, /"meant"/);
    const registry = new Registry();
    prometheus(registry);
    const metric = `interrex_job_open_pause_seconds{name="${options.name}",job_name="(\\w+)"} 900\\d\\d`;
    const found = (await registry.metrics()).matchAll(new RegExp(metric, 'g'));
    assert.deepEqual(
      [...found].map((it) => it[1]),
      ['due'],
    );
  });
}

describe('operating a poll', () => onMedia(['redis'], cases, 10));

it('a test double pauses, lists and aborts a poll', async (t) => {
  const election = new TestElection();
  t.after(() => election.stop());
  const errors = [];
  let passes = 0;
  election.on('error', ({ cause }) => errors.push([cause.code, current().job]));
  election.poll('due', 1, ({ signal }) => ++passes === 2 && sleep(HOUR, null, { signal }));
  await election.start();
  await election.pauseJob('due');
  await election.elect();
  await sleep(50);
  assert.equal(passes, 0);
  await election.runNow('due');
  assert.equal((await recordOf(election, 'due')).outcome, 'done');
  await election.resumeJob('due');
  await until(() => passes === 2, 'the pass that hangs');
  await election.abortJob('due');
  await until(() => passes > 2, 'the next pass');
  assert.deepEqual(errors, [['CANCELLED', 'due']]);
});
