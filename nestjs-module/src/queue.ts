/**
 * `LeaderQueueModule`: queues of `@nestjs/bullmq` to which the owners of partitions add. `BullModule` makes them, with all
 * that its `forRoot` says, and what is injected under their usual names stays unfenced.
 */
import { BullModule, getQueueToken } from '@nestjs/bullmq';
import type { RegisterQueueAsyncOptions, RegisterQueueOptions } from '@nestjs/bullmq';
import { type DynamicModule, Module } from '@nestjs/common';
import type { Queue } from 'bullmq';
import { type FencedQueueOptions, InterrexError, type Partitions } from 'interrex';
import { getPartitionsToken } from './common/constants.js';
import type { Partition } from './partitions/group.js';
import { getPartitionQueuesToken, PartitionQueues } from './partitions/partition-queues.js';

export {
  getPartitionQueuesToken,
  InjectPartitionQueues,
  type PartitionQueues,
} from './partitions/partition-queues.js';

/** What stands beside the options of `BullModule` for a queue that partitions add to. */
export interface PartitionQueuesOptions extends FencedQueueOptions {
  /** The name of a group that `forPartitions` sets up. */
  group: string;
}

@Module({})
export class LeaderQueueModule {
  /** As `BullModule.registerQueue`; `@InjectPartitionQueues(name)` injects a fenced queue for each partition of `group`. */
  static registerPartitionQueues(
    queue: RegisterQueueOptions & PartitionQueuesOptions,
  ): DynamicModule {
    return partitioned(BullModule.registerQueue(bare(queue)), queue);
  }

  /** As `registerPartitionQueues`; `group`, `slot` and `chunk` stand beside the factory. */
  static registerPartitionQueuesAsync(
    queue: RegisterQueueAsyncOptions & PartitionQueuesOptions,
  ): DynamicModule {
    return partitioned(BullModule.registerQueueAsync(bare(queue)), queue);
  }
}

function partitioned(
  made: DynamicModule,
  { name = 'default', group, slot, chunk }: { name?: string } & PartitionQueuesOptions,
): DynamicModule {
  const token = getPartitionQueuesToken(name);
  const useFactory = (queue: Queue, partitions?: Partitions<Partition>) => {
    if (partitions !== undefined) return new PartitionQueues(queue, partitions, { slot, chunk });
    queue.close().catch(() => {}); // nobody else would, and it keeps a process alive
    throw new InterrexError(
      `LeaderQueueModule: the queue "${name}" is to be fenced by the group "${group}", which no forPartitions sets up`,
      'CONFIG',
    );
  };
  const inject = [getQueueToken(name), { token: getPartitionsToken(group), optional: true }];
  return {
    module: LeaderQueueModule,
    imports: [made],
    providers: [{ provide: token, useFactory, inject }],
    exports: [token],
  };
}

/** The options of `BullModule` alone. */
function bare<Options extends PartitionQueuesOptions>({
  group: _,
  slot: __,
  chunk: ___,
  ...options
}: Options) {
  return options;
}
