/**
 * One application with `@Cron` beside three with `@LeaderCron`, all on default settings, through rolling deploys and a restart
 * of the store.
 */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cron, ScheduleModule } from '@nestjs/schedule';
import { LeaderElectionService } from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { current } from 'interrex';
import { boot, bootWith, closeAll, until, uniqueName } from '../support.js';

/** By job: its period in seconds, or that it is disabled. */
type Release = Record<string, number | 'disabled'>;
type Run = { job: string; second: number };
interface Store {
  url: string;
  kill(): Promise<void>;
  run?(): Promise<unknown>;
  restart?(): Promise<unknown>;
  stop(): Promise<void>;
}

const FIRST: Release = { kept: 2, removed: 2, disabled: 2, moved: 2 };
const DEPLOYS: Record<string, Release> = {
  add: { ...FIRST, added: 2 },
  remove: { kept: 2, disabled: 2, moved: 2, added: 2 },
  disable: { kept: 2, disabled: 'disabled', moved: 2, added: 2 },
  reschedule: { kept: 2, disabled: 'disabled', moved: 3, added: 2 },
};
/** Long enough for a standby to take over for a job. */
const MIXED_MS = 6000;

const support = (name: string) =>
  createRequire(__filename)(`../../../tests/node/support/${name}.js`);
const STORES: Record<string, () => Promise<Store>> = {
  Redis: () => support('redis').startRedis({ persists: 'always' }),
  PostgreSQL: () => support('postgres').startPostgres({}),
  etcd: () => support('etcd').startEtcd(),
};

const SHARE: Record<string, string> = { Redis: 'oldest', PostgreSQL: 'newest' };

const now = () => Date.now() / 1000;

/** After `start`, up to and including `end`. */
function dueSeconds(period: Release[string] | undefined, start: number, end: number) {
  if (typeof period !== 'number') return [];
  const first = Math.floor(start / period) + 1;
  return Array.from(
    { length: Math.floor(end / period) + 1 - first },
    (_, n) => (first + n) * period,
  );
}

const OurCron = ((time, options) =>
  LeaderCron(time, {
    name: options!.name!,
    disabled: options!.disabled!,
    retry: false,
  })) as typeof Cron;

function metadataOf(release: Release, decorator: typeof Cron, runs: Run[]) {
  const providers = Object.entries(release).map(([job, setting]) => {
    const period = setting === 'disabled' ? 2 : setting;
    class Job {
      @decorator(`*/${period} * * * * *`, { name: job, disabled: setting === 'disabled' })
      async run() {
        const tick = current()?.tick;
        runs.push({
          job,
          second: tick ? tick / 1000 : Math.floor((now() + 0.1) / period) * period,
        });
      }
    }
    return Job;
  });
  return { imports: [ScheduleModule.forRoot()], providers };
}

async function compare(store: Store, successor: 'oldest' | 'newest', title: string) {
  const name = uniqueName();
  const [plain, ours]: [Run[], Run[]] = [[], []];
  const startOurs = async (release: Release) => {
    const options = { name, url: store.url, links: 'off', successor } as const;
    const app = await bootWith(options, metadataOf(release, OurCron, ours));
    await app.get(LeaderElectionService).whenCaughtUp();
    return app;
  };
  /** A job that the step changes may follow either release until the step has ended. */
  const check = async (
    what: string,
    before: Release,
    after: Release,
    step: () => Promise<void>,
  ) => {
    const from = now();
    await step();
    const ended = now();
    const to = ended + 6;
    await until(`${title}: jobs run after ${what}`, () =>
      ours.some(({ second }) => second > to + 2),
    );
    for (const job of Object.keys(DEPLOYS.add!)) {
      const message = `${title}, ${what}: the job '${job}'`;
      const secondsOf = (runs: Run[], start: number) =>
        runs
          .filter((it) => it.job === job && it.second > start && it.second <= to)
          .map((it) => it.second)
          .sort();
      const start = before[job] === after[job] ? from : ended;
      const [actual, expected] = [secondsOf(ours, start), dueSeconds(after[job], start, to)];
      assert.deepEqual(actual, expected, `${message} ran at ${actual}, not ${expected}`);
      // `@Cron` alone is no measure: it loses ticks while a busy machine stalls the process.
      const plainSeconds = secondsOf(plain, start);
      const lacking = plainSeconds.filter((second) => !actual.includes(second));
      assert.deepEqual(lacking, [], `${message} lacks ticks of @Cron`);
      assert.equal(actual.length > 0, plainSeconds.length > 0, `${message} ran on one side only`);
      const all = secondsOf(ours, from);
      const isDue = (second: number) =>
        [before, after].some((it) => second % Number(it[job]) === 0);
      assert.deepEqual(all, [...new Set(all)].filter(isDue), message);
    }
  };

  let release = FIRST;
  let single = await boot(metadataOf(release, Cron, plain));
  const three = [await startOurs(release), await startOurs(release), await startOurs(release)];
  await until(`${title}: every job has run`, () => new Set(ours.map(({ job }) => job)).size === 4);
  for (const [what, next] of Object.entries(DEPLOYS)) {
    await check(what, release, next, async () => {
      const old = single;
      single = await boot(metadataOf(next, Cron, plain));
      await old.close();
      for (const app of three.splice(0)) {
        three.push(await startOurs(next));
        await sleep(MIXED_MS);
        await app.close();
      }
    });
    release = next;
  }
  await check('a restart of the store', release, release, async () => {
    await store.kill();
    await sleep(3000);
    await (store.restart?.() ?? store.run!());
  });
}

describe('@LeaderCron on three instances', () => {
  const stores: Store[] = [];
  afterEach(closeAll);
  after(() => Promise.all(stores.map((store) => store.stop())));

  it('runs the ticks that @Cron runs on one', async () => {
    const trials: (() => Promise<void>)[] = [];
    for (const [kind, start] of Object.entries(STORES)) {
      for (const successor of ['oldest', 'newest'] as const) {
        if (!support('share').IN_FULL && SHARE[kind] !== successor) continue;
        const store = await start();
        stores.push(store);
        trials.push(() => compare(store, successor, `${kind}, ${successor}`));
      }
    }
    const results = await Promise.allSettled(trials.map((trial) => trial()));
    assert.deepEqual(
      results.flatMap((it) => (it.status === 'rejected' ? [String(it.reason)] : [])),
      [],
    );
  }).timeout(600_000);
});
