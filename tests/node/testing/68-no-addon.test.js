'use strict';
// A package without an addon for this platform: everything imports, test elections work, and a real election says what to do.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, it } = require('node:test');
const { crc32 } = require('node:zlib');
const { absentAddon } = require('../../../bindings/node/absent/addon.js');
const native = require('../../../bindings/node/native/native.js');
const manifest = require('../../../package.json');
const { runFile } = require('../support/child.js');

const { exports: entryPoints, version } = manifest;
const project = fs.mkdtempSync(path.join(os.tmpdir(), 'interrex-no-addon-'));
const installed = path.join(project, 'node_modules', 'interrex');
fs.cpSync(path.join(__dirname, '../../../bindings/node'), path.join(installed, 'bindings/node'), {
  recursive: true,
});
// An installed release names its platform's package, and would advise installing that.
fs.writeFileSync(
  path.join(installed, 'package.json'),
  JSON.stringify({ ...manifest, optionalDependencies: undefined }),
);
after(() => fs.rmSync(project, { recursive: true }));

async function output(t, file) {
  const { code, lines, errors } = await runFile(t, file, {
    INTERREX_ADDON: '',
    NODE_NO_WARNINGS: '1', // Node 20 calls mock.timers experimental
  }).ended();
  assert.deepEqual({ code, errors }, { code: 0, errors: '' });
  return lines;
}

function inProject(t, name, source) {
  fs.writeFileSync(path.join(project, name), source);
  return output(t, path.join(project, name));
}

it('every entry point imports, and what needs the core says why it is missing', async (t) => {
  const names = Object.keys(entryPoints)
    .filter((name) => !name.endsWith('.json'))
    .map((name) => `interrex${name.slice(1)}`);
  const program = `
    import { createRequire } from 'node:module';
    const require = createRequire(import.meta.url);
    for (const name of ${JSON.stringify(names)}) [require(name), await import(name)];
    const { Election, InterrexError, Partitions, schema, version, versions } = await import('interrex');
    const { redis, sql } = await import('interrex/fence');
    const calls = [
      () => new Election({ name: 'billing', url: 'memory:', candidate: false }),
      () => new Partitions({ name: 'imports', url: 'memory:', partitions: 4 }),
      () => schema(),
      () => redis.lua,
      () => redis.before('return 1'),
      () => sql.postgres,
    ];
    const refusals = calls.map((call) => {
      try { call(); } catch (error) { return error instanceof InterrexError && [error.code, error.message]; }
    });
    console.log(JSON.stringify({ version, addon: versions.addon, refusals }));`;
  const { refusals, ...rest } = JSON.parse((await inProject(t, 'imports.mjs', program))[0]);
  assert.deepEqual(rest, { version, addon: '' });
  for (const [code, message] of refusals) {
    assert.equal(code, 'UNSUPPORTED');
    assert.ok(message.includes(`no native addon for ${process.platform}-${process.arch}`));
    assert.match(message, /node-gyp rebuild|in WSL/);
  }
});

it("a test election and a test group's partition fence a mock queue", async (t) => {
  const program = `
    import { TestElection, TestPartitions } from 'interrex/testing';
    const [election, group] = [new TestElection(), new TestPartitions({ partitions: 2 })];
    const views = [election, group.election(0)].map((it) => it.fence({ add: async () => 'added' }));
    const adds = () => Promise.all(views.map((view) => view.add('job').catch(({ code }) => code)));
    console.log(...(await adds()));
    await Promise.all([election.elect(), group.assign(0)]);
    console.log(...(await adds()));
    await Promise.all([election.stop(), group.stop()]);`;
  assert.deepEqual(await inProject(t, 'fence.mjs', program), [
    'NOT_LEADER NOT_LEADER',
    'added added',
  ]);
});

it('the runs of a job with retry or attempts do not overlap', async (t) => {
  const program = `
    import { setTimeout as sleep } from 'node:timers/promises';
    import { TestElection } from 'interrex/testing';
    const election = new TestElection();
    await election.on('warning', () => {}).start();
    await election.elect();
    for (const [job, options] of Object.entries({ a: { retry: true }, b: { attempts: 2 } })) {
      const steps = [];
      const run = async ({ tick }) => (steps.push('+' + tick), await sleep(20), steps.push('-' + tick));
      await Promise.all([1, 2, 3].map((tick) => election.runOnce(job, tick, run, options)));
      console.log(steps.join(' '));
    }
    await election.stop();`;
  assert.deepEqual(await inProject(t, 'retry.mjs', program), Array(2).fill('+1 -1 +2 -2 +3 -3'));
});

it('by default, ticks wait for a slow run, and an infinite time limit gets no warning', async (t) => {
  const program = `
    import { setTimeout as sleep } from 'node:timers/promises';
    import { TestElection } from 'interrex/testing';
    const election = new TestElection().on('warning', ({ message }) => console.log(message));
    await election.elect();
    const steps = [];
    const run = async ({ tick }) => (steps.push(tick), await sleep(120), steps.push(tick));
    election.every('job', 50, run, { retry: false, timeLimit: Infinity });
    while (steps.length < 6) await sleep(10);
    console.log(steps.slice(0, 6).map((tick) => tick - steps[0]).join(' '));
    await election.stop();`;
  assert.deepEqual(await inProject(t, 'defaults.mjs', program), ['0 0 50 50 100 100']);
});

it('a test election says that it cannot limit or abort a job', async (t) => {
  const program = `
    import { TestElection } from 'interrex/testing';
    const election = new TestElection();
    const print = ({ code, message }) => console.log(code, message.split(/:| without/)[0]);
    await election.on('warning', print).start();
    await election.elect();
    for (const [job, options] of Object.entries({ a: { attempts: 2 }, b: { timeLimit: 5 }, c: {} }))
      for (const tick of [1, 2]) await election.runOnce(job, tick, () => {}, options);
    await election.abortJob('a').catch(print);
    await election.stop();`;
  assert.deepEqual(await inProject(t, 'limits.mjs', program), [
    'UNSUPPORTED job "a"',
    'UNSUPPORTED job "b"',
    'UNSUPPORTED a job cannot be aborted',
  ]);
});

it('a test election gives and tells the same as with the addon', async (t) => {
  const program = path.join(__dirname, '..', 'support', 'transcript.js');
  const real = await output(t, program);
  assert.equal(real.at(-1), 'a tick of a standby: TIMEOUT false');
  assert.deepEqual(await inProject(t, 'transcript.js', fs.readFileSync(program)), real);
});

it('a test assigns partitions, withdraws eligibility and makes calls, with and without the addon', async (t) => {
  const program = path.join(__dirname, '..', 'support', 'doubles-transcript.js');
  const keys = ['123456789', 'zürich', '7'].map((key) => ['eu', 'us', 'asia'][crc32(key) % 3]);
  const expected = [
    ...[`keys ${keys}`, 'owned 0', 'handler us from 0', 'handler eu from 0', 'owned eu,us'],
    ...['revoked us stopped', 'handler us from 1', 'revoked us cut-off', 'handler us from 1'],
    ...['revoked eu stopped', 'ERR_INVALID_ARG_VALUE ERR_INVALID_ARG_VALUE'],
    ...['revoked us stopped', 'owned 0 STATE'],
    ...['leads false', 'defeated resigned', 'STATE', 'leads true', 'defeated stopped'],
    ...[
      'standby 2,false',
      'leader 4,true',
      'HANDLER_FAILED NO_HANDLER',
      'OUTCOME_UNKNOWN true',
      'STOPPED',
    ],
  ];
  assert.deepEqual(await output(t, program), expected);
  assert.deepEqual(await inProject(t, 'doubles.js', fs.readFileSync(program)), expected);
});

it('the constants that stand in for the core are the same', () => {
  const absent = absentAddon('');
  assert.deepEqual(absent.limits, native.limits);
  assert.deepEqual(absent.defaults, native.defaults);
  for (const row of absent.options) {
    const { key, kind, name, default: value } = native.options.find((real) => real.key === row.key);
    assert.deepEqual(row, { key, kind, name, default: name === 'drain_limit' ? value : undefined });
  }
  for (const text of [
    'a',
    ' a \r\n',
    '\ufeff"5"',
    "' true '",
    '"a',
    '\n"a" ',
    '""',
    '`a`',
    `'"a"'`,
  ])
    for (const isName of [false, true])
      assert.equal(absent.trim(text, isName), native.trim(text, isName));
});

it('a test election binds a publish to its leadership, and restarts stalled work', async (t) => {
  const program = `
    import { once } from 'node:events';
    import { TestElection } from 'interrex/testing';
    const election = new TestElection().on('warning', ({ code }) => console.log(code));
    const first = await election.elect();
    await first.publish('first');
    await election.depose();
    await election.elect();
    await first.publish('late').catch(({ code }) => console.log(code));
    let calls = 0;
    const work = ({ draining }) => (++calls > 1 ? election.value : once(draining, 'abort'));
    console.log(await election.lead(work, { progressTimeout: 50 }));
    await election.stop();`;
  assert.deepEqual(await inProject(t, 'bound.mjs', program), ['NOT_LEADER', 'TIMEOUT', 'first']);
});

it('calls are admitted in a drain as by the core', () => {
  for (let bits = 0; bits < 32; bits++) {
    const facts = [bits >> 3, ...[1, 2, 4].map((bit) => Boolean(bits & bit))];
    assert.equal(absentAddon('').drainAdmit(...facts), native.drainAdmit(...facts), `${facts}`);
  }
});

it('a partition that is not assigned keeps its ticks', async (t) => {
  const program = `
    import { TestPartitions } from 'interrex/testing';
    const group = new TestPartitions({ partitions: 1 });
    const run = (tick) => group.election(0).runOnce('job', tick, () => console.log('tick', String(tick)));
    await group.start();
    for (const tick of [2, 1]) await run(tick);
    await group.assign(0);
    await run(3);
    await group.stop();`;
  assert.deepEqual(await inProject(t, 'kept.mjs', program), ['tick 1', 'tick 2', 'tick 3']);
});

it('a call that is refused rejects, although nothing else keeps the process alive', async (t) => {
  const program = `
    import { TestElection } from 'interrex/testing';
    const election = new TestElection();
    await election.elect();
    election.unref();
    await new Promise((resolve) => setTimeout(resolve, 20));
    await election.runNow('missing').catch(({ code }) => console.log(JSON.stringify(code)));
  `;
  assert.match(String(await inProject(t, 'refused.mjs', program)), /NO_HANDLER/);
});
