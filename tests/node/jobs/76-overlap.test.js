'use strict';
// A job never runs beside itself, and runs where it is scheduled. Members are processes, and their output is the record.

const assert = require('node:assert/strict');
const { AsyncResource } = require('node:async_hooks');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { it } = require('node:test');
const { run } = require('../support/child.js');
const { acquainted, freshName, leading, started, until } = require('../support/elections.js');
const { onMedia } = require('../support/media.js');
const { oneOf } = require('../support/share.js');
const { TestElection } = require('interrex/testing');

const never = () => assert.fail('it must not run');
const codesOf = ({ log }, kind) => log.filter(([event]) => event === kind).map(([, it]) => it.code);

// At SIGINT it hands over in mid-run, and lives on. Its run ends at the second.
const RUNNER = `
  const { once } = require('node:events');
  const election = new (require('interrex').Election)(settings.election).on('warning', () => {});
  const work = async ({ signal }) => {
    const joined = once(process, 'SIGINT');
    console.log('runs');
    await joined;
    const told = once(process, 'SIGINT');
    await election.setEligible(false);
    console.log('aborted', signal.aborted);
    await told;
    require('node:fs').writeFileSync(settings.file, 'ended');
  };
  election.start().then(() => election.runOnce('export', 1, work, settings.options));`;

onMedia(oneOf(['redis', 'postgres']), (place) => {
  async function handOver(t, overlap) {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-overlap-'));
    t.after(() => fs.rmSync(directory, { recursive: true }));
    const file = path.join(directory, 'ended');
    const election = { name: freshName(), url: place.url, heartbeat: 100, timeout: 60_000 };
    const settings = { election: { ...election, drainLimit: 20 }, options: { overlap }, file };
    const runner = run(t, RUNNER, settings);
    await runner.line('runs');
    const successor = await started(t, election);
    runner.kill('SIGINT');
    await until(() => successor.isLeader(), 'the successor leads');
    assert.equal(await runner.line('aborted'), 'true');
    const runs = [];
    const work = ({ tick }) => runs.push([tick, fs.existsSync(file) ? 'after' : 'beside']);
    const ask = (tick) => successor.runOnce('export', tick, work, { overlap });
    return { runner, successor, runs, ask };
  }

  it("with 'allow', the successor runs beside the former leader", async (t) => {
    const { runs, ask } = await handOver(t, 'allow');
    await ask(2);
    assert.deepEqual(runs, [[2, 'beside']]);
  });

  it("with 'skip', it skips and records ticks until that run ends", async (t) => {
    const { runner, successor, runs, ask } = await handOver(t, 'skip');
    assert.deepEqual([await ask(2), await ask(3)], [null, null]);
    const [{ tick, skippedTick, skips }] = await successor.jobs();
    assert.deepEqual({ tick, skippedTick, skips }, { tick: 1, skippedTick: 3, skips: 2 });
    assert.equal(codesOf(successor, 'warning').filter((code) => code === 'SKIPPED').length, 1);
    runner.kill('SIGINT');
    await successor.withLock('export', () => {}, { wait: Infinity });
    await ask(4);
    assert.deepEqual(runs, [[4, 'after']]);
  });

  it("with 'wait', it runs them afterwards, in order", async (t) => {
    const { runner, successor, runs, ask } = await handOver(t, 'wait');
    const asked = [2, 3, 4].map(ask);
    assert.equal(await successor.withLock('export', never), null);
    runner.kill('SIGINT');
    await Promise.all(asked);
    assert.deepEqual(
      runs,
      [2, 3, 4].map((tick) => [tick, 'after']),
    );
  });

  const IDLE = `
    const election = new (require('interrex').Election)(settings);
    election.on('error', ({ code }) => console.log('error', code, election.jobConflict));
    election.on('defeated', () => console.log('defeated'));
    election.start().then(() => election.whenLeader()).then(async () => {
      console.log('leads');
      for (let tick = 1; process.env.JOB; tick++) {
        await election.runOnce(process.env.JOB, tick, () => console.log('ran', tick));
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
    });`;
  const quick = () => ({ name: freshName(), url: place.url, heartbeat: 100, timeout: 1000 });

  it('a standby takes over from a leader that lacks the job', async (t) => {
    const election = quick();
    await run(t, IDLE, election).line('leads');
    const worker = await started(t, election);
    assert.deepEqual(await worker.runOnce('export', 1, () => 'ran', { grace: 15_000 }), {
      value: 'ran',
    });
    assert.equal(worker.jobConflict, null);
  });

  it('with different jobs, leadership stays and both sides say why', async (t) => {
    const election = { ...quick(), timeout: 1500 };
    const leader = run(t, IDLE, election, [], { JOB: 'report' });
    await leader.line('ran');
    const worker = await started(t, election);
    const asked = worker.runOnce('export', 1, never);
    assert.match(await leader.line('error'), /^JOB_CONFLICT .*"export".*"report"/);
    await until(() => codesOf(worker, 'error').length > 0, 'the standby is told');
    assert.match(worker.jobConflict, /"export".*"report"/);
    await leader.line(`ran ${leader.lines.length + 5}`);
    assert.deepEqual(codesOf(worker, 'error'), ['JOB_CONFLICT']);
    assert.equal(leader.lines.filter((line) => /^(error|defeated)/.test(line)).length, 1);
    await Promise.all([assert.rejects(asked, { code: 'STOPPED' }), worker.stop()]);
  });
});

it('a bad overlap is named, and records nothing', async (t) => {
  const election = await leading(t, { name: freshName(), url: 'memory:' });
  for (const overlap of ['queue', 'prefer-skip', true]) {
    await assert.rejects(election.runOnce('export', 1, never, { overlap }), {
      name: 'TypeError',
      message: /^overlap is .*'allow', 'skip' or 'wait'/,
    });
  }
  assert.deepEqual(await election.jobs(), []);
});

it('a test election skips a tick', async (t) => {
  const election = new TestElection().on('warning', () => {});
  t.after(() => election.stop());
  await election.elect();
  const skip = { overlap: 'skip' };
  const inner = () => election.runOnce('export', 2, never, skip);
  assert.deepEqual(await election.runOnce('export', 1, inner, skip), { value: null });
});

for (const [what, look, attempts] of [
  ['could not know of the loss is done', () => {}, [1]],
  ['read its signal runs again', (run) => run.signal, [1, 2]],
  ['was told that it does not lead runs again', (_, election) => election.isLeader(), [1, 2]],
  ['had leader work refused runs again', (_, election) => election.tryLead(never), [1, 2]],
]) {
  it(`with retry, a run that outlasts a leadership and ${what}`, async (t) => {
    const place = { name: freshName(), url: 'memory:', drainLimit: 20 };
    const election = await leading(t, place);
    await acquainted(election);
    const seen = [];
    const outside = AsyncResource.bind((act) => act()); // the run learns nothing from these calls
    const work = async (run) => {
      if (seen.push(run.attempt) > 1) return;
      await outside(() => election.setEligible(false));
      await look(run, election);
      await outside(async () => {
        await election.setEligible(true);
        await election.whenLeader();
        await election.jobs();
      });
    };
    await election.runOnce('export', 1, work, { retry: true });
    assert.deepEqual(seen, attempts);
  });
}
