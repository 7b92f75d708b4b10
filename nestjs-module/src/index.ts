/** Everything that `@interrex/nestjs` makes public. */
import 'reflect-metadata';

export type {
  Feed,
  FeedContext,
  FeedItem,
  FeedJob,
  FeedOptions,
  FeedPosition,
  FeedStatus,
} from 'interrex/bullmq';
export { getElectionToken, getPartitionsToken } from './common/constants.js';
export {
  type AsyncMethodDecorator,
  InjectElection,
  InjectPartitions,
  type InstanceMethodDecorator,
  LeaderOnly,
  type LeaderOnlyOptions,
  OnDefeated,
  OnElected,
  OnLeaderMessage,
  WhileLeader,
  WhileOwner,
} from './common/decorators.js';
export { LeaderExceptionFilter } from './calls/exception-filter.js';
export { FeedQueue, type FeedQueueOptions, LeaderFeeds } from './feed/feed-queue.js';
export { ForEachKey, type ForEachKeyOptions } from './keys/for-each-key.js';
export { LeaderGuard } from './election/guard.js';
export { LeaderInterval, type LeaderIntervalOptions } from './jobs/leader-interval.js';
export { LeaderPoll, type LeaderPollOptions } from './supervision/leader-poll.js';
export { LeaderElectionModule } from './module.js';
export type {
  LeaderElectionFeatureOptions,
  LeaderElectionOptions,
  LeaderElectionOptionsFactory,
  LeaderPartitionsAsyncOptions,
  LeaderPartitionsOptions,
} from './election/options.js';
export {
  RunOnLeader,
  type RunOnLeaderOptions,
  RunOnOwner,
  type RunOnOwnerOptions,
} from './calls/remote.js';
export { LeaderElectionService } from './service.js';
export { LeaderStatusModule, type LeaderStatusOptions } from './election/status.js';
export type { WhileLeaderOptions, WhileOwnerOptions } from './supervision/supervision.js';
export { LeaderElectionTestingModule, type LeaderElectionTestingOptions } from './testing.js';
