/**
 * `@RunOnLeader` and `@RunOnOwner`: a call of the method becomes `ask()`, and the explorer registers the method itself as its
 * handler. The methods are listed on their prototype, so that a decorator above cannot hide one.
 */
import { InterrexError } from 'interrex';
import { REMOTE_METHODS } from '../common/constants.js';
import { type AsyncMethodDecorator, replaceMethod } from '../common/decorators.js';
import type { Method } from '../common/instance-state.js';
import { encloseOuterDecorators } from '../common/outer-decorators.js';
import { RemoteMethod, remoteMethodsOf } from './remote-method.js';

export interface RunOnLeaderOptions {
  /** The election's name; that of `forRoot` if absent. */
  election?: string;
  /** The call's name, which all instances must agree on. Default: `Class.method`. Set it if a bundler renames classes. */
  name?: string;
  /** Milliseconds to wait for the result, a failover included. Default 30,000. */
  timeout?: number;
  /** @deprecated It has no effect. */
  quiet?: boolean;
  /**
   * The classes of the result, its nested objects and the method's errors, as in `{ User, Address }`. Their instances arrive
   * with their methods and serializer rules. All instances must agree on the keys. If the result holds an instance of another
   * class that has class-transformer's decorators, the call rejects with the code `CONFIG` after the method has run.
   */
  classes?: Record<string, { prototype: object }>;
}

const BUILT_IN: unknown[] = [Date, Map, Set, RegExp, URL, Reflect.getPrototypeOf(Uint8Array)];

export type RunOnOwnerOptions = Omit<RunOnLeaderOptions, 'election'>;

/**
 * Runs the method on the leader, at most once, whichever instance calls it, and returns its result or throws its error. An
 * `HttpException` keeps its status. Arguments and result travel as JSON, on the leader too. A call waits through a failover;
 * if the leader is lost in mid-call, it rejects with the code `OUTCOME_UNKNOWN`. Decorators that wrap the method run on the
 * leader too, whether they stand above or below. An argument whose class hides fields, as with `@Exclude`, is refused.
 */
export function RunOnLeader(options: RunOnLeaderOptions = {}): AsyncMethodDecorator {
  return runRemotely('@RunOnLeader', undefined, options);
}

/**
 * Like {@link RunOnLeader}, but runs the method on the owner of the key that is its first argument. A call waits while the
 * key moves, and until its `@ForEachKey` method has started.
 *
 * @param group - the group's name, as in `forPartitions`
 */
export function RunOnOwner(group: string, options: RunOnOwnerOptions = {}): AsyncMethodDecorator {
  if (typeof group !== 'string') throw new TypeError('@RunOnOwner takes the name of a group');
  return runRemotely('@RunOnOwner', group, options);
}

function runRemotely(
  decorator: string,
  group: string | undefined,
  options: RunOnLeaderOptions,
): AsyncMethodDecorator {
  const known = [
    ...(group === undefined ? ['election'] : []),
    'name',
    'timeout',
    'quiet',
    'classes',
  ];
  return (owner, key, descriptor) => {
    checkOptions(`${decorator} on ${owner.constructor.name}.${String(key)}`, options, known);
    const inner = replaceMethod(decorator, owner, key, descriptor, (instance, args) =>
      remote.call(instance, args),
    );
    const declared = { ...options, decorator, group, owner, key: String(key), inner };
    const remote: RemoteMethod = new RemoteMethod(declared);
    const own = descriptor!.value as unknown as Method;
    encloseOuterDecorators(owner, key, own, remote.where, (outer) => remote.enclose(outer));
    Reflect.defineMetadata(REMOTE_METHODS, [...remoteMethodsOf(owner), remote], owner);
  };
}

function checkOptions(where: string, options: RunOnLeaderOptions, known: string[]): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${where} takes an object with the options ${known.join(', ')}`);
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown !== undefined)
    throw new TypeError(`${where} has no option ${unknown}: its options are ${known.join(', ')}`);
  const { classes = {} } = options;
  if (typeof classes !== 'object' || classes === null || Array.isArray(classes))
    throw new TypeError(`${where}: classes must be an object, as in { User, Address }`);
  for (const [name, type] of Object.entries(classes)) {
    if (typeof type !== 'function' || !Reflect.get(type, 'prototype'))
      throw new TypeError(
        `${where}: classes.${name} is not a class. If it is undefined, look for a circular import`,
      );
    if (BUILT_IN.some((it) => it === type || Object.prototype.isPrototypeOf.call(it, type)))
      throw new TypeError(
        `${where}: classes.${name} does not keep its content in fields, so it cannot be listed`,
      );
  }
}

/** For a request-scoped or transient class. */
export function refuseRemoteMethods(prototype: object | undefined): void {
  const remote = remoteMethodsOf(prototype)[0]?.declared;
  if (remote === undefined) return;
  const { name } = prototype!.constructor;
  throw new InterrexError(
    `${remote.decorator} on ${name}.${remote.key}: ${name} is request-scoped or transient, so no instance of it exists where the ` +
      'method is to run. Move the method to a provider of the default scope.',
    'CONFIG',
  );
}
