'use strict';
// A job's last success, last failure and recent runs.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const cron = require('node-cron');
const { Registry } = require('prom-client');
const { current } = require('interrex');
const { prometheus } = require('interrex/metrics');
const { runCoordinator } = require('interrex/node-cron');
const { freshName, leading, until } = require('../support/elections.js');
const { sideBySide } = require('../support/media.js');

const recordOf = async (election) => (await election.jobs())[0];
const inMemory = (t, more) =>
  leading(t, { name: freshName(), url: 'memory:', timeout: 10_000, ...more });

async function failureOf(election, tick, error) {
  await assert.rejects(election.runOnce('job', tick, () => Promise.reject(error)));
  await until(async () => (await recordOf(election)).lastFailure?.tick === tick);
  return (await recordOf(election)).lastFailure;
}

sideBySide((place) => {
  it('a successor continues from the last success, and still shows the failure', async (t) => {
    const options = { name: freshName(), url: place.url, timeout: 4000 };
    const first = await leading(t, { ...options, label: 'web-1' });
    const since = (run) => run.lastSuccess;
    assert.deepEqual(await first.runOnce('job', 1, since), { value: null });
    await failureOf(first, 2, new RangeError('no room at s3://key:hunter2@bucket/a?token=t'));
    await first.stop();
    const second = await leading(t, options);
    assert.deepEqual(await second.runOnce('job', 3, since), { value: 1 });
    await until(async () => (await recordOf(second)).lastSuccess === 3);
    const { lastFailure, recent } = await recordOf(second);
    assert.ok(Math.abs(Date.now() - lastFailure.at) < 60_000);
    assert.deepEqual(lastFailure, {
      tick: 2,
      at: lastFailure.at,
      runner: 'web-1',
      name: 'RangeError',
      message: 'no room at s3://***@bucket/a?token=***',
    });
    assert.deepEqual(
      recent.map((run) => `${run.tick} ${run.outcome} ${typeof run.durationMs}`),
      ['1 done number', '2 failed number', '3 done number'],
    );
  });
});

it('whatever is thrown ends the run, and is stored as a bounded text', async (t) => {
  const election = await inMemory(t);
  const cases = [
    ['a\0b\nc', 'a?b c'],
    [undefined, 'undefined'],
    [Object.create(null), '[Object: null prototype] {}'],
    [Object.defineProperty({}, 'message', { get: assert.fail }), null],
    [{ status: 503, headers: { key: 'private' } }, '{ status: 503, headers: [Object] }'],
    [new TypeError('fetch failed', { cause: new Error('refused') }), 'fetch failed: refused'],
    [new AggregateError([new Error('refused')]), 'refused'],
    [new Error('€'.repeat(100_000)), `${'€'.repeat(65)}...`],
    [new Error(`redis://user:${'p'.repeat(1000)}@db`), 'redis://***@db'],
  ];
  for (const [tick, [error, message]] of cases.entries())
    assert.equal((await failureOf(election, tick, error)).message, message);
});

it('a failed tick has the time of its next attempt, until it is aborted', async (t) => {
  const election = await inMemory(t);
  const options = { attempts: 2, retryDelay: 60_000 };
  const ended = election.runOnce('job', 1, assert.fail, options).catch(() => {});
  await until(async () => (await recordOf(election))?.retryAt);
  const { retryAt, lastFailure } = await recordOf(election);
  assert.equal(retryAt, lastFailure.at + 60_000);
  await election.abortJob('job');
  assert.equal((await recordOf(election)).retryAt, null);
  await ended;
});

it('an error without a name of its own is stored under its class', async (t) => {
  class QuotaError extends Error {}
  assert.equal((await failureOf(await inMemory(t), 1, new QuotaError())).name, 'QuotaError');
});

it("every()'s event has the reason of an AggregateError", async (t) => {
  const election = await inMemory(t);
  const failed = new Promise((resolve) => election.on('error', resolve));
  const job = election.every('job', 20, () => Promise.any([Promise.reject(new Error('refused'))]), {
    retry: false,
  });
  assert.match((await failed).message, /: refused$/);
  job.stop();
});

it('storeJobErrors: false keeps the name and the metrics', async (t) => {
  const election = await inMemory(t, { name: 'quiet', storeJobErrors: false });
  const registry = new Registry();
  prometheus(registry);
  await election.runOnce('job', 7, () => {});
  const { name, message } = await failureOf(election, 8, new TypeError('private'));
  assert.deepEqual([name, message], ['TypeError', null]);
  const text = await registry.metrics();
  for (const [metric, value] of Object.entries({
    last_success_tick: 7,
    recent_failures: 1,
    last_failure_timestamp_seconds: '\\d{10}.*',
  }))
    assert.match(text, new RegExp(`^interrex_job_${metric}{.*"quiet".*} ${value}$`, 'm'));
});

it("node-cron's task has the last success, and its own error is stored", async (t) => {
  const election = await inMemory(t);
  t.mock.method(console, 'error', () => {});
  await election.runOnce('job', 1, () => {});
  const fail = () => Promise.reject(new Error(`since ${current().lastSuccess}`));
  const task = cron.schedule('* * * * * *', fail, {
    name: 'job',
    distributed: true,
    runCoordinator: runCoordinator(election),
  });
  t.after(() => task.destroy());
  await until(async () => (await recordOf(election)).lastFailure);
  assert.equal((await recordOf(election)).lastFailure.message, 'since 1');
  await until(() =>
    election.log.some(([, it]) => /^job .job. failed at tick \S+Z: since 1$/.test(it?.message)),
  );
});
