import type { Election } from './index.js';

/** What node-cron 4.6 and newer accepts as `runCoordinator` or in `setRunCoordinator()`. */
export interface LeaderRunCoordinator {
  shouldRun(key: string, ttlMs: number): Promise<boolean>;
  onComplete(key: string): void;
}

/**
 * Makes tasks with `distributed: true` run only on the leader. A run counts as leader work: `stop()` and `resign()`
 * wait for it, up to `drainLimit`.
 */
export function runCoordinator(election: Election<any, any, any>): LeaderRunCoordinator;
