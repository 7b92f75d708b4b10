/**
 * `@RunOnLeader`: a call of the method becomes `ask()`, and the explorer registers the method itself as its
 * handler. The methods are listed on their prototype, so that a decorator above cannot hide one.
 */
import { InterrexError } from 'interrex';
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

interface RemoteMethod {
  readonly decorator: string;
  readonly owner: object;
  readonly key: string;
  readonly method: Method;
  readonly options: RunOnLeaderOptions;
}

const OPTIONS = ['election', 'name', 'timeout'];

/**
 * Runs the method on the leader, at most once, whichever instance calls it, and returns its result or throws its error. An
 * `HttpException` keeps its status. Arguments and result travel as JSON, on the leader too. A call waits through a failover;
 * if the leader is lost in mid-call, it rejects with the code `OUTCOME_UNKNOWN`.
 */
export function RunOnLeader(options: RunOnLeaderOptions = {}): AsyncMethodDecorator {
  const decorator = '@RunOnLeader';
  return (owner, key, descriptor) => {
    checkOptions(`${decorator} on ${owner.constructor.name}.${String(key)}`, options);
    const method = replaceMethod(decorator, owner, key, descriptor, (instance, args) =>
      ask(instance, remote, args),
    );
    const remote: RemoteMethod = { decorator, owner, key: String(key), method, options };
    Reflect.defineMetadata(REMOTE_METHODS, [...remoteMethodsOf(owner), remote], owner);
  };
}

function checkOptions(where: string, options: RunOnLeaderOptions): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError(`${where} takes an object with the options ${OPTIONS.join(', ')}`);
  const unknown = Object.keys(options).find((key) => !OPTIONS.includes(key));
  if (unknown !== undefined)
    throw new TypeError(`${where} has no option ${unknown}: its options are ${OPTIONS.join(', ')}`);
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
  const { decorator, options } = remote;
  const where = `${remote.owner.constructor.name}.${remote.key}`;
  const election = exploredRegistryOf(instance, where, decorator).named(
    options.election,
    `${decorator} on ${where}`,
  );
  const { payload, signal } = packArguments(args);
  return election
    .ask(nameOf(instance, remote), payload, { timeout: options.timeout, signal })
    .catch(unpackError);
}

export function serveRemoteMethods(instance: object, registry: ElectionRegistry): void {
  for (const remote of remoteMethodsOf(instance)) {
    const name = nameOf(instance, remote);
    const where = `${remote.decorator} on ${instance.constructor.name}.${remote.key}`;
    const call = async (payload: unknown, { signal }: { signal: AbortSignal }) => {
      try {
        return await remote.method.apply(instance, unpackArguments(payload, signal));
      } catch (error) {
        return packError(error);
      }
    };
    try {
      registry.named(remote.options.election, where).handle(name, call);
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
