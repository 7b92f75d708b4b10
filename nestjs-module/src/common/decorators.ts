/**
 * The decorators. `WhileLeader`, `WhileOwner`, `OnElected`, `OnDefeated` and `OnLeaderMessage` only leave metadata for the
 * explorer; `InjectElection` names a token; `LeaderOnly` wraps its method there and then, because other decorators (a cron, a
 * job handler) keep the function they find. They never look for an election themselves: that
 * is done at the call.
 */
import { Inject } from '@nestjs/common';
import type { Defeat, Leadership, ReceivedMessage } from 'interrex';
import {
  getElectionToken,
  getPartitionsToken,
  LEADER_ONLY,
  ON_DEFEATED,
  ON_ELECTED,
  ON_LEADER_MESSAGE,
  WHILE_LEADER,
  WHILE_OWNER,
} from './constants.js';
import { addInstanceState, type Method } from './instance-state.js';
import { callAsLeader } from '../supervision/leader-only.js';
import { copyIdentity, setMethodMetadata } from './metadata.js';
import { wrapOnCaller } from './outer-decorators.js';
import {
  ownerSupervisionOf,
  supervisionOf,
  type WhileLeaderOptions,
  type WhileOwnerOptions,
} from '../supervision/supervision.js';

/**
 * Of a method of instances that can be called as a `Call`. A static method and a getter are errors of the compiler. The
 * descriptor may be absent for the sake of `applyDecorators`, which else would not take it.
 */
export type InstanceMethodDecorator<Call extends (...args: never[]) => unknown> = <T extends Call>(
  target: object & { prototype?: never },
  key: string | symbol,
  descriptor?: TypedPropertyDescriptor<T>,
) => void;

/** Of a method that returns a promise. */
export type AsyncMethodDecorator = InstanceMethodDecorator<(...args: never[]) => Promise<unknown>>;

/**
 * The second signature matches no method. It makes this an overloaded type, which TypeScript compares without its type
 * parameters, so a program can still keep or return the decorator as a `MethodDecorator`.
 */
export type HandlerDecorator<Call extends (...args: never[]) => unknown> =
  InstanceMethodDecorator<Call> & InstanceMethodDecorator<never>;

/** How a {@link LeaderOnly} method answers where this instance does not lead. */
export interface LeaderOnlyOptions {
  /** The election's name; that of `forRoot` if absent. */
  election?: string;
  /**
   * `'skip'` (default) resolves with undefined, `'throw'` rejects with the code `NOT_LEADER`; any other value is
   * what the promise resolves with.
   */
  else?: unknown;
}

/**
 * Runs the method as leader work each time this instance is elected. If it throws, it is restarted
 * after a growing delay; after repeated failures the instance hands over to another that has its work. If it
 * returns, that is logged, and it is done until the next election. It should return when `leadership.draining` aborts.
 *
 * Example: `@WhileLeader() async watch({ draining }: Leadership) { while (!draining.aborted) await poll(draining); }`
 */
export function WhileLeader(
  options: WhileLeaderOptions = {},
): HandlerDecorator<(leadership: Leadership) => PromiseLike<unknown>> {
  return (target: object, key: string | symbol, descriptor?: PropertyDescriptor) => {
    const method = methodOf('@WhileLeader', target, key, descriptor);
    refuseGenerator('@WhileLeader', key, method);
    const where = `@WhileLeader on ${target.constructor.name}.${String(key)}`;
    setMethodMetadata(WHILE_LEADER, supervisionOf(options, where), target, key, method);
  };
}

/**
 * Runs the method once for each partition that this instance owns, with the partition and its `Leadership`. It is
 * supervised like a {@link WhileLeader} method, but after three failures in a row the partition is offered to others.
 *
 * @param name - the group's name, as in `forPartitions`
 */
export function WhileOwner(
  name: string,
  options: WhileOwnerOptions = {},
): HandlerDecorator<(partition: never, leadership: Leadership) => PromiseLike<unknown>> {
  return (target: object, key: string | symbol, descriptor?: PropertyDescriptor) => {
    const method = methodOf('@WhileOwner', target, key, descriptor);
    refuseGenerator('@WhileOwner', key, method);
    const where = `@WhileOwner on ${target.constructor.name}.${String(key)}`;
    setMethodMetadata(WHILE_OWNER, ownerSupervisionOf(name, options, where), target, key, method);
  };
}

/**
 * Calls the method with the `Leadership` each time this instance is elected. If it throws, the error is
 * logged and shows in the health details and metrics, but the instance stays leader and the method is not
 * called again. Use {@link WhileLeader} for work that must keep running.
 *
 * @param name - the election's name; that of `forRoot` if absent
 */
export function OnElected(name?: string): HandlerDecorator<(leadership: Leadership) => unknown> {
  return keepMetadata('@OnElected', ON_ELECTED, { name });
}

/**
 * Calls the method with `{ term, reason, leader }` each time this instance's leadership has ended.
 * What it throws is logged.
 *
 * @param name - the election's name; that of `forRoot` if absent
 */
export function OnDefeated(name?: string): HandlerDecorator<(defeat: Defeat<never>) => unknown> {
  return keepMetadata('@OnDefeated', ON_DEFEATED, { name });
}

/**
 * Calls the method with `{ data, from, fromLeader }` for each message that another member sent to this instance:
 * `fromLeader` says whether that member led. What it throws is logged.
 *
 * @param name - the election's name; that of `forRoot` if absent
 */
export function OnLeaderMessage(
  name?: string,
): HandlerDecorator<(message: ReceivedMessage<never>) => unknown> {
  return keepMetadata('@OnLeaderMessage', ON_LEADER_MESSAGE, { name });
}

/**
 * Runs the method only while this instance leads. A call counts as leader work: a graceful end of the
 * leadership waits for it, up to `drainLimit`. The method must return a promise, or something else
 * with a `then`; an async generator is refused.
 *
 * It works on whatever Nest makes: providers and controllers of every scope, guards, interceptors. It
 * may stand above or below other decorators.
 */
export function LeaderOnly(options: LeaderOnlyOptions = {}): AsyncMethodDecorator {
  return (target, key, descriptor) => {
    const own = { ...options }; // identifies this method, although others may share the options
    const method: Method = replaceMethod('@LeaderOnly', target, key, descriptor, (instance, args) =>
      callAsLeader('@LeaderOnly', instance, method, args, own, undefined),
    );
    setMethodMetadata(LEADER_ONLY, own, target, key, descriptor!.value!);
  };
}

/** Puts `call` in the place of a method, and returns that method. */
export function replaceMethod(
  decorator: string,
  target: object,
  key: string | symbol,
  descriptor: PropertyDescriptor | undefined,
  call: (instance: object, args: unknown[]) => unknown,
): Method {
  let method = methodOf(decorator, target, key, descriptor);
  refuseGenerator(decorator, key, method);
  addInstanceState(target);
  descriptor!.value = wrapOnCaller(target, key, method, (wrapped) => {
    method = wrapped;
    return copyIdentity(method, function (this: object, ...args: unknown[]): unknown {
      return call(this, args);
    });
  });
  return method;
}

/**
 * Injects an `Election`.
 *
 * @param name - one that `forFeature` set up; that of `forRoot` if absent
 */
export function InjectElection(name?: string): PropertyDecorator & ParameterDecorator {
  return Inject(getElectionToken(name));
}

/** Injects the `Partitions` that `forPartitions` set up under this name. */
export function InjectPartitions(name: string): PropertyDecorator & ParameterDecorator {
  return Inject(getPartitionsToken(name));
}

function keepMetadata(decorator: string, metadataKey: symbol, value: { name?: string }) {
  return (target: object, key: string | symbol, descriptor?: PropertyDescriptor) => {
    const method = methodOf(decorator, target, key, descriptor);
    setMethodMetadata(metadataKey, value, target, key, method);
  };
}

export function refuseGenerator(decorator: string, key: string | symbol, method: Method): void {
  if (/^(Async)?GeneratorFunction$/.test(method.constructor.name)) {
    throw new TypeError(
      `${decorator} is applied to ${String(key)}, a generator, whose work begins after the call: return a promise`,
    );
  }
}

export function methodOf(
  decorator: string,
  target: object,
  key: string | symbol,
  descriptor: PropertyDescriptor | undefined,
): Method {
  const method: unknown = descriptor?.value;
  if (typeof method === 'function' && typeof target !== 'function') return method as Method;
  throw new TypeError(`${decorator} is applied to ${String(key)}, which is not an instance method`);
}
