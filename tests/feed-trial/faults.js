'use strict';
// The faults, in the order in which they run. Each calls `write` twice, for half of its events. Afterwards the trial waits for
// all jobs, so a stop that a fault does not expect fails it.

const assert = require('node:assert/strict');
const { rm } = require('node:fs/promises');
const { setTimeout: sleep } = require('node:timers/promises');
const { upTo } = require('../node/support/feeds.js');

const WENT_BACK = /went back from position .+ to position/;

/** The fault strikes while events are being written and added. */
const duringWrites = (strike) => async (site, write) => {
  const owner = await site.owner();
  await write();
  await Promise.all([write(), strike(site, owner)]);
};

const replaceOwner = (signal) =>
  duringWrites((site, owner) => site.end(owner, signal).then(() => site.launch()));

/** Writers alternate between the primaries, so the ids interleave. The feed reads the old one until Sentinel closes its connection. */
const writeToBothPrimaries = (onOld, onNew) => async (site, write) => {
  const ROUNDS = 50;
  const draw = (count, account) => upTo(count).map(() => site.event(account));
  await write();
  await site.source.failOverBySentinel(site.says, async (newPort, writeToNew) => {
    for (let round = 0; round < ROUNDS; round++) {
      // Their jobs follow those of the old primary, so they need an account of their own.
      await writeToNew(draw(onNew, 'promoted'));
      await site.source.write(1, (account) => draw(onOld, account));
      await sleep(5);
    }
    await site.until(
      async () => (await site.queued()).at(-1).n === site.written,
      "the old primary's events have their jobs",
    );
    for (const { toSource } of site.instances) toSource.redirect(newPort);
  });
  await write();
  await site.delivered();
  await site.warned(new RegExp(`continues: .* has lost ${ROUNDS * onOld} entries`));
};

module.exports = [
  {
    title: 'Sentinel fails over while the old primary takes writes',
    async run(site, write, isFull) {
      const { primary, replica, sentinel, says } = site;
      await says(replica, 'LLEN bull:jobs:wait', new RegExp(`^:${site.written}\r`));
      await says(sentinel, 'SENTINEL FAILOVER main', /^\+OK/);
      await says(replica, 'ROLE', /master/);
      await write();
      await site.delivered();
      // Sentinel takes about ten seconds to demote it.
      await Promise.all([write(), isFull && says(primary, 'ROLE', /^\*5/)]);
      await primary.kill();
      Object.assign(site, { primary: replica, replica: primary });
      await site.warned(WENT_BACK);
    },
  },
  { title: 'the owner is killed', run: replaceOwner('SIGKILL') },
  {
    title: 'the owner is frozen',
    run: duringWrites(async (site, owner) => {
      owner.child.kill('SIGSTOP');
      await site.owner(owner);
      owner.child.kill('SIGCONT');
      await site.until(() => !owner.status.isOwner, 'it learns of its successor');
    }),
  },
  {
    title: 'the source is dumped and restored',
    isSlow: true,
    async run(site, write) {
      await write();
      await site.delivered();
      await site.source.dump();
      await site.source.restore();
      await write();
    },
  },
  {
    title: "the stream's Redis fails over, and loses delivered entries",
    only: 'stream',
    async run(site, write) {
      await write();
      await site.source.failOver(() => site.write(3).then(() => site.delivered()));
      for (const { toSource } of site.instances) toSource.redirect(site.source.server.port);
      await write();
      await site.warned(/continues: .* has lost 3 entries/);
    },
  },
  {
    title: "Sentinel fails over the stream's Redis, and the old primary takes more writes",
    only: 'stream',
    isSlow: true,
    run: writeToBothPrimaries(3, 1),
  },
  {
    title: "Sentinel fails over the stream's Redis, and the new primary takes more writes",
    only: 'stream',
    isSlow: true,
    run: writeToBothPrimaries(1, 3),
  },
  {
    title: 'an older dump is restored',
    only: 'outbox',
    isSlow: true,
    async run(site, write) {
      await site.source.dump();
      await write();
      await site.delivered();
      await site.source.restore();
      await write();
      await site.resolveStop(/went back or was replaced/);
    },
  },
  {
    title: 'transactions stay open, in this database and in another',
    only: 'outbox',
    run: (site, write) =>
      site.source.withOpenTransactions(() =>
        write()
          .then(write)
          .then(() => site.delivered()),
      ),
  },
  {
    title: 'a query hangs',
    isSlow: true,
    run: duringWrites(async (site, { toSource }) => {
      toSource.silence();
      await site.warned(/did not answer/);
      toSource.restore();
    }),
  },
  {
    title: 'the source answers no instance for over a minute',
    isSlow: true,
    async run(site, write) {
      for (const { toSource } of site.instances) toSource.silence();
      await write();
      // The failing feed changes its owner meanwhile, which must not hide the problem.
      await site.monitor.named(20);
      site.monitor.stalls.remedied();
      for (const { toSource } of site.instances) toSource.restore();
      await write();
    },
  },
  {
    title: 'Redis returns from a snapshot, and the owner is killed',
    async run(site, write) {
      await site.primary.command('SAVE');
      await write();
      await site.delivered();
      await site.primary.kill();
      await Promise.all([write(), site.primary.run()]);
      await site.warned(WENT_BACK);
      await site.end(await site.owner(), 'SIGKILL');
      await site.launch();
    },
  },
  {
    title: 'one request in ten to the source fails',
    async run(site, write) {
      for (const { toSource } of site.instances) toSource.resetOneIn(10);
      await write();
      await site.warned(/failed/);
      await write();
      await site.delivered();
      for (const { toSource } of site.instances) toSource.resetOneIn(Infinity);
    },
  },
  {
    title: 'the owner is cut off from the queue alone',
    isSlow: true,
    run: duringWrites(async (site, owner) => {
      for (const proxy of owner.toQueue) proxy.silence();
      await site.owner(owner);
      await site.delivered();
      for (const proxy of owner.toQueue) proxy.restore();
    }),
  },
  {
    title: 'the source is trimmed during an outage',
    async run(site, write) {
      await site.until(
        async () => !(await site.source.kept()).includes(1),
        'the clean-up has deleted events',
      );
      await Promise.all([...site.instances].map((it) => site.end(it, 'SIGTERM')));
      const first = site.written + 1;
      await write();
      await site.source.trim(site.written - first + 1 - 10);
      const kept = new Set(await site.source.kept());
      site.destroyed = new Set(upTo(site.written, first).filter((n) => !kept.has(n)));
      assert.equal(site.destroyed.size, 10);
      await Promise.all([write(), site.launch()]);
      await site.resolveStop(/lost 10 of|deleted .*\(10 in a row/);
    },
  },
  { title: 'the owner is replaced in a deploy', isSlow: true, run: replaceOwner('SIGTERM') },
  {
    title: 'Redis returns empty',
    async run(site, write) {
      await write();
      await site.delivered();
      site.completed = await site.queued();
      await site.primary.kill();
      await rm(site.primary.file('dump.rdb'));
      await Promise.all([write(), site.primary.run()]);
      await site.resolveStop(/lost/);
    },
  },
  {
    title: 'two events share a position',
    async run(site, write) {
      await write();
      await site.source.write(1, (account) => [
        site.event(account),
        { ...site.event(account), sharesPosition: true },
      ]);
      await write();
      await site.resolveStop(/position/);
    },
  },
];
