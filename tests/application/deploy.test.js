'use strict';
// Three replicas of the application in shop/ go through a kill and a rolling deploy under load.
// This file has the scenario and what holds for all features. README.md describes the hooks of the files in checks/.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { until } = require('./support/instance.js');
const { Site } = require('./support/site.js');

const NAMES = fs
  .readdirSync(path.join(__dirname, 'shop/features'))
  .map((file) => path.parse(file).name);
const FEATURES = NAMES.map((name) => ({ name, ...require(`./checks/${name}.js`) }));

const gather = (list) => FEATURES.flatMap((feature) => feature[list] ?? []);
const callHooks = (hook, ...args) => Promise.all(gather(hook).map((call) => call(...args)));

async function runChecks(t, stage, site) {
  for (const feature of FEATURES) {
    for (const [title, check] of Object.entries(feature[stage] ?? {})) {
      await t.test(`${feature.name}: ${title}`, (t) => check(site, t));
    }
  }
}

async function everythingWorks(site) {
  const { position } = site.journal;
  await site.leader();
  for (const kind of gather('recurring')) {
    const isNew = (run) => run.at >= position && run.outcome;
    await until(() => site.journal.runs(kind).some(isNew), `"${kind}" runs`);
  }
  await callHooks('settled', site);
  await site.load.progress();
}

async function killTheLeader(site) {
  await callHooks('killing', site, await site.leader());
  site.load.phase = 'kill';
  await site.kill(await site.leader());
  await site.start();
  await everythingWorks(site);
}

async function deploy(site) {
  site.load.phase = 'deploy';
  const old = new Set(site.serving);
  while (old.size > 0) {
    await site.start();
    // Stopping the leader first is the worst order, with the most handovers.
    const leader = await site.leader();
    const [next] = old.has(leader) ? [leader] : old;
    old.delete(next);
    await callHooks('retiring', site, next);
    await site.retire(next);
    await everythingWorks(site);
  }
}

function reportPauses(t, { journal }) {
  for (const [list, keyOf] of Object.entries({ recurring: () => '', keyed: (run) => run.key })) {
    for (const kind of gather(list)) {
      t.diagnostic(`${kind}: at most ${journal.longestPause(kind, keyOf)} ms without work`);
    }
  }
}

const OUTCOMES = {
  'only the kill fails requests: those to its victim, and calls that it may have run'(site, t) {
    const { answers } = site.load;
    const hasFailed = ({ status }) => status !== 200 && status !== 201;
    const isExcused = ({ phase, replica, status }) =>
      phase === 'kill' && (replica === site.killed || status === 504);
    for (const phase of ['steady', 'kill', 'deploy']) {
      const own = answers.filter((answer) => answer.phase === phase);
      t.diagnostic(`${phase}: ${own.filter(hasFailed).length} of ${own.length} requests failed`);
    }
    assert.deepEqual(
      answers.filter((answer) => hasFailed(answer) && !isExcused(answer)),
      [],
    );
  },

  'only the kill interrupts work'({ journal, killed }, t) {
    const unfinished = journal.runs().filter(({ outcome }) => outcome !== 'done');
    t.diagnostic(`${unfinished.length} of ${journal.runs().length} runs were interrupted`);
    assert.deepEqual(
      unfinished.filter(({ replica, outcome }) => replica !== killed || outcome),
      [],
    );
  },

  'every other replica completes its shutdown'({ replicas, killed }) {
    // Nest raises the signal again after its last hook.
    for (const { name, end } of replicas)
      assert.equal(end, name === killed ? 'SIGKILL' : 'SIGTERM', name);
  },

  'no unexpected warning or error is logged'({ replicas, killed }) {
    const ofTheKill = new RegExp(`was interrupted.*: ${killed} |failed with OUTCOME_UNKNOWN`);
    // The victim may have held a lock, and whoever waits for it has to say so.
    const ofItsLocks = new RegExp(`waiting \\d+ s for the lease of ${killed} on "[^"]*\\.lock\\.`);
    const isExpected = (line) =>
      [ofTheKill, ofItsLocks, ...gather('logged')].some((pattern) => pattern.test(line));
    const lines = replicas.flatMap((replica) => replica.lines(/ (WARN|ERROR|FATAL) |Warning: /));
    assert.deepEqual(
      lines.filter((line) => !isExpected(line)),
      [],
    );
  },
};

test('a realistic application survives a kill and a rolling deploy', async (t) => {
  const site = new Site('deploy');
  t.after(() => site.close());
  await site.open(NAMES);
  await callHooks('prepare', site);
  await Promise.all([site.start(), site.start(), site.start()]);

  site.load.start(gather('clients').map((client) => (id) => client(site, id)));
  await everythingWorks(site);
  await runChecks(t, 'running', site);
  await killTheLeader(site);
  await deploy(site);

  reportPauses(t, site);
  await site.load.stop();
  await callHooks('finish', site);
  for (const replica of site.serving) await site.retire(replica);
  await runChecks(t, 'afterwards', site);
  for (const [title, check] of Object.entries(OUTCOMES)) await t.test(title, (t) => check(site, t));
});
