/**
 * An election whose application may still be booting. A service may ask for a leadership in its
 * constructor or in a hook of the boot: the question waits until the boot is over instead of being
 * answered that the election is stopped. The election starts a moment after the boot, and other calls
 * that need the backend wait out that moment. Nothing else differs from an `Election`.
 */
import type { Logger } from '@nestjs/common';
import {
  type AskOptions,
  type Audience,
  current,
  Election,
  type ElectionOptions,
  type Json,
  type JobRecord,
  type JobRun,
  type Leadership,
  type WithLockOptions,
  type RunOnceOptions,
  type WhenLeaderOptions,
} from 'interrex';
import { LateCaller } from './late-caller.js';

const PATIENCE_MS = 10_000;

/** The end of a boot, for those who wait for it. */
export class Beginning {
  private readonly end: Promise<void>;
  private finish!: () => void;
  private impatience: NodeJS.Timeout | undefined;
  /** The bootstrap hooks have all run. */
  isNear = false;
  isOver = false;
  /** The application is shutting down. */
  isAbandoned = false;

  constructor(private readonly logger: Logger) {
    this.end = new Promise((resolve) => (this.finish = resolve));
  }

  over(): void {
    this.isOver = true;
    clearTimeout(this.impatience);
    this.finish();
  }

  /** Rejects with the signal's reason if it aborts first. */
  async wait(signal: AbortSignal | undefined): Promise<void> {
    this.impatience ??= setTimeout(() => this.warn(), PATIENCE_MS).unref();
    if (signal === undefined) return this.end;
    signal.throwIfAborted();
    let abort = () => {};
    const aborted = new Promise<never>((_, reject) => {
      abort = () => reject(signal.reason as Error);
      signal.addEventListener('abort', abort, { once: true });
    });
    try {
      await Promise.race([this.end, aborted]);
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  /** A hook that awaits what begins after it keeps the boot from ending. */
  private warn(): void {
    this.logger.warn(
      `A call has waited ${PATIENCE_MS / 1000} s for leadership, but the application is not up yet: elections start ` +
        'after bootstrap. A bootstrap hook must not await whenLeader(), whenCaughtUp(), lead(), withLock() or a call to the leader; forRoot must not be loaded lazily.',
    );
  }
}

export class ApplicationElection extends Election {
  readonly #beginning: Beginning;
  readonly #lateCaller: LateCaller;
  /** Resolves when the first start has connected or met an error; undefined from then on. */
  #firstAttempt: Promise<void> | undefined;
  #endAttempt = () => {};

  constructor(options: ElectionOptions<Json, string>, beginning: Beginning) {
    super(options);
    this.#beginning = beginning;
    this.#lateCaller = new LateCaller(options);
    this.#firstAttempt = new Promise((resolve) => {
      this.#endAttempt = () => {
        this.#firstAttempt = undefined;
        resolve();
      };
    });
    this.once('error', this.#endAttempt);
  }

  override start(): Promise<void> {
    const started = super.start();
    started.then(this.#endAttempt, this.#endAttempt);
    return started;
  }

  override stop(): Promise<void> {
    this.#endAttempt();
    return super.stop();
  }

  override async whenCaughtUp(options: WhenLeaderOptions = {}): Promise<void> {
    if (!this.#beginning.isOver && this.id === null) await this.#beginning.wait(options?.signal);
    return super.whenCaughtUp(options);
  }

  override send(to: Audience, value: Json): Promise<void> {
    if (!this.#beginning.isNear || !this.#firstAttempt) return super.send(to, value);
    const copy = snapshot(value);
    const sent = this.#firstAttempt.then(() => super.send(to, copy));
    // As for an election, only a programming error may become an unhandled rejection.
    const result: Promise<void> = sent.catch((error: unknown) => {
      if (!(error instanceof TypeError)) result.catch(() => {});
      throw error;
    });
    return result;
  }

  override async ask<Answer>(
    name: string,
    payload?: unknown,
    options: AskOptions = {},
  ): Promise<Answer> {
    if (!this.#beginning.isOver) await this.#beginning.wait(options?.signal);
    const ask = (election: Election) =>
      Election.prototype.ask.call(election, name, payload, options) as Promise<Answer>;
    // Leader work that is still draining here calls its own instance.
    const { token } = this;
    const isNested =
      token !== null && current()?.leadership.token.incarnation === token.incarnation;
    return this.#beginning.isAbandoned && !isNested ? this.#lateCaller.call(ask) : ask(this);
  }

  async #onceBegun<T>(call: () => Promise<T>): Promise<T> {
    if (this.#beginning.isNear && !this.#beginning.isOver) await this.#beginning.wait(undefined);
    return call();
  }

  override jobs(): Promise<JobRecord[]> {
    return this.#onceBegun(() => super.jobs());
  }

  override resetJob(job: string): Promise<void> {
    return this.#onceBegun(() => super.resetJob(job));
  }

  override pauseJob(...given: Parameters<Election['pauseJob']>): Promise<void> {
    return this.#onceBegun(() => super.pauseJob(...given));
  }

  override resumeJob(job: string): Promise<void> {
    return this.#onceBegun(() => super.resumeJob(job));
  }

  override async whenLeader(options: WhenLeaderOptions = {}): Promise<Leadership> {
    if (!this.#beginning.isOver) await this.#beginning.wait(options.signal);
    return super.whenLeader(options);
  }

  override async runOnce<T>(
    job: string,
    tick: number,
    fn: (run: JobRun) => T | PromiseLike<T>,
    options: RunOnceOptions = {},
  ): Promise<{ value: T } | null> {
    if (!this.#beginning.isOver) await this.#beginning.wait(options?.signal);
    return super.runOnce(job, tick, fn, options);
  }

  override async withLock<T>(
    key: string,
    fn: (lock: Leadership) => T | PromiseLike<T>,
    options: WithLockOptions = {},
  ): Promise<{ value: T } | null> {
    if (!this.#beginning.isOver) await this.#beginning.wait(options?.signal);
    return super.withLock(key, fn, options);
  }
}

/** The caller may change a message once `send` has returned. What is no JSON is left for the election to refuse. */
function snapshot(value: Json): Json {
  try {
    return JSON.parse(JSON.stringify(value)) as Json;
  } catch {
    return value;
  }
}
