/**
 * Makes the calls of an application that is no member yet, or no longer, through a hidden observer. Startup hooks and queue
 * workers run before the elections start, and Nest closes its server and the workers after they have stopped.
 */
import {
  type AskOptions,
  Election,
  type ElectionOptions,
  InterrexError,
  type Json,
} from 'interrex';
import { asText, defaults, hasCode } from 'interrex/internal';
import type { Beginning } from './beginning.js';
import { TIMER_MAX_MS } from '../common/constants.js';

type Own<T> = () => Promise<T>;
type Observed<T> = (observer: Election) => Promise<T>;

const START_TIMEOUT_MS = 5000;
/** Options that describe a member, which a hidden observer is not. */
const OF_A_MEMBER = [
  'candidate',
  'ephemeral',
  'priority',
  'preempt',
  'meta',
  'partitions',
  'weight',
];

export class Observer {
  private election: Election | undefined;
  private users = 0;

  constructor(
    private readonly options: ElectionOptions<Json, string>,
    private readonly beginning: Beginning,
  ) {}

  /** A call to the leader or an owner. During the boot it goes to another instance, or else waits for this one. */
  async call<T>(options: AskOptions, own: Own<T>, observed: Observed<T>): Promise<T> {
    if (this.beginning.isOver) return this.request(own, observed);
    if (this.isVoter) await this.awaitBoot(options);
    else {
      const answer = await this.using(async (observer) => {
        await this.awaitBoot(options, observer);
        return this.beginning.isOver ? undefined : { value: await observed(observer) };
      });
      if (answer) return answer.value;
    }
    return this.request(own, observed);
  }

  /** A request that the member gives up because of the shutdown is made again. `STOPPED` means that a call has not run. */
  async request<T>(own: Own<T>, observed: Observed<T>): Promise<T> {
    if (this.beginning.isNear && !this.beginning.isOver) await this.beginning.wait(undefined);
    try {
      return await own();
    } catch (error) {
      if (!this.beginning.abandoned.aborted || !hasCode(error, 'STOPPED')) throw error;
      return this.late(observed);
    }
  }

  /** Whether a call has to wait for the startup hooks, because no other instance can take it. */
  async needsBoot(): Promise<boolean> {
    const isInHooks = () => !this.beginning.isNear && !this.beginning.isOver;
    return isInHooks() && (this.isVoter || !(await this.using(findsCandidate))) && isInHooks();
  }

  late<T>(observed: Observed<T>): Promise<T> {
    return this.using(async (observer) => {
      if (await findsCandidate(observer)) return observed(observer);
      throw new InterrexError(
        'cannot make a call: this instance is shutting down, and finds no other',
        'STOPPED',
      );
    });
  }

  /** An observer with this member's URL would take the address under which the member is to vote. */
  private get isVoter(): boolean {
    return /^(peers|host):/i.test(String(asText(this.options.url ?? process.env.INTERREX_URL)));
  }

  /** Also ends when the observer sees a candidate. It has a limit, because the boot may be waiting for the caller. */
  private async awaitBoot(options: AskOptions, observer?: Election): Promise<void> {
    const limitMs = Math.min(Number(options?.timeout) || defaults.callTimeout, TIMER_MAX_MS);
    const problem =
      `a call found no leader within ${limitMs} ms, and was not sent: this instance cannot lead before its ` +
      'startup hooks have returned. Do not await the call there, or use withLock()';
    let timer: NodeJS.Timeout | undefined;
    let look = () => {};
    await new Promise<void>((resolve, reject) => {
      look = () => void (observer && hasCandidate(observer) && resolve());
      timer = setTimeout(() => reject(new InterrexError(problem, 'TIMEOUT')), limitMs);
      this.beginning.wait(options?.signal, { warns: false }).then(resolve, reject);
      observer?.on('members', look).on('leader', look).start().then(look, ignore);
    }).finally(() => {
      clearTimeout(timer);
      observer?.off('members', look).off('leader', look);
    });
  }

  private async using<T>(use: Observed<T>): Promise<T> {
    const observer = (this.election ??= this.open());
    this.users++;
    try {
      return await use(observer);
    } finally {
      if (--this.users === 0) {
        this.election = undefined;
        void observer.stop();
      }
    }
  }

  private open(): Election {
    const kept = Object.entries(this.options).filter(([key]) => !OF_A_MEMBER.includes(key));
    const options = { ...Object.fromEntries(kept), hidden: true, startTimeout: START_TIMEOUT_MS };
    return new Election(options as ElectionOptions<Json, string>)
      .setMaxListeners(0)
      .on('warning', ignore)
      .on('error', ignore);
  }
}

/** For the store's errors, which the member itself reports. */
function ignore(): void {}

function hasCandidate(observer: Election): boolean {
  return observer.members().some(({ candidate }) => candidate);
}

function findsCandidate(observer: Election): Promise<boolean> {
  return observer.start().then(
    () => hasCandidate(observer),
    () => false,
  );
}
