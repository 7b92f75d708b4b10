'use strict';
// The profile steady on real stores. Leases outlast the tests, so nothing here happens because one has run out.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { describe, it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Election, Partitions } = require('interrex');
const { run } = require('../support/child.js');
const { freshName, leading, namesOf, started, until } = require('../support/elections.js');
const { STORES } = require('../support/maintenance.js');
const { startProxy } = require('../support/proxy.js');

const STEADY = { profile: 'steady', heartbeat: 100, timeout: 90_000 };
// Members with different settings do not share their connections.
const APART = { maxMembers: 99 };

/** A test whose store stops after its members. */
function itOn(kind, title, test) {
  it(`${kind}: ${title}`, { timeout: 80_000 }, async (t) => {
    const store = await STORES[kind]();
    await test(t, store, { name: freshName(), url: store.url, ...STEADY }).finally(() =>
      t.after(store.stop),
    );
  });
}

async function renewed(election, count = 2) {
  const target = election.metrics().renewals + count;
  await until(
    () => election.metrics().renewals >= target,
    () => election.history().join('\n'),
  );
}

describe('a steady leader', () => {
  for (const [kind, faults] of Object.entries({
    redis: ['reset', 'restart', 'fill', 'stall'],
    cluster: ['restart'],
    sentinel: ['failOver'],
    postgres: ['reset', 'restart'],
    etcd: ['restart'],
  })) {
    itOn(
      kind,
      `works through ${faults.join(', ')}, and then hands over at once`,
      async (t, store, options) => {
        let finish;
        const finished = new Promise((resolve) => (finish = resolve));
        t.after(() => finish());
        const leader = await leading(t, options);
        const standby = await started(t, { ...options, ...APART });
        const leadership = await leader.whenLeader();
        const [calls, runs, work] = [[], [], []];
        leader.handle('long', () => (calls.push(0), finished));
        leader.handle('note', (number) => void calls.push(number));
        work.push(standby.ask('long', null, { timeout: 80_000 }));
        work.push(leader.runOnce('long', 1, () => (runs.push(0), finished), { overlap: 'skip' }));
        await until(() => calls.length + runs.length === 2, 'the long work runs');

        let count = 0;
        const request = () => {
          const number = ++count;
          work.push(leader.publish(number), standby.ask('note', number));
          for (const member of [leader, standby])
            work.push(member.runOnce('tick', number, () => runs.push(number)));
          // An unhandled rejection would end the test before its store is set to stop.
          void Promise.allSettled(work);
          return sleep(300);
        };
        for (const fault of faults) {
          await Promise.all([request(), store[fault](request)]);
          await renewed(leader);
        }
        finish();
        await Promise.all(work);
        const each = [...Array(count + 1).keys()];
        assert.deepEqual([calls.sort(), runs], [each, each]);
        assert.deepEqual([leadership.signal.aborted, leader.token], [false, leadership.token]);

        await leader.stop();
        await until(
          () => standby.isLeader(),
          () => standby.history().join('\n'),
        );
        assert.ok(standby.term > leadership.term);
        assert.deepEqual(
          [standby.token.incarnation, standby.value],
          [leadership.token.incarnation, count],
        );
      },
    );
  }

  for (const [kind, forget] of Object.entries({
    redis: (server, name) =>
      server.command('HSET', `interrex:{${name}}`, 'value', '1', 'value_index', '1'),
    postgres: (server) => server.say("UPDATE interrex_ledger SET value = '1', value_index = 1"),
  })) {
    itOn(kind, 'restores a value that the next server lacks', async (t, store, options) => {
      const leader = await leading(t, options);
      for (const value of [1, 2, 3]) await leader.publish(value);
      await forget(store.server, options.name);
      await store.restart(() => {});
      const newcomer = await started(t, { ...options, ...APART });
      await until(() => newcomer.value === 3, 'the value is back');
      assert.equal((await leader.publish(4)).version.index, 4);
    });

    itOn(
      kind,
      'never replaces a value by a late copy of an earlier one',
      async (t, store, options) => {
        const leader = await leading(t, options);
        await leader.publish(1);
        await (kind === 'redis'
          ? store.server.command(
              'HSET',
              `interrex:{${options.name}}`,
              'value',
              '3',
              'value_index',
              '3',
            )
          : store.server.say("UPDATE interrex_ledger SET value = '3', value_index = 3"));
        assert.equal((await leader.publish(2)).version.index, 2);
        assert.equal((await started(t, { ...options, ...APART })).value, 3);
      },
    );

    itOn(
      kind,
      'that stops during a restart hands over when the store is back',
      async (t, store, options) => {
        const leader = await leading(t, options);
        const standby = await started(t, { ...options, ...APART });
        await store.restart(async () => {
          await until(() => !leader.connected, 'it has noticed');
          void leader.stop();
        });
        await until(
          () => standby.isLeader(),
          () => leader.history().join('\n'),
        );
      },
    );

    itOn(kind, 'keeps its lease beside the fast profile, 50 ms away', async (t, store, options) => {
      const proxy = await startProxy(t, store.server.port, 25);
      const old = await leading(t, { name: options.name, url: store.url });
      const steady = await started(t, {
        ...options,
        drainLimit: 0,
        url: store.url.replace(`${store.server.port}`, proxy.port),
      });
      await old.transfer(steady.id);
      await steady.whenLeader();
      for (let round = 0; round < 2; round++) {
        await renewed(steady);
        proxy.restore();
      }
      await renewed(steady);
      assert.deepEqual(namesOf(steady, 'elected', 'defeated'), ['elected']);
      await steady.stop();
      await old.whenLeader();
    });

    itOn(
      kind,
      'is replaced at once when it is killed on this host, but not when frozen',
      async (t, _, options) => {
        const child = run(
          t,
          `const election = new (require('interrex').Election)(settings);
        election.on('elected', () => console.log('leads')).start();`,
          options,
        );
        await child.line('leads');
        const standby = await started(t, options);
        await until(() => standby.leader, 'it knows the leader');
        await sleep(12 * STEADY.heartbeat);
        child.kill('SIGSTOP');
        await sleep(500);
        assert.equal(standby.isLeader(), false);
        child.kill('SIGKILL');
        await until(
          () => standby.isLeader(),
          () => standby.history().join('\n'),
        );
        assert.equal(standby.successions().at(-1).reason, 'presence-lost');
      },
    );
  }

  itOn(
    'redis',
    'that is cut off fails its publish and ends before the next begins',
    async (t, store, given) => {
      const options = { ...given, timeout: 2500 };
      const proxy = await startProxy(t, store.server.port);
      const leader = await leading(t, { ...options, url: `redis://127.0.0.1:${proxy.port}` });
      const standby = await started(t, options);
      const leadership = await leader.whenLeader();
      // An earlier cut could catch a renewal, behind which the value would never be sent.
      const cut = Promise.withResolvers();
      proxy.watch((request) => request.includes('the last value') && cut.resolve(proxy.silence()));
      const failed = assert.rejects(leader.publish('the last value'), {
        code: 'UNREACHABLE',
        message: /may have been written/,
      });
      await cut.promise;
      await store.restart(() => {});
      assert.ok((await standby.whenLeader()).term > leadership.term);
      assert.equal(leadership.check(), false);
      await failed;
    },
  );

  itOn('redis', "is outwaited together with its job's lock", async (t, store, given) => {
    const options = { ...given, timeout: 5000, links: 'off' };
    const child = run(
      t,
      `const election = new (require('interrex').Election)(settings);
      const work = () => new Promise(() => console.log('runs'));
      election.start().then(() => election.runOnce('job', 1, work, { overlap: 'wait' }));`,
      options,
    );
    await child.line('runs');
    const standby = await started(t, options);
    child.kill('SIGKILL');
    let renewals;
    const work = () => (renewals = standby.metrics().renewals);
    await standby.runOnce('job', 2, work, { overlap: 'wait' });
    assert.ok(renewals < 45, `${renewals} renewals, where a second lease has 50`);
  });

  itOn('redis', 'steps down if the store has lost its record', async (t, store, options) => {
    const leader = await leading(t, options);
    const { signal } = await leader.whenLeader();
    await Promise.all([once(signal, 'abort'), store.server.command('FLUSHALL')]);
    assert.equal(signal.reason.reason, 'record-lost');
  });

  it('names a timeout that was given in seconds', () => {
    const options = { name: 'a', url: 'redis://127.0.0.1:1', profile: 'steady', timeout: 30 };
    assert.throws(() => new Election(options), { code: 'CONFIG', option: 'timeout' });
  });

  it('cannot have a fast takeover', () => {
    const options = { name: 'a', url: 'redis://127.0.0.1:1', profile: 'steady', takeover: 'fast' };
    assert.throws(() => new Election(options), { code: 'CONFIG', option: 'takeover' });
  });
});

describe('steady calls', () => {
  /** A leader behind a proxy, which runs a standby's call until `finish`. */
  async function duringCall(t, store, options) {
    let endProxy;
    const proxy = await startProxy({ after: (end) => (endProxy = end) }, store.server.port);
    const url = store.url.replace(`:${store.server.port}`, `:${proxy.port}`);
    const leader = await leading(t, { ...options, url }).finally(() => t.after(endProxy));
    const standby = await started(t, options);
    let finish;
    leader.handle('long', () => new Promise((resolve) => (finish = resolve)));
    const answer = standby.ask('long').catch((error) => error);
    await until(() => finish, 'the call runs');
    return { proxy, leader, standby, answer, finish };
  }

  for (const kind of ['redis', 'postgres']) {
    itOn(kind, 'reach a leader that has reconnected, without a poll', async (t, store, given) => {
      const options = {
        ...given,
        heartbeat: 60_000,
        timeout: 300_000,
        stallLimit: 0,
        drainLimit: 0,
      };
      const { proxy, leader, standby, answer, finish } = await duringCall(t, store, options);
      leader.handle('short', () => 2);
      proxy.silence();
      finish(1);
      await sleep(100);
      proxy.restore();
      assert.deepEqual(await Promise.all([answer, standby.ask('short')]), [1, 2]);
    });

    itOn(kind, 'are answered if an outage interrupts the drain', async (t, store, given) => {
      const options = { ...given, heartbeat: 1500, drainLimit: 60_000 };
      const { leader, answer, finish } = await duringCall(t, store, options);
      const { draining, signal } = await leader.whenLeader();
      const stopped = leader.stop();
      await until(() => draining.aborted, 'it drains');
      await store.restart(async () => {
        await until(() => !leader.connected, 'it has noticed');
        finish(1);
      });
      await stopped;
      assert.deepEqual([await answer, signal.reason.reason], [1, 'stopped']);
    });

    for (const who of ['leader', 'standby']) {
      itOn(kind, `are answered if the ${who} stops in an outage`, async (t, store, given) => {
        const options = { ...given, heartbeat: 1500, drainLimit: 60_000 };
        const call = await duringCall(t, store, options);
        await store.restart(async () => {
          await until(() => !call.leader.connected && !call.standby.connected, 'both have noticed');
          call.finish(1);
          void call[who].stop();
        });
        assert.equal(await call.answer, 1);
      });
    }
  }
});

describe('a steady group', () => {
  itOn(
    'redis',
    'evicts a member that is killed on this host during an outage',
    async (t, store, given) => {
      const options = { ...given, partitions: 2 };
      const child = run(
        t,
        `new (require('interrex').Partitions)(settings).start().then(() => console.log('started'));`,
        options,
      );
      await child.line('started');
      const group = new Partitions(options).on('error', () => {}).on('warning', () => {});
      t.after(() => group.stop());
      await group.start();
      const rows = async () =>
        (await store.server.command('HKEYS', `interrex:{${options.name}}:members`)).match(/\w{32}/g)
          .length;
      await sleep(500);
      assert.equal(await rows(), 2);
      store.server.process.kill('SIGSTOP'); // so the first eviction is lost
      child.kill('SIGKILL');
      await sleep(300);
      await store.restart(() => {});
      await until(async () => (await rows()) === 1, 'its row is removed');
    },
  );

  itOn(
    'redis',
    'moves no partition in an outage, and takes those of a member that is killed on this host',
    async (t, store, given) => {
      const options = { ...given, timeout: 25_000, partitions: 4 };
      const group = new Partitions(options)
        .on('error', () => {})
        .on('warning', () => {})
        .on('assigned', () => {});
      t.after(() => group.stop());
      await group.start();
      const child = run(
        t,
        `const group = new (require('interrex').Partitions)(settings);
      for (const event of ['assigned', 'revoked']) group.on(event, () => console.log(event, group.owned().length));
      group.start();`,
        options,
      );
      await child.line('assigned 2');
      await until(() => group.owned().length === 2 && child.lines.length >= 2, 'each has two');
      const terms = () => group.owned().map((partition) => group.election(partition).term);
      const before = [terms(), [...child.lines]];
      await store.reset();
      await store.restart(() => sleep(300));
      await renewed(group.election(group.owned()[0]), 20);
      assert.deepEqual([terms(), child.lines], before);
      child.kill('SIGKILL');
      await until(() => group.owned().length === 4, 'it has all');
    },
  );
});
