/**
 * `LeaderQueueModule`: queues of `@nestjs/bullmq` to which the leader alone adds. `BullModule` makes them, with all that its
 * `forRoot` says; what is injected under their usual names is fenced before anybody has it. Only who adds is decided here:
 * workers and processors are as they were.
 */
import { BullModule, getFlowProducerToken, getQueueToken } from '@nestjs/bullmq';
import type {
  RegisterFlowProducerAsyncOptions,
  RegisterFlowProducerOptions,
  RegisterQueueAsyncOptions,
  RegisterQueueOptions,
} from '@nestjs/bullmq';
import { type DynamicModule, type FactoryProvider, Module } from '@nestjs/common';
import type { Queue } from 'bullmq';
import { type Election, InterrexError, type Partitions } from 'interrex';
import { type FencedQueueOptions, fencedQueue } from 'interrex/bullmq';
import { getElectionToken, getPartitionsToken } from './common/constants.js';
import type { Partition } from './partitions/group.js';
import { getPartitionQueuesToken, PartitionQueues } from './partitions/partition-queues.js';
import { ElectionRegistry } from './election/registry.js';

export {
  getPartitionQueuesToken,
  InjectPartitionQueues,
  type PartitionQueues,
} from './partitions/partition-queues.js';

/** What stands beside the options of `BullModule`. */
export interface LeaderQueueOptions extends FencedQueueOptions {
  /** Whose leader adds: an election that `forRoot` or `forFeature` sets up. Default: that of `forRoot`. */
  election?: string | undefined;
}

/** What stands beside the options of `BullModule` for a queue that partitions add to. */
export interface PartitionQueuesOptions extends FencedQueueOptions {
  /** The name of a group that `forPartitions` sets up. */
  group: string;
}

type Registration = { name?: string } & LeaderQueueOptions;

@Module({})
export class LeaderQueueModule {
  /** As `BullModule.registerQueue`; `@InjectQueue(name)` injects a queue to which the leader alone adds. */
  static registerQueue(...queues: (RegisterQueueOptions & LeaderQueueOptions)[]): DynamicModule {
    return fenced(BullModule.registerQueue(...queues.map(bare)), queues, getQueueToken);
  }

  /** As `BullModule.registerQueueAsync`; `election`, `slot` and `chunk` stand beside the factory. */
  static registerQueueAsync(
    ...queues: (RegisterQueueAsyncOptions & LeaderQueueOptions)[]
  ): DynamicModule {
    return fenced(BullModule.registerQueueAsync(...queues.map(bare)), queues, getQueueToken);
  }

  /** As `BullModule.registerFlowProducer`, for the leader alone. */
  static registerFlowProducer(
    ...flows: (RegisterFlowProducerOptions & LeaderQueueOptions)[]
  ): DynamicModule {
    const made = BullModule.registerFlowProducer(...flows.map(bare));
    return fenced(made, flows, getFlowProducerToken);
  }

  /** As `BullModule.registerFlowProducerAsync`, for the leader alone. */
  static registerFlowProducerAsync(
    ...flows: (RegisterFlowProducerAsyncOptions & LeaderQueueOptions)[]
  ): DynamicModule {
    const made = BullModule.registerFlowProducerAsync(...flows.map(bare));
    return fenced(made, flows, getFlowProducerToken);
  }

  /** As `BullModule.registerQueue`; `@InjectPartitionQueues(name)` injects a fenced queue for each partition of `group`. */
  static registerPartitionQueues(
    queue: RegisterQueueOptions & PartitionQueuesOptions,
  ): DynamicModule {
    const { group: _, ...options } = queue;
    return partitioned(BullModule.registerQueue(bare(options)), queue);
  }

  /** As `registerPartitionQueues`; `group`, `slot` and `chunk` stand beside the factory. */
  static registerPartitionQueuesAsync(
    queue: RegisterQueueAsyncOptions & PartitionQueuesOptions,
  ): DynamicModule {
    const { group: _, ...options } = queue;
    return partitioned(BullModule.registerQueueAsync(bare(options)), queue);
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

/** Holds the queues as `BullModule` made them, under names that nobody injects. */
@Module({})
class UnfencedModule {}

/** The options of `BullModule` alone. */
function bare<Options extends LeaderQueueOptions>({
  election: _,
  slot: __,
  chunk: ___,
  ...options
}: Options) {
  return options;
}

/** Provides what `made` exports, fenced, under the same tokens. */
function fenced(
  made: DynamicModule,
  registrations: Registration[],
  tokenOf: (name?: string) => string,
): DynamicModule {
  const tokens = registrations.map(({ name }) => tokenOf(name));
  const unfenced = (token: string) => `interrex:unfenced:${token}`;
  return {
    module: LeaderQueueModule,
    imports: [
      {
        module: UnfencedModule,
        imports: [made],
        providers: tokens.map((token) => ({ provide: unfenced(token), useExisting: token })),
        exports: tokens.map(unfenced),
      },
    ],
    providers: registrations.map((registration) =>
      behindFence(registration, tokenOf(registration.name), unfenced),
    ),
    exports: tokens,
  };
}

function behindFence(
  { name = 'default', election, slot, chunk }: Registration,
  token: string,
  unfenced: (token: string) => string,
): FactoryProvider {
  return {
    provide: token,
    useFactory: (queue: Queue, feature?: Election, registry?: ElectionRegistry) => {
      const found = feature ?? registry?.find(election);
      try {
        if (found !== undefined) return fencedQueue(queue, found, { slot, chunk });
        throw new InterrexError(
          `LeaderQueueModule: the queue "${name}" is to be fenced by ` +
            (registry === undefined
              ? 'an election, and there is none: import LeaderElectionModule.forRoot() in the root module'
              : `the election "${election}", which no forRoot or forFeature sets up`),
          'CONFIG',
        );
      } catch (error) {
        queue.close().catch(() => {}); // nobody else would, and it keeps a process alive
        throw error;
      }
    },
    inject: [
      unfenced(token),
      { token: getElectionToken(election), optional: true },
      { token: ElectionRegistry, optional: true },
    ],
  };
}
