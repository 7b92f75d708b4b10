/**
 * Records the leader work of one election or partition that has failed, for the log and the health check.
 * It only reports: restarting and resigning are up to the supervisor of `interrex`.
 */
import type { Logger } from '@nestjs/common';
import type { Leadership } from 'interrex';
import { loggedError, outcomeOf, type Problem } from 'interrex/internal';

/** A method that has failed during the current leadership and has not recovered. */
export interface WorkFailure {
  /** The decorator, the class and the method. */
  readonly handler: string;
  /** Consecutive failures in this leadership. */
  readonly count: number;
}

export class Failures {
  /** Keyed by object, because classes in different modules may have the same name. */
  private readonly failing = new Map<object, WorkFailure>();

  constructor(private readonly logger: Logger) {}

  get current(): WorkFailure[] {
    return [...this.failing.values()];
  }

  /** Logs and records what a supervisor reports. */
  report(source: object, where: string, problem: Problem): void {
    this.record(source, where, problem.leadership);
    this.logger.error(loggedError(`${where} failed${outcomeOf(problem)}`, problem.error));
  }

  record(source: object, where: string, leadership: Leadership): void {
    if (!leadership.check()) return; // a late failure says nothing about the next leadership
    this.failing.set(source, {
      handler: where,
      count: (this.failing.get(source)?.count ?? 0) + 1,
    });
  }

  clear(source: object): void {
    this.failing.delete(source);
  }

  clearAll(): void {
    this.failing.clear();
  }
}
