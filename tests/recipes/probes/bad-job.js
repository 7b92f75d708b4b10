'use strict';
// A replica with two jobs. One tick of "export" has the given defect, and "mail" is healthy.

const { appendFileSync, existsSync, readFileSync, writeFileSync } = require('node:fs');
const { Election } = require('interrex');

const [url, folder, defect] = process.argv.slice(2);
const election = new Election({
  name: 'shop',
  url,
  profile: 'fast',
  links: 'off',
  timeout: 5000,
  drainLimit: 100,
});
const note = (job, tick) => appendFileSync(`${folder}/${job}`, `${tick}\n`);
const [misbehave, options] = {
  throws: [() => Promise.reject(new Error('502')), { attempts: 3, retryDelay: 50 }],
  hangs: [() => new Promise(() => {}), { attempts: 2, retryDelay: 50, timeLimit: 500 }],
  kills: [() => process.kill(process.pid, 'SIGKILL'), { retry: true }],
}[defect];

function work({ tick }) {
  if (!existsSync(`${folder}/mail`)) return undefined;
  if (!existsSync(`${folder}/bad`)) writeFileSync(`${folder}/bad`, String(tick));
  note('export', tick);
  return readFileSync(`${folder}/bad`, 'utf8') === String(tick) ? misbehave() : undefined;
}

election.on('warning', console.error).on('error', console.error);
election.every('export', 500, work, { ...options, overlap: 'skip' });
// A run that shares a process with the killer dies with it, so it needs more attempts than that has.
election.every('mail', 500, ({ tick }) => note('mail', tick), { attempts: 20, overlap: 'wait' });
void election.start();
