/**
 * `@RunOnLeader` and `@RunOnOwner`: a call of the method becomes `ask()`, and the explorer registers the method itself as its
 * handler. The methods are listed on their prototype, so that a decorator above cannot hide one.
 */
import { InterrexError, type Key } from 'interrex';
import { REMOTE_METHODS } from './constants.js';
import { type AsyncMethodDecorator, replaceMethod } from './decorators.js';
import { exploredRegistryOf, type Method } from './leader-only.js';
import type { ElectionRegistry } from './registry.js';
import { packArguments, packError, unpackArguments, unpackError } from './remote-data.js';

export interface RunOnLeaderOptions {
  /** The election's name; that of `forRoot` if absent. */
  election?: string;
  /** The call's name, which all instances must agree on. Default: `Class.method`. Set it if a bundler renames classes. */
  name?: string;
  /** Milliseconds to wait for the result, a failover included. Default 30,000. */
  timeout?: number;
}

export type RunOnOwnerOptions = Omit<RunOnLeaderOptions, 'election'>;

const IS_LISTED = Symbol.for('interrex.isListed');

interface RemoteMethod {
  readonly decorator: string;
  /** Of `@RunOnOwner`. */
  readonly group: string | undefined;
  readonly owner: object;
  readonly key: string;
  readonly method: Method;
  readonly options: RunOnLeaderOptions;
}

/**
 * Runs the method on the leader, at most once, whichever instance calls it, and returns its result or throws its error. An
 * `HttpException` keeps its status. Arguments and result travel as JSON, on the leader too. A call waits through a failover;
 * if the leader is lost in mid-call, it rejects with the code `OUTCOME_UNKNOWN`.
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
  const known = [...(group === undefined ? ['election'] : []), 'name', 'timeout'];
  return (owner, key, descriptor) => {
    checkOptions(`${decorator} on ${owner.constructor.name}.${String(key)}`, options, known);
    const method = replaceMethod(decorator, owner, key, descriptor, (instance, args) =>
      ask(instance, remote, args),
    );
    const remote: RemoteMethod = { decorator, group, owner, key: String(key), method, options };
    Reflect.defineMetadata(REMOTE_METHODS, [...remoteMethodsOf(owner), remote], owner);
  };
}

function checkOptions(where: string, options: RunOnLeaderOptions, known: string[]): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${where} takes an object with the options ${known.join(', ')}`);
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown !== undefined)
    throw new TypeError(`${where} has no option ${unknown}: its options are ${known.join(', ')}`);
}

function remoteMethodsOf(target: object | undefined): RemoteMethod[] {
  return (
    (target && (Reflect.getMetadata(REMOTE_METHODS, target) as RemoteMethod[] | undefined)) ?? []
  );
}

/** A method that a subclass has decorated again can still be called through `super`, so it needs a name of its own. */
function nameOf(instance: object, remote: RemoteMethod): string {
  const newest = remoteMethodsOf(instance)
    .filter(({ key }) => key === remote.key)
    .at(-1);
  const base = newest === remote ? '' : `${remote.owner.constructor.name}.`;
  return remote.options.name ?? `${instance.constructor.name}.${base}${remote.key}`;
}

async function ask(instance: object, remote: RemoteMethod, args: unknown[]): Promise<unknown> {
  const { decorator, group, options } = remote;
  const where = `${remote.owner.constructor.name}.${remote.key}`;
  const registry = exploredRegistryOf(instance, where, decorator);
  const who = `${decorator} on ${where}`;
  const { payload, signal } = packArguments(args);
  const call = [nameOf(instance, remote), payload, { timeout: options.timeout, signal }] as const;
  const answer =
    group === undefined
      ? registry.named(options.election, who).ask(...call)
      : registry.namedGroup(group, who).partitions.ask(args[0] as Key, ...call);
  return answer.catch(unpackError);
}

export function serveRemoteMethods(instance: object, registry: ElectionRegistry): void {
  for (const remote of remoteMethodsOf(instance)) {
    const name = nameOf(instance, remote);
    const where = `${remote.decorator} on ${instance.constructor.name}.${remote.key}`;
    const call = async (payload: unknown, context: { signal: AbortSignal; key?: Key }) => {
      try {
        const args = unpackArguments(payload, context.signal);
        // A route has '7' where the listing, and so the key's task, has 7.
        if (IS_LISTED in context) args[0] = context.key;
        return await remote.method.apply(instance, args);
      } catch (error) {
        return packError(error);
      }
    };
    try {
      if (remote.group === undefined)
        registry.named(remote.options.election, where).handle(name, call);
      else registry.namedGroup(remote.group, where).partitions.handle(name, call);
    } catch (error) {
      if (!(error instanceof InterrexError) || error.code !== 'STATE') throw error;
      throw new InterrexError(
        `${where}: another provider already handles the call '${name}'. Provide the class in one module only, or set the option name`,
        'CONFIG',
      );
    }
  }
}

/** For a request-scoped or transient class. */
export function refuseRemoteMethods(prototype: object | undefined): void {
  const [remote] = remoteMethodsOf(prototype);
  if (remote === undefined) return;
  const { name } = prototype!.constructor;
  throw new InterrexError(
    `${remote.decorator} on ${name}.${remote.key}: ${name} is request-scoped or transient, so no instance of it exists where the ` +
      'method is to run. Move the method to a provider of the default scope.',
    'CONFIG',
  );
}
