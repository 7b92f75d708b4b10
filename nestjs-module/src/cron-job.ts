/**
 * Joins one job of `@nestjs/schedule` to the election's job ledger. The ledger decides which instance runs a
 * tick; this file decides which tick a timer, or a new leadership, asks for.
 */
import { type Election, InterrexError, type RunOnceOptions } from 'interrex';
import { type CronJob, scheduleOf, type Ticks, ticksAt } from './cron-times.js';

const SCHEDULER = Symbol.for('interrex.scheduler');
const GRACE_MS = 60_000;

export interface LedgerOptions {
  readonly catchUp?: boolean | undefined;
  readonly retry?: boolean | undefined;
  readonly grace?: number | undefined;
}

export interface Work {
  /** Under which the job is recorded. */
  readonly name: string;
  /** Calls the method, whoever leads. */
  readonly call: () => Promise<unknown>;
}

export class LedgerJob {
  /** The last tick that a timer here asked for. */
  private asked = -1;
  private lastFired: Date | null = null;

  constructor(
    private readonly election: Election,
    private readonly cron: CronJob,
    private readonly work: Work,
    private readonly options: LedgerOptions,
    private readonly loadedMs: number,
  ) {}

  /** The job's timer has fired, or the application has called `fireOnTick()`. */
  async fire(): Promise<void> {
    const fired = this.cron.lastDate();
    const byTimer = fired !== null && fired !== this.lastFired;
    // A timer that is overtaken by the next tick fires twice in a row, with one date. Neither call is the application's.
    queueMicrotask(() => (this.lastFired = fired));
    if (!byTimer && this.options.catchUp !== true) {
      await this.election.tryLead(this.work.call);
      return;
    }
    const nowMs = Date.now();
    const ticks = ticksAt(this.cron.cronTime, nowMs);
    // The timer also fires at times that are none of the expression's: see cron-times.ts.
    const isFromBefore = ticks.tick < this.loadedMs && this.loadedMs <= nowMs;
    if (byTimer && (ticks.tick === this.asked || isFromBefore)) return;
    if (byTimer) this.asked = ticks.tick;
    try {
      await this.ask(ticks, 'run');
    } catch (error) {
      if (!this.canDoWithoutLedger(error)) throw error;
      await this.election.tryLead(this.work.call);
    }
  }

  /** This instance was elected: makes up what fell due while nobody led, or has that reported. */
  async takeOver(): Promise<void> {
    const { cronTime, isActive, running } = this.cron as CronJob & { running?: boolean };
    if (!(isActive ?? running) || typeof cronTime.source !== 'string') return; // `running` before cron 4
    const { catchUp, retry, grace = GRACE_MS } = this.options;
    const ticks = ticksAt(cronTime, Date.now());
    const isRecent = Date.now() - ticks.tick <= grace;
    // A tick that the timer asked for is waiting still, or was left to a leader that keeps no ledger.
    if (ticks.tick === this.asked && isRecent) return;
    const makesUp = catchUp === true || isRecent || (retry === true && (await this.isOpen(ticks)));
    try {
      await this.ask(ticks, makesUp ? 'catch-up' : 'announce');
    } catch (error) {
      if (!this.canDoWithoutLedger(error)) throw error;
    }
  }

  /** Whether the tick has started, and may need another attempt. */
  private async isOpen({ tick }: Ticks): Promise<boolean> {
    const records = await this.election.jobs().catch(() => []); // the next request has the same trouble
    return records.some((record) => record.job === this.work.name && record.tick === tick);
  }

  private canDoWithoutLedger(error: unknown): boolean {
    const { catchUp, retry } = this.options;
    return hasCode(error, 'UNSUPPORTED') && catchUp !== true && retry !== true && !isOwn(error);
  }

  private async ask({ tick, next }: Ticks, mode: string): Promise<void> {
    const { catchUp, retry, grace } = this.options;
    const schedule = scheduleOf(this.cron.cronTime);
    const options = { retry, grace, next, [SCHEDULER]: { mode, schedule, trustLeader: !catchUp } };
    const call = () =>
      this.work.call().catch((error: unknown) => {
        if (error instanceof InterrexError) ownErrors.add(error);
        throw error;
      });
    try {
      await this.election.runOnce(this.work.name, tick, call, options as RunOnceOptions);
    } catch (error) {
      // An instance that shuts down leaves the tick to the others, who report it if it is missed.
      if (!hasCode(error, 'STOPPED') || isOwn(error)) throw error;
    }
  }
}

/** What a job's method has thrown is never taken for the ledger's answer. */
const ownErrors = new WeakSet<object>();

function isOwn(error: unknown): boolean {
  return ownErrors.has(error as object);
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof InterrexError && error.code === code;
}
