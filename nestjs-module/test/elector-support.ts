/** For the tests of the compat module: a PostgreSQL server, electors on it, and electors in processes of their own. */
import { Logger } from '@nestjs/common';
import {
  type LeaderElectorConfig,
  LeaderElectorCore,
  LeaderLease,
} from '@interrex/nestjs/compat/nest-leader-election';
import { schema } from 'interrex';
import { DataSource, type DataSourceOptions } from 'typeorm';
import { type Child, talk } from './processes.js';
import {
  acquainted,
  type PostgresServer,
  RecordingLogger,
  startPostgres,
  until,
} from './support.js';

let lock = 0;
/** A lock that no other test uses. */
export const freshLock = () => ++lock;

const cleanups: (() => Promise<unknown>)[] = [];

/** Run by afterEach: stops electors, then closes what they stand on. */
export async function tidy(): Promise<void> {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}

export function later(cleanup: () => Promise<unknown>): void {
  cleanups.push(cleanup);
}

/** What the electors of a test log from now on. */
export function recorded(): RecordingLogger {
  const logger = new RecordingLogger();
  Logger.overrideLogger(logger);
  return logger;
}

/** The server of an existing installation, whose table is in `public`. */
export async function startInstalled(options: { secure?: boolean } = {}): Promise<PostgresServer> {
  const server = await startPostgres({ ...options, stock: true });
  await server.say(schema({ schema: 'public' }));
  return server;
}

export async function dataSourceOn(
  server: PostgresServer,
  options: Partial<DataSourceOptions> = {},
): Promise<DataSource> {
  const given = { type: 'postgres', url: server.url, entities: [LeaderLease], ...options };
  const dataSource = new DataSource(given as DataSourceOptions);
  await dataSource.initialize();
  later(async () => {
    if (dataSource.isInitialized) await dataSource.destroy();
  });
  return dataSource;
}

export async function elector(
  dataSource: DataSource,
  config: LeaderElectorConfig,
): Promise<LeaderElectorCore> {
  const made = await LeaderElectorCore.create(dataSource, config);
  later(() => made.stop());
  return made;
}

/** Two that are acquainted, of which the first leads. Each stands by until it has looked for the old package. */
export async function electorPair(
  dataSource: DataSource,
  config: LeaderElectorConfig,
): Promise<[LeaderElectorCore, LeaderElectorCore]> {
  const first = await leaderOf(await elector(dataSource, config));
  const second = await elector(dataSource, config);
  await acquainted(first.election!, second.election!);
  return [first, second];
}

/** Resolves when one of them leads, and says which. */
export async function leaderOf(...electors: LeaderElectorCore[]): Promise<LeaderElectorCore> {
  await until('one leads', () => electors.some((one) => one.amILeader()));
  return electors.find((one) => one.amILeader())!;
}

/** Runs test/elector.ts in a process of its own: it says `leads`, `defeated REASON`, and answers what is written to it. */
export function elsewhere(server: PostgresServer, config: LeaderElectorConfig): Child {
  const child = talk('elector.js', server.url, JSON.stringify(config));
  later(child.end);
  return child;
}
