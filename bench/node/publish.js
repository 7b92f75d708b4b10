'use strict';
// node publish.js ROUNDS DIRECTORY PEERS: milliseconds of a publish among three peers in this process, which save in
// that directory, and of the file system's own syncs there. Prints JSON.

const fs = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election } = require('interrex');

const [rounds, directory, peers] = process.argv.slice(2);
const VALUE = 'x'.repeat(100);

async function start(list, more) {
  const members = list
    .split(',')
    .map((self) => new Election({ name: 'bench', url: `peers://${list}?self=${self}${more}` }));
  await Promise.all(members.map((one) => one.start()));
  return Promise.any(members.map((one) => one.whenLeader().then(() => one)));
}

function sync(path, text) {
  const fd = fs.openSync(path, text ? 'w' : 'r');
  if (text) fs.writeSync(fd, text);
  fs.fsyncSync(fd);
  fs.closeSync(fd);
}

async function main() {
  const saving = await start(peers, `&dir=${encodeURIComponent(directory)}`);
  const cases = {
    'write, fsync': () => sync(`${directory}/plain`, VALUE),
    'write, fsync, rename, fsync of the directory': () => {
      sync(`${directory}/beside`, VALUE);
      fs.renameSync(`${directory}/beside`, `${directory}/replaced`);
      sync(directory);
    },
    'publish, with dir': () => saving.publish(VALUE),
  };
  const times = {};
  // In turns, so that all cases meet the same load.
  for (let i = 0; i < Number(rounds); i++) {
    for (const [what, act] of Object.entries(cases)) {
      await sleep(5); // the third peer finishes its write
      const began = performance.now();
      await act();
      (times[what] ??= []).push(performance.now() - began);
    }
  }
  process.stdout.write(JSON.stringify(times), () => process.exit(0));
}

main();
