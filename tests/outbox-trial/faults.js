'use strict';
// Each fault strikes the owner during a write, and returns the instance that it has struck. Those that depose it come last.

const { setTimeout: sleep } = require('node:timers/promises');
const { EVENT } = require('./site.js');

const restarting = (how) => async (site) => {
  let down;
  const owner = await site.atWrite(() => (down = site.server[how]()));
  await down;
  await site.server.restart();
  return owner;
};

const FAULTS = {
  'loses a reply': async (site) => {
    const owner = await site.atWrite(({ proxy }) => proxy.dropRepliesFrom(EVENT));
    await sleep(300); // for the commit
    owner.proxy.restore();
    return owner;
  },
  'has its connections reset': (site) => site.atWrite(({ proxy }) => proxy.restore()),
  'sees the database restart': restarting('shutdown'),
  'sees the database crash': restarting('kill'),
  'is frozen': async (site) => {
    const owner = await site.atWrite(({ child }) => child.kill('SIGSTOP'));
    await site.goesOn();
    owner.child.kill('SIGCONT');
    return owner;
  },
  "is frozen, and its write arrives after its successor's": async (site) => {
    const owner = await site.atWrite(({ child, proxy }) => (proxy.hold(), child.kill('SIGSTOP')));
    await site.goesOn();
    owner.proxy.release();
    owner.child.kill('SIGCONT');
    return owner;
  },
  'is killed': async (site) => {
    const owner = await site.atWrite(({ end }) => end());
    await site.goesOn();
    await site.launch(owner.language);
    return owner;
  },
};

/** As in a deploy. */
async function handOver(site) {
  const { language, end } = site.owner;
  await end('SIGTERM');
  await site.goesOn();
  await site.launch(language);
}

module.exports = { FAULTS, handOver };
