/**
 * One group of partitions in an application: has its `@WhileOwner` methods supervised in each owned
 * partition, and keeps their failures.
 */
import type { Logger } from '@nestjs/common';
import type { Leadership, Partitions } from 'interrex';
import { ofGroup } from 'interrex/internal';
import { Failures, type WorkFailure } from '../supervision/failures.js';
import { policyOf, type Supervision } from '../supervision/supervision.js';

export type Partition = number | string;

export interface OwnerMethod {
  /** For the log: the decorator, the class and the method. */
  readonly where: string;
  readonly call: (partition: Partition, leadership: Leadership) => unknown;
  readonly options: Supervision;
}

export class Group {
  private readonly failing = new Map<Partition, Failures>();

  constructor(
    readonly partitions: Partitions<Partition>,
    private readonly logger: Logger,
  ) {
    partitions.on('revoked', ({ partition }) => this.failing.delete(partition));
  }

  get failures(): WorkFailure[] {
    return [...this.failing.values()].flatMap(({ current }) => current);
  }

  /** A method that comes late, with a lazily loaded module, starts at once in the owned partitions. */
  supervise(method: OwnerMethod): void {
    const name = (partition: Partition) => `${method.where} (partition ${partition})`;
    ofGroup(this.partitions).supervise(policyOf(method.options), {
      name,
      call: method.call,
      report: (partition, problem) => {
        const failures = this.failing.get(partition) ?? new Failures(this.logger);
        this.failing.set(partition, failures);
        failures.report(method, name(partition), problem);
      },
      recovered: (partition) => this.failing.get(partition)?.clear(method),
      warn: (_, warning) => this.logger.warn(warning.message),
    });
  }
}
