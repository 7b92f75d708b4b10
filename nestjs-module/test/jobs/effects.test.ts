/** Runs tests/effects/jobs.json through `@LeaderCron`, `@LeaderInterval` and `LeaderScheduler`. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import type { ModuleMetadata } from '@nestjs/common';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { getElectionToken, LeaderElectionModule, LeaderInterval } from '@interrex/nestjs';
import { LeaderCron, LeaderScheduler } from '@interrex/nestjs/schedule';
import type { Election, JobRun } from 'interrex';
import { boot, closeAll, RecordingLogger, startRedis } from '../support.js';

const { assertEveryOptionHasRow, rowsOf, runRow } = createRequire(__filename)(
  '../../../tests/node/support/job-effects.js',
);

interface Job {
  name: string;
  options: { name?: true; election?: true; retry: boolean };
  period: number;
  expression: string;
  fn(run: JobRun): Promise<void>;
}
type Settings = { name: string; url: string };
type Decorate = (
  job: Job,
  options: { name: string; retry: boolean },
) => ReturnType<typeof LeaderInterval>;

const logger = new RecordingLogger();

/** If the jobs name their election, it is not the application's default one. */
async function application(settings: Settings, jobs: Job[], metadata: ModuleMetadata) {
  const { name } = settings;
  const isNamed = jobs.some(({ options }) => options.election);
  const elections = [
    LeaderElectionModule.forRoot({ ...settings, name: isNamed ? `${name}-default` : name }),
    ...(isNamed ? [LeaderElectionModule.forFeature({ name })] : []),
  ];
  const imports = [...elections, ...(metadata.imports ?? [])];
  const app = await boot({ ...metadata, imports }, logger);
  const election = app.get<Election>(getElectionToken(isNamed ? name : undefined));
  let closed: Promise<void> | undefined;
  return { app, election, stop: () => (closed ??= app.close()) };
}

const optionsOf = ({ options }: Job, { name }: Settings) => ({
  ...options,
  election: options.election && name,
});

/** The expression of a row without a zone is in this host's. */
function zoned<Options extends object>(options: Options): Options {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  return 'utcOffset' in options ? options : { timeZone, ...options };
}

function providerOf(job: Job, settings: Settings, decorate: Decorate) {
  class Reports {
    async work(run: JobRun) {
      await job.fn(run);
    }
  }
  const descriptor = Object.getOwnPropertyDescriptor(Reports.prototype, 'work')!;
  decorate(job, { ...optionsOf(job, settings), name: job.name })(
    Reports.prototype,
    'work',
    descriptor,
  );
  Object.defineProperty(Reports.prototype, 'work', descriptor);
  return Reports;
}

const decorator = (name: string, decorate: Decorate, imports: () => ModuleMetadata['imports']) => ({
  name,
  async open(settings: Settings, jobs: Job[]) {
    const providers = jobs.map((job) => providerOf(job, settings, decorate));
    const instance = await application(settings, jobs, { imports: imports(), providers });
    const timer = () => instance.app.get(SchedulerRegistry).getCronJob(jobs[0]!.name);
    return { ...instance, timer };
  },
});

const scheduler = {
  name: 'LeaderScheduler',
  canAdd: true,
  async open(settings: Settings, jobs: Job[]) {
    const instance = await application(settings, jobs, { providers: [LeaderScheduler] });
    const jobTable = instance.app.get(LeaderScheduler);
    const add = (job: Job) =>
      jobTable.add(job.name, job.expression, job.fn, zoned(optionsOf(job, settings)));
    const remove = (job: Job) => {
      assert.ok(jobTable.names(optionsOf(job, settings)).includes(job.name));
      jobTable.remove(job.name, optionsOf(job, settings));
    };
    jobs.forEach(add);
    return { ...instance, add, remove };
  },
};

const ENTRIES = [
  decorator(
    'LeaderCron',
    (job, options) => LeaderCron(job.expression, zoned(options)),
    () => [ScheduleModule.forRoot()],
  ),
  decorator(
    'LeaderInterval',
    (job, options) => LeaderInterval(job.period, options),
    () => [],
  ),
  scheduler,
];

const IN_MEMORY = { name: 'outside-the-table', url: 'memory:' };
const yearly = (options: object): Job => ({
  name: 'yearly',
  period: 365 * 86_400_000,
  expression: '0 0 1 1 *',
  fn: async () => {},
  options: { retry: false, ...options },
});

describe('the effects of job options', () => {
  const results = new Map<string, Promise<void>>();
  let server: Awaited<ReturnType<typeof startRedis>>;

  // Mocha runs one test at a time, and the rows mostly wait. So all begin here.
  before(async () => {
    server = await startRedis();
    // The first application loads code, which on a busy machine would make its row late.
    await (await ENTRIES[0]!.open(IN_MEMORY, [yearly({})])).stop();
    for (const entry of ENTRIES) {
      for (const [name, row] of rowsOf(entry))
        results.set(`${entry.name}: ${name}`, runRow(entry, row, server, logger.lines));
    }
    void Promise.allSettled(results.values()); // a failure waits for its test
  });
  after(async () => {
    await Promise.allSettled(results.values());
    await closeAll();
    await server.stop();
  });

  for (const entry of ENTRIES) {
    for (const [name] of rowsOf(entry))
      it(`${entry.name}: ${name}`, () => results.get(`${entry.name}: ${name}`));

    it(`${entry.name}: every option has a row`, async () => {
      const refusal = await entry.open(IN_MEMORY, [yearly({ unknown: 1 })]).then(
        () => 'it was accepted',
        (error: Error) => error.message,
      );
      assertEveryOptionHasRow(entry, refusal);
    });
  }
});
