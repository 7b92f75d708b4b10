/** One BullMQ queue as the partitions of a group add to it: each through its own fenced view. */
import { Inject } from '@nestjs/common';
import type { Queue } from 'bullmq';
import type { FencedQueueOptions, Partitions } from 'interrex';
import type { Partition } from './group.js';

/** What {@link InjectPartitionQueues} injects. */
export class PartitionQueues<Data = unknown> {
  constructor(
    private readonly queue: Queue,
    private readonly group: Partitions<Partition>,
    private readonly options: FencedQueueOptions,
  ) {}

  /** A view of the queue through which only this partition's owner can add. Closing it closes the queue. */
  async of(partition: Partition): Promise<Queue<Data>> {
    return this.group.election(partition).fence(this.queue as Queue<Data>, this.options);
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
