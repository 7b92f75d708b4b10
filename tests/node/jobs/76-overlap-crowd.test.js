'use strict';
// Many locks at once, which share one connection to PostgreSQL with their election.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { freshName, leading, namesOf, started, until } = require('../support/elections.js');
const { onMedium } = require('../support/media.js');
const { startProxy } = require('../support/proxy.js');

const JOBS = 1000;
const TIMING = { heartbeat: 600, timeout: 3000 };

onMedium(
  'postgres',
  (
    /** @type {{ url: string, server: { port: number, say(sql: string): Promise<string> } }} */ place,
  ) => {
    it('a leader 20 ms away stays, and runs a thousand new jobs', async (t) => {
      const afterMembers = {
        after: (/** @type {() => void} */ close) => t.signal.addEventListener('abort', close),
      };
      const { port } = await startProxy(afterMembers, place.server.port, 10);
      const url = place.url.replace(`:${place.server.port}`, `:${port}`);
      const name = freshName();
      const leader = await leading(t, { ...TIMING, name, url });
      const standby = await started(t, { ...TIMING, name, url: place.url });

      const runs = [0, 0];
      await Promise.all(
        [leader, standby].flatMap((member, who) =>
          Array.from({ length: JOBS }, (_, job) =>
            member.runOnce(`digest:${job}`, 1, () => runs[who]++, { overlap: 'skip' }),
          ),
        ),
      );
      assert.deepEqual(runs, [JOBS, 0]);
      assert.deepEqual(namesOf(leader, 'defeated'), []);
    });

    it('a short lease is renewed in time after a long one of the same key', async (t) => {
      const election = await started(t, { name: freshName(), url: place.url, timeout: undefined });
      const crowd = await Promise.all(Array.from({ length: 70 }, (_, n) => election.lock(`${n}`)));
      const long = await election.lock('key');
      const short = election.withLock('key', (lock) => sleep(2200).then(() => lock.check()), {
        lease: 990,
        wait: Infinity,
      });
      await Promise.all([long, ...crowd].map((lock) => lock?.release()));
      assert.deepEqual(await short, { value: true });
    });

    it('the last of many locks renews less often than the first', async (t) => {
      const options = { name: freshName(), url: place.url, namespace: 'paced', timeout: undefined };
      const election = await started(t, { ...options, candidate: false });
      /** @type {(count: number) => Promise<unknown>} */
      const hold = (count) =>
        election
          .withLock(`key ${count}`, () => (count > 1 ? hold(count - 1) : watch()))
          .then((it) => it?.value);
      const beats = async () => {
        const rows = await place.server.say(
          "SELECT beat FROM paced_ledger WHERE session <> '' ORDER BY term",
        );
        return rows.split('\n').map(Number);
      };
      async function watch() {
        const seen = (await beats()).map((beat) => new Set([beat]));
        await until(async () => {
          (await beats()).forEach((beat, index) => seen[index].add(beat));
          return seen[0].size > 20;
        }, 'twenty heartbeats');
        const renewals = seen.map(({ size }) => size - 1);
        assert.ok(renewals[69] < renewals[0] / 2, `${renewals}`);
        return 'watched';
      }
      assert.equal(await hold(70), 'watched');
    });
  },
);
