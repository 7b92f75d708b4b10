/**
 * Hands an application's `@FeedQueue` methods to `feedQueue`, and reports on them to the log and the health check. A feed starts
 * and stops with its election. No queue library is imported here, because an application need not have one.
 */
import type { Logger } from '@nestjs/common';
import { type Election, InterrexError, type Leadership } from 'interrex';
import { logTextOf } from 'interrex/internal';
import { feedQueue as feedBull } from 'interrex/bull';
import {
  type Feed,
  type FeedContext,
  type FeedOptions,
  feedQueue as feedBullMq,
} from 'interrex/bullmq';
import { candidateVariable } from '../election/short-lived.js';
import type { WorkFailure } from '../supervision/failures.js';
import type { Method } from '../common/instance-state.js';
import { areCopies, type Provider } from '../common/provider-copies.js';

export interface FeedMethod {
  readonly queue: string;
  readonly election: string | undefined;
  readonly options: FeedOptions;
}

interface Source {
  /** The decorator, the class and the method. */
  readonly where: string;
  readonly provider: Provider;
  readonly election: Election;
  readonly call: Method;
}

interface Entry extends Source {
  readonly feed: Feed;
  leadership?: Leadership;
  /** Consecutive failures on this instance. */
  failures: number;
}

type Queue = Parameters<typeof feedBull>[0] & { keyPrefix?: unknown };
type Module = NonNullable<Provider['host']>;

export class Feeds {
  private readonly entries = new Map<string, Entry>();

  constructor(
    private readonly logger: Logger,
    private readonly booted: Promise<void>,
  ) {}

  get all(): Feed[] {
    return [...this.entries.values()].map(({ feed }) => feed);
  }

  hasAny(election: Election): boolean {
    return this.entries.values().some((it) => it.election === election);
  }

  add(source: Source, { queue: queueName, options }: FeedMethod): void {
    const { where, provider, election } = source;
    const { name } = options;
    const queue = queueOf(source, queueName);
    const known = this.entries.get(name);
    if (known !== undefined) {
      const isCopy = known.where === where && areCopies(known.provider, provider);
      if (isCopy && queueOf(known, queueName) === queue) return;
      throw new InterrexError(
        `${where}: ${known.where} in ${known.provider.host?.name} already has the feed '${name}'. ` +
          'Give each feed its own name, and provide its class in one module',
        'CONFIG',
      );
    }
    const feedQueue = typeof queue?.keyPrefix === 'string' ? feedBull : feedBullMq;
    // feedQueue awaits the source's result, which a wrapping decorator may also have made a promise.
    const read = (context: FeedContext) => this.read(name, context) as never;
    try {
      const own = candidateVariable() === false ? { ...options, candidate: false } : options;
      const feed = feedQueue(queue, election, own, read);
      this.entries.set(name, { ...source, feed, failures: 0 });
    } catch (cause) {
      const error = new InterrexError(`${where}: ${(cause as Error).message}`, 'CONFIG');
      throw Object.assign(error, { cause });
    }
  }

  /** Logs an election's warning as an error if it is a feed's failure, and says whether it was. */
  logFailure(
    election: Election,
    warning: Error & { code?: string; feed?: string; attempt?: number },
  ): boolean {
    const entry = this.entries.get(warning.feed ?? '');
    if (entry?.election !== election || warning.code !== 'HANDLER_FAILED') return false;
    entry.failures = warning.attempt ?? entry.failures;
    this.logger.error(`${entry.where}: ${logTextOf(warning)}`);
    return true;
  }

  /** Only the owner lists a failure, so that `failing: 'down'` does not take every instance out of service. */
  health(election: Election) {
    const feeds: object[] = [];
    const failures: WorkFailure[] = [];
    for (const entry of this.entries.values()) {
      if (entry.election !== election) continue;
      const { name, owner, isOwner, isFailing, progressAt } = entry.feed.status();
      feeds.push({ name, owner: owner?.id ?? null, isFailing, progressAt });
      if (!isOwner || !isFailing || entry.failures === 0) continue;
      failures.push({ handler: entry.where, count: entry.failures });
    }
    return { feeds, failures };
  }

  private async read(name: string, context: FeedContext): Promise<unknown> {
    await this.booted; // a testing module leads before the providers' hooks have run
    if (context.signal.aborted) return [];
    const entry = this.entries.get(name)!;
    const { leadership } = context;
    const { term, incarnation } = leadership.token;
    if (entry.leadership?.term !== term || entry.leadership.token.incarnation !== incarnation) {
      Object.assign(entry, { leadership, failures: 0 });
      this.logger.log(`${entry.where}: this instance now runs the feed '${name}' (term ${term})`);
    }
    return entry.call(context);
  }
}

/** The queue that `@InjectQueue` would give the provider. Another module may have one of that name on another Redis. */
function queueOf({ where, provider }: Source, name: string): Queue {
  const token = `BullQueue_${name || 'default'}`; // getQueueToken() of both packages
  const host = provider.host!;
  const found = host.providers.get(token) ?? exportedBy(host.imports, token, new Set());
  if (found?.isDependencyTreeStatic() && !found.isTransient) return found.instance as Queue;
  const problem = found
    ? 'which is request-scoped or transient'
    : `which ${host.name} does not have: import BullModule.registerQueue({ name: '${name}' }) there, ` +
      `or in a test provide a mock as getQueueToken('${name}')`;
  throw new InterrexError(`${where} names the queue '${name}', ${problem}`, 'CONFIG');
}

function exportedBy(
  modules: Iterable<Module>,
  token: string,
  seen: Set<Module>,
): Provider | undefined {
  for (const module of modules) {
    if (seen.has(module)) continue;
    seen.add(module);
    const reexported = [...module.imports].filter((it) => module.exports.has(it.metatype));
    const own = module.exports.has(token) ? module.providers.get(token) : undefined;
    const found = own ?? exportedBy(reexported, token, seen);
    if (found !== undefined) return found;
  }
  return undefined;
}
