'use strict';
// node asker.js URL OPTIONS IMPATIENT: a member that calls the leader without end, and notes every step in the journal.
// SIGUSR2 ends the calling. SIGTERM also stops the member, with its calls still open.

const { openSync, writeSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');

const [url, options, impatient] = process.argv.slice(2);
const PATIENT_LANES = 4;
const journal = openSync('journal', 'a');
const note = (what, detail, id, ms = 0) =>
  writeSync(journal, `${what} ${detail} ${id} ${process.env.MACHINE} ${ms}\n`);
const upTo = (most) => Math.floor(Math.random() * most);

const election = new Election({
  name: 'calls',
  url,
  profile: 'fast',
  links: 'off',
  ...JSON.parse(options),
});
for (const event of ['warning', 'error']) election.on(event, (it) => console.log(it.message));
election.handle('work', async ({ id, ms }) => {
  note('start', '-', id);
  if (ms > 0) await sleep(ms);
  return id;
});

let [count, isAsking] = [0, true];
async function keepAsking(plan) {
  while (isAsking) {
    const id = process.pid * 1e7 + ++count;
    const { ms, timeout } = plan();
    note('asked', process.pid, id, timeout);
    await election.ask('work', { id, ms }, { timeout }).then(
      (answer) => note('answered', answer, id),
      ({ code, message }) => {
        note(message.endsWith('it was not started') ? 'refused' : 'failed', code, id);
        console.log(id, message);
      },
    );
    await sleep(upTo(20));
  }
}

const plans = Array(PATIENT_LANES).fill(() => ({ ms: upTo(3) * upTo(50), timeout: 30_000 }));
if (impatient === 'True') plans.push(() => ({ ms: upTo(200), timeout: 1 + upTo(400) }));
setInterval(() => note('awake', process.pid, 0, 100), 100);
const asking = election.start().then(() => Promise.all(plans.map(keepAsking)));
process.on('SIGUSR2', () => {
  isAsking = false;
  asking.then(() => note('quiet', process.pid, 0));
});
process.on('SIGTERM', async () => {
  isAsking = false;
  await Promise.all([election.stop(), asking]);
  process.exit();
});
