/**
 * One BullMQ queue as the partitions of a group add to it. A `Queue` object is fenced by one election, so
 * each partition gets its own, and all of them share one connection.
 */
import { Inject } from '@nestjs/common';
import type { Queue, QueueOptions } from 'bullmq';
import type { Partitions } from 'interrex';
import { type FencedQueueOptions, fencedQueue } from 'interrex/bullmq';
import type { Partition } from './group.js';

interface Connected {
  readonly connection: { readonly client: Promise<QueueOptions['connection']> };
}

/** What {@link InjectPartitionQueues} injects. */
export class PartitionQueues<Data = unknown> {
  private readonly queues = new Map<Partition, Queue<Data>>();

  constructor(
    private readonly template: Queue,
    private readonly group: Partitions<Partition>,
    private readonly options: FencedQueueOptions,
  ) {}

  /** The queue to which only this partition's owner can add. */
  async of(partition: Partition): Promise<Queue<Data>> {
    const election = this.group.election(partition);
    const { template } = this;
    const { backend } = template as unknown as { backend?: Connected }; // since BullMQ 6
    const connection = await (backend ?? (template as unknown as Connected)).connection.client;
    if (!connection) return election.fence(template as Queue<Data>, this.options); // on PostgreSQL
    const known = this.queues.get(partition);
    if (known !== undefined) return known;
    const Made = template.constructor as new (name: string, options: QueueOptions) => Queue<Data>;
    const queue = new Made(template.name, { ...template.opts, connection });
    queue.on('error', () => {}); // the template reports the errors of the connection, once
    this.queues.set(partition, fencedQueue(queue, election, this.options));
    return queue;
  }

  async onApplicationShutdown(): Promise<void> {
    await Promise.allSettled([...this.queues.values()].map((queue) => queue.close()));
  }
}

/** The injection token of the {@link PartitionQueues} of the queue with this name. */
export function getPartitionQueuesToken(name = 'default'): string {
  return `interrex:partition-queues:${name}`;
}

/** Injects what `LeaderQueueModule.registerPartitionQueues` has set up under this queue's name. */
export function InjectPartitionQueues(name?: string): PropertyDecorator & ParameterDecorator {
  return Inject(getPartitionQueuesToken(name));
}
