/**
 * One group of partitions in an application: keeps its `@WhileOwner` methods running in each owned
 * partition. The `Supervisor` of `@WhileLeader` does that, one per method and partition.
 */
import type { Logger } from '@nestjs/common';
import type { Leadership, Partitions } from 'interrex';
import { enter } from './current.js';
import { Failures, type WorkFailure } from './failures.js';
import type { Supervision } from './supervision.js';
import { Supervisor } from './supervisor.js';

export type Partition = number | string;

export interface OwnerMethod {
  /** For the log: the decorator, the class and the method. */
  readonly where: string;
  readonly call: (partition: Partition, leadership: Leadership) => unknown;
  readonly options: Supervision;
}

/** It outlasts an assignment, so that a run never overlaps the previous one. */
interface Work {
  readonly failures: Failures;
  readonly supervisors: Map<OwnerMethod, Supervisor>;
}

export class Group {
  private readonly methods: OwnerMethod[] = [];
  private readonly leaderships = new Map<Partition, Leadership>();
  private readonly work = new Map<Partition, Work>();

  constructor(
    readonly partitions: Partitions<Partition>,
    private readonly logger: Logger,
  ) {
    partitions.on('assigned', ({ partition, leadership }) => {
      this.leaderships.set(partition, leadership);
      for (const method of this.methods) this.run(method, partition, leadership);
    });
    partitions.on('revoked', ({ partition }) => this.leaderships.delete(partition));
  }

  get failures(): WorkFailure[] {
    return [...this.work.values()].flatMap(({ failures }) => failures.current);
  }

  /** A method that comes late, with a lazily loaded module, starts at once in the owned partitions. */
  supervise(method: OwnerMethod): void {
    this.methods.push(method);
    for (const [partition, leadership] of this.leaderships) this.run(method, partition, leadership);
  }

  private run(method: OwnerMethod, partition: Partition, leadership: Leadership): void {
    const election = this.partitions.election(partition);
    const work = this.work.get(partition) ?? {
      failures: new Failures(election),
      supervisors: new Map<OwnerMethod, Supervisor>(),
    };
    const supervisor =
      work.supervisors.get(method) ??
      new Supervisor(
        `${method.where} (partition ${partition})`,
        (now) => enter(now, { partition }, () => method.call(partition, now)),
        method.options,
        election,
        work.failures,
        this.logger,
        () => true, // only its owner takes part in a partition's election
      );
    this.work.set(partition, work);
    work.supervisors.set(method, supervisor);
    supervisor.supervise(leadership).catch((error: unknown) => this.logger.error(error));
  }
}
