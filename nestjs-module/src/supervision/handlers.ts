/**
 * Calls an application's decorated methods with what one election tells. The election has one
 * listener per event, however many methods there are. A handler's trouble is logged: it must not end
 * the process, nor keep other handlers from being called.
 */
import type { Logger } from '@nestjs/common';
import type { Election, Leadership } from 'interrex';
import { earlyReturn, enter, isInterruption, loggedError, ofElection } from 'interrex/internal';
import { configError, shown } from '../common/settings.js';
import { Failures } from './failures.js';
import type { PollMethod } from './leader-poll.js';
import { policyOf, type Supervision } from './supervision.js';

/** Those of an election that have one argument, but for its troubles, which are logged. */
export const EVENTS = [
  'elected',
  'defeated',
  'leader',
  'members',
  'connected',
  'message',
  'value',
] as const;
export type HandledEvent = (typeof EVENTS)[number];

export interface Handler {
  /** For the log: the decorator, the class and the method. */
  readonly where: string;
  readonly call: (argument: unknown) => unknown;
  /** True for `@OnElected`, whose failure can leave a leader that does no work. */
  readonly isLeaderWork?: boolean;
}

const NOT_RESTARTED =
  'The handler will not run again until the next election. Use @WhileLeader() to restart failed work.';

/** `where` ends with `Class.method`, or with the name of an event on the bus. */
const nameIn = (where: string) => where.slice(where.lastIndexOf(' ') + 1);

export class Handlers {
  private readonly handlers = new Map<HandledEvent, Handler[]>();
  private leadership: Leadership | null = null;
  readonly failures: Failures;

  constructor(
    private readonly election: Election,
    private readonly logger: Logger,
  ) {
    this.failures = new Failures(logger);
    ofElection(election).use.exempt(() => {
      election.on('elected', (leadership) => (this.leadership = leadership));
      election.on('defeated', () => {
        this.leadership = null;
        this.failures.clearAll();
      });
    });
  }

  /** A handler that comes while this instance leads, with a lazily loaded module, is called at once. */
  add(event: HandledEvent, handler: Handler): void {
    const known = this.handlers.get(event);
    if (known === undefined) this.listen(event, [handler]);
    else known.push(handler);
    if (event === 'elected' && this.leadership?.draining.aborted === false) {
      void this.call(handler, this.leadership);
    }
  }

  /** Keeps a method running in every leadership, beginning with the current one. */
  supervise(handler: Handler, options: Supervision): void {
    const { where, call } = handler;
    const { work } = ofElection(this.election);
    work.declare(where);
    // The core spaces the handovers, and a long delay would keep the work from a member that has recovered.
    const policy = { ...policyOf(options), keepsDelay: false };
    const supervisor = work.supervisor(policy, {
      name: where,
      call: work.callOf(call),
      report: (problem) => {
        work.onError(problem.error, 'leader', nameIn(where));
        this.failures.report(handler, where, problem);
      },
      recovered: () => this.failures.clear(handler),
      returnedEarly: () => this.logger.warn(`${where} ${earlyReturn('leadership')}`),
      noteWorking: (isWorking) => work.noteWorking(nameIn(where), isWorking),
    });
    this.add('elected', { where, call: (it) => supervisor.supervise(it as Leadership) });
  }

  poll(name: string, handler: Handler, { interval, limits }: PollMethod): void {
    const { where, call } = handler;
    const { polls } = ofElection(this.election);
    if (polls.has(name)) {
      throw configError(
        `${where} would run twice at once, because two providers have a poll named ${shown(name)}. List the class in the ` +
          'providers of one module, and export it from there. If both must run, rename one, or make the option name a ' +
          'function that returns another name for each, such as name: (instance) => instance.pollName',
      );
    }
    polls.supervise(name, interval, limits, {
      name: where,
      pass: call,
      report: (problem) => this.failures.report(handler, where, problem),
      recovered: () => this.failures.clear(handler),
    });
  }

  private listen(event: HandledEvent, handlers: Handler[]): void {
    this.handlers.set(event, handlers);
    const tell = (argument: unknown) => {
      for (const handler of handlers) void this.call(handler, argument);
    };
    // The event bus listens too, so the explorer reports which handlers are the application's.
    ofElection(this.election).use.exempt(() => this.election.on(event, tell));
  }

  private async call(handler: Handler, argument: unknown): Promise<void> {
    const { where, call, isLeaderWork } = handler;
    try {
      await (isLeaderWork
        ? enter(argument as Leadership, {}, () => call(argument))
        : call(argument));
    } catch (error) {
      const failed = isLeaderWork && !isInterruption(error, argument as Leadership);
      const { work } = ofElection(this.election);
      if (failed || !isLeaderWork) work.onError(error, 'handler', nameIn(where));
      if (failed) {
        work.failed();
        this.failures.record(handler, where, argument as Leadership);
      }
      this.logger.error(loggedError(where, error, failed ? NOT_RESTARTED : ''));
    }
  }
}
