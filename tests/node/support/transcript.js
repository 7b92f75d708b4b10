'use strict';
// A program: takes a TestElection through its calls, and prints what each gave and what was told meanwhile.

const { mock } = require('node:test');
const { TestElection } = require('interrex/testing');

mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'setImmediate'] });

const told = [];
const note = (...words) => told.push(words.join(' '));
const election = new TestElection({ label: 'me\n', meta: 1, drainLimit: ' "600000" ' });
let lastRole;
election.on('role', (role, previous) => note('role', previous, (lastRole = role)));
election.on('connected', (connected) => note('connected', connected));
election.on('value', ({ version, value }) => note('value', version.index, value));
election.on('defeated', ({ reason }) => note('defeated', reason));
election.on('warning', () => {});
election.on('elected', (leadership) => {
  note('elected');
  for (const name of ['draining', 'signal'])
    leadership[name].addEventListener('abort', ({ target }) => note(name, target.reason.reason));
});

async function step(name, call) {
  const outcome = await (async () => JSON.stringify(await call()))().catch((error) => error.code);
  console.log(`${name}:`, outcome, election.isLeader());
}

async function until(event, holds) {
  while (!holds()) await new Promise((resolve) => election.once(event, resolve));
}

async function elect() {
  const leadership = await election.elect();
  await until('role', () => lastRole === 'leader');
  return leadership.check(1000);
}

async function drain() {
  let finish;
  const work = election.tryLead(() => new Promise((resolve) => (finish = resolve)));
  const resigned = election.resign();
  await until('role', () => lastRole === 'draining');
  await step('publish while draining', () => election.publish('last').then(() => election.value));
  await step('work while draining', () => election.tryLead(() => 'new'));
  finish('done');
  await resigned;
  return work;
}

async function interrupt({ attempt }) {
  if (attempt === 1) await election.depose('cut-off').then(elect);
  return attempt;
}

async function main() {
  await step('send while stopped', () => election.send('all', 1));
  await step('setMeta', () => election.setMeta({ zone: 2 }));
  await step('start', () => election.start().then(() => election.whenCaughtUp()));
  await step('send', () => election.send('leader', 1));
  await step('send to nobody', () => election.send('a'.repeat(32), 1));
  await step('publish as a standby', () => election.publish(1));
  await step('resign as a standby', () => election.resign());
  await step('elect', elect);
  await step('leader', () => [election.leader.label, election.leader.meta, election.guarantee]);
  await step('send to itself', () => election.send('leader', 1));
  await step('publish', async () => (await election.publish('first')).version.index);
  await step('tick', () => election.runOnce('job', 1, ({ attempt }) => attempt));
  await step('the same tick', () => election.runOnce('job', 1, () => 'again'));
  await step('retry', () => election.runOnce('job', 2, interrupt, { retry: true }));
  await step('jobs', async () => (await election.jobs()).map((it) => [it.tick, it.attempt]));
  await step('pause an unknown job', () => election.pauseJob('other'));
  await step('pause', () => election.pauseJob('job', { until: 4e12 }));
  await step('a paused tick', () => election.runOnce('job', 3, () => 'ran'));
  await step('paused', async () =>
    (await election.jobs()).map((it) => [it.paused, it.pausedUntil, it.skippedTick]),
  );
  await step('resume', () => election.resumeJob('job'));
  await step('the paused tick', () => election.runOnce('job', 3, () => 'ran'));
  await step('the next tick', () => election.runOnce('job', 4, () => 'ran'));
  const manual = { [Symbol.for('interrex.scheduler')]: { mode: 'manual', overlap: 'prefer-skip' } };
  let finish;
  const finished = new Promise((resolve) => (finish = resolve));
  const start = (_, onStart) => election.runOnce('job', 0, () => (onStart(), finished), manual);
  election[Symbol.for('interrex.offerJobs')]((job) => (job === 'job' ? start : undefined));
  for (const job of ['job', 'job', 'other']) await step('run now', () => election.runNow(job));
  await step('manual', async () =>
    (await election.jobs()).map((it) => [it.tick, it.manual.outcome]),
  );
  finish();
  await step('a failure', () =>
    election
      .runOnce('job', 5, (run) => Promise.reject(new Error(`since ${run.lastSuccess}`)))
      .catch(String),
  );
  await step('the tick after it', () => election.runOnce('job', 6, (run) => run.lastSuccess));
  await step('the name of a job', () => election.runOnce('job', 7, (run) => run.job));
  await step('history', async () => {
    const [{ lastFailure, recent }] = await election.jobs();
    return [lastFailure.tick, lastFailure.message, recent.slice(0, -1).map((it) => it.outcome)];
  });
  await step('resign', drain);
  await until('leader', () => election.leader?.label === 'another');
  await step('elect', elect);
  await step('transfer to itself', () => election.transfer(election.id));
  await step('voters', () => election.setVoters(['a']));
  await step('stop', () => election.stop());
  const { elected, defeatedBy } = election.metrics();
  console.log(elected, defeatedBy, Object.keys(election.metrics()).sort());
  console.log(told.join('\n'));

  const hasty = new TestElection({ drainLimit: 1 });
  await hasty.elect();
  hasty.tryLead(() => new Promise(() => {}));
  await step('resign beyond the drain limit', () => hasty.resign());
  await step('a tick of a standby', () => hasty.runOnce('job', 1, () => 1, { grace: 1 }));
  await hasty.stop();
}

main();
