'use strict';
// Prints what code under test sees of TestPartitions, and of a TestElection's eligibility.

const { once } = require('node:events');
const { TestElection, TestPartitions } = require('interrex/testing');

const say = (...words) => console.log(words.join(' '));
const codeOf = (promise) => promise.catch((error) => error.code);

async function partitions() {
  const group = new TestPartitions({ partitions: ['eu', 'us', 'asia'], url: 'redis://unused' });
  group.on('revoked', ({ partition, reason }) => say('revoked', partition, reason));
  say(
    'keys',
    ['123456789', 'zürich', 7].map((key) => group.partitionOf(key)),
  );
  await group.start();
  group.unref();
  const running = group.run(async (partition, leadership) => {
    const election = group.election(partition);
    say('handler', partition, 'from', election.value ?? 0);
    await once(leadership.draining, 'abort');
    if (leadership.check()) await election.publish((election.value ?? 0) + 1);
  });
  say('owned', group.owned().length);
  await Promise.all([group.assign('us'), group.assign('us')]);
  await group.assign('eu');
  say('owned', group.owned());
  await group.revoke('us');
  await group.assign('us');
  await group.revoke('us', 'cut-off');
  await group.revoke('us');
  await group.assign('us');
  await group.revoke('eu');
  say(await codeOf(group.revoke('us', 'stopped')), await codeOf(group.assign('mars')));
  group.ref();
  await group.setEligible(false);
  say('owned', group.owned().length, await codeOf(group.assign('us')));
  await group.stop();
  await running;
}

async function eligibility() {
  const election = new TestElection({ label: 'me' });
  election.on('defeated', ({ reason }) => say('defeated', reason));
  await election.setPriority(3);
  await election.elect();
  await election.setPriority(-3);
  const steppedAside = election.setEligible(false);
  say('leads', election.isLeader());
  await steppedAside;
  say(await codeOf(election.elect()));
  await election.setEligible(true);
  await election.elect();
  say('leads', election.isLeader());
  await election.stop();
}

async function calls() {
  const election = new TestElection();
  election.handle('double', (n) => [2 * n, election.isLeader()]);
  election.handle('fail', () => Promise.reject(new Error('no')));
  const begun = new Promise((resolve) =>
    election.handle('hang', (_, call) => (resolve(call), new Promise(() => {}))),
  );
  await election.start();
  say('standby', await election.ask('double', 1));
  await election.elect();
  say('leader', await election.ask('double', 2));
  say(await codeOf(election.ask('fail')), await codeOf(election.ask('other')));
  const hanging = codeOf(election.ask('hang'));
  const { signal } = await begun;
  await election.depose();
  say(await hanging, signal.aborted);
  await election.stop();
  say(await codeOf(election.ask('double', 3)));
}

partitions().then(eligibility).then(calls);
