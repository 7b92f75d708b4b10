'use strict';
// A leader is stopped in the middle of a run, in one of the ways of rounds.js, and a standby takes over. A seed fixes the
// rounds, but not their timing.
//
// INTERREX_TESTS=all runs every way with three seeds. INTERREX_SEED is the first seed, and INTERREX_SEEDS their number.

const assert = require('node:assert/strict');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const readline = require('node:readline');
const { after, before, describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');
const { Random } = require('../api-trial/random.js');
const { freshName, until } = require('../node/support/elections.js');
const { startPostgres } = require('../node/support/postgres.js');
const { startProxy } = require('../node/support/proxy.js');
const { startRedis } = require('../node/support/redis.js');
const { planRounds } = require('./rounds.js');

const isFull = process.env.INTERREX_TESTS === 'all';
const first = Number(process.env.INTERREX_SEED ?? 1);
const seeds = Number(process.env.INTERREX_SEEDS ?? (isFull ? 3 : 1));
const PERIOD_MS = 2000;
// drainLimit and the manual's two seconds, and time for a busy machine to report the exit.
const BOUND_MS = 5000 + 2000 + 1500;

/** The leader has a process group of its own, as a service has. */
function startLeader(t, round, settings) {
  const [program, ...args] = [...round.command, JSON.stringify({ ...round, ...settings })];
  const child = spawn(program, args, { detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const leader = { pid: child.pid, said: [], errors: '', closed: once(child, 'close') };
  readline.createInterface(child.stdout).on('line', (line) => leader.said.push(JSON.parse(line)));
  child.stderr.on('data', (data) => (leader.errors += data));
  t.after(() => child.stdout.closed || process.kill(-child.pid, 'SIGKILL'));
  return leader;
}

async function play(t, round, server) {
  const proxy = await startProxy(t, server.port);
  const far = server.url.replace(`:${server.port}`, `:${proxy.port}`);
  const options = { name: freshName(), links: 'off' };
  const leader = startLeader(t, round, { options: { ...options, url: far }, periodMs: PERIOD_MS });
  const said = (what) => leader.said.filter((it) => it.what === what);
  await until(
    () => said('begin').length > 0,
    () => `the leader runs its job: ${leader.errors}`,
  );
  const { tick } = said('begin')[0];
  const standby = new Election({ ...options, url: server.url });
  t.after(() => standby.stop());
  const ticks = [];
  standby.on('warning', () => {});
  standby.every('job', PERIOD_MS, (run) => void ticks.push(run.tick), { retry: true });
  await standby.start();

  proxy.delay(round.delayMs);
  await sleep(round.afterMs);
  const signalledAt = performance.now();
  process.kill(round.signalsGroup ? -leader.pid : leader.pid, round.signal);
  await leader.closed;
  const tookMs = performance.now() - signalledAt;
  await until(() => ticks.some((it) => it > tick), 'the standby runs a later tick');

  const end = said('end').find((it) => it.tick === tick);
  const isRepeated = ticks.includes(tick);
  const story = JSON.stringify({ round, said: leader.said, errors: leader.errors, ticks, tookMs });
  t.diagnostic(`${end ? 'finished' : 'cut short'}, ${isRepeated ? 'repeated' : 'not repeated'}`);
  assert.ok(end || isRepeated, `the tick was lost: ${story}`);
  assert.ok(!end || !isRepeated || round.watchesDrain || end.isLate, `it ran twice: ${story}`);
  assert.ok(end || !round.mustFinish, `the run got no drain: ${story}`);
  assert.ok(tookMs < BOUND_MS, `the process ended late: ${story}`);
  assert.equal(said('handler').length, round.handler ? 1 : 0, story);
}

describe('a leader that is stopped during a run', { concurrency: 5 }, () => {
  const servers = {};
  before(async () => {
    servers.Redis = await startRedis();
    servers.PostgreSQL = await startPostgres({ fsync: false });
  });
  after(() => Promise.all(Object.values(servers).map((server) => server.stop())));

  for (let seed = first; seed < first + seeds; seed++)
    for (const round of planRounds(new Random(`shutdown ${seed}`), isFull))
      it(`seed ${seed}: ${round.title}`, (t) => play(t, round, servers[round.store]));
});
