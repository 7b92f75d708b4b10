/** Applications for the tests: each is booted on `memory:` or on what a test names, and closed after it. */
import { createRequire } from 'node:module';
import { type ModuleMetadata } from '@nestjs/common';
import { Test, type TestingModule } from '@nestjs/testing';
import {
  LeaderElectionModule,
  LeaderElectionService,
  type LeaderElectionOptions,
} from '@interrex/nestjs';
import type { Election } from 'interrex';

let counter = 0;

/** A name no other test uses: elections on `memory:` share one store in this process. */
export function uniqueName(): string {
  return `election-${process.pid}-${++counter}`;
}

export class RecordingLogger {
  /** Warnings and errors. */
  readonly lines: string[] = [];
  readonly quiet: string[] = [];
  log(message: unknown) {
    this.quiet.push(`log ${String(message)}`);
  }
  debug(message: unknown) {
    this.quiet.push(`debug ${String(message)}`);
  }
  verbose() {}
  warn(message: unknown) {
    this.lines.push(`warn ${String(message)}`);
  }
  error(message: unknown) {
    this.lines.push(`error ${String(message)}`);
  }
}

const applications: TestingModule[] = [];

export async function boot(
  metadata: ModuleMetadata,
  logger = new RecordingLogger(),
): Promise<TestingModule> {
  const application = await Test.createTestingModule(metadata).setLogger(logger).compile();
  applications.push(application);
  await application.init();
  return application;
}

/** An application whose election is on `memory:`. */
export function bootWith(
  options: Partial<LeaderElectionOptions<string>> & { name: string },
  metadata: ModuleMetadata = {},
  logger?: RecordingLogger,
): Promise<TestingModule> {
  const forRoot = LeaderElectionModule.forRoot({
    url: 'memory:',
    ...options,
  } as LeaderElectionOptions<string>);
  return boot({ ...metadata, imports: [forRoot, ...(metadata.imports ?? [])] }, logger);
}

/**
 * Waits until each knows the leader, and sees all of them as candidates. A leader that knows no other candidate leads again
 * after a resignation. Looking at the members is a use of the leadership, so none of them is idle afterwards.
 */
export function acquainted(...all: Pick<Election, 'members' | 'leader'>[]): Promise<void> {
  const seen = () => all.map((it) => it.members().filter(({ candidate }) => candidate).length);
  return until(
    () => `each knows the leader and all candidates; they see ${seen().join(', ')}`,
    () => seen().every((count) => count === all.length) && all.every((it) => it.leader),
  );
}

/** Two applications of one election that are acquainted. The first leads. */
export async function bootPair(
  first: Parameters<typeof bootWith>,
  second = first,
): Promise<[TestingModule, TestingModule]> {
  const leader = await bootWith(...first);
  await leader.get(LeaderElectionService).whenLeader();
  const standby = await bootWith(...second);
  await acquainted(leader.get(LeaderElectionService), standby.get(LeaderElectionService));
  return [leader, standby];
}

/** The message with which the startup fails. */
export function refusalOf(metadata: ModuleMetadata): Promise<string> {
  return bootWith({ name: uniqueName() }, metadata).then(
    () => 'it has started',
    (error: Error) => error.message,
  );
}

export async function closeAll(): Promise<void> {
  await Promise.all(applications.splice(0).map((application) => application.close()));
}

/**
 * Resolves when `check` says yes. The limit is for a machine under load; a test never measures it. A function says what
 * was in vain when it was.
 */
export async function until(what: string | (() => string), check: () => boolean): Promise<void> {
  const end = Date.now() + 60_000;
  while (!check()) {
    if (Date.now() > end) throw new Error(`in vain: ${typeof what === 'string' ? what : what()}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

export const tick = () => new Promise((resolve) => setTimeout(resolve, 20));

export interface PostgresServer {
  readonly url: string;
  readonly port: number;
  say(sql: string): Promise<string>;
  /** SIGKILL; restart() brings it back on the same port, with its data. */
  kill(): Promise<void>;
  restart(): Promise<void>;
  stop(): Promise<void>;
}

/** A private server, by what the tests of the addon have. */
export function startPostgres(
  options: { secure?: boolean; stock?: boolean } = {},
): Promise<PostgresServer> {
  const load = createRequire(__filename);
  const support = load('../../tests/node/support/postgres.js') as {
    startPostgres(options: { secure?: boolean; stock?: boolean }): Promise<PostgresServer>;
  };
  return support.startPostgres(options);
}

export function startRedis(): Promise<{ url: string; port: number; stop(): Promise<void> }> {
  return createRequire(__filename)('../../tests/node/support/redis.js').startRedis();
}

/** A TCP proxy that delays each direction. */
export function startProxy(
  test: { after(cleanup: () => Promise<unknown>): void },
  port: number,
  delayMs: number,
): Promise<{ port: number }> {
  const load = createRequire(__filename);
  return load('../../tests/node/support/proxy.js').startProxy(test, port, delayMs);
}

/** Another package's decorator, which replaces the method and copies none of its metadata. */
export function wrapping(
  around: (call: () => unknown, instance: unknown) => unknown,
): MethodDecorator {
  return (_target, _key, descriptor: PropertyDescriptor) => {
    const method = descriptor.value as (...args: unknown[]) => unknown;
    descriptor.value = function (...args: unknown[]) {
      return around(() => method.apply(this, args), this);
    };
  };
}
