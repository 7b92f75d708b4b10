/**
 * Both ends of one `@RunOnLeader` or `@RunOnOwner` method. It is served under two names. The plain one takes a list of
 * arguments, from any language. Nest instances use the other, whose payload and answer are envelopes, and fall back to the
 * plain one where the leader lacks it, as one of 0.4 does.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { InterrexError, type Key } from 'interrex';
import { hasCode, hasListedKey } from 'interrex/internal';
import { REMOTE_METHODS } from '../common/constants.js';
import { applyOn, type Method } from '../common/instance-state.js';
import { exploredRegistryOf } from '../supervision/leader-only.js';
import { copyIdentity } from '../common/metadata.js';
import type { ElectionRegistry } from '../election/registry.js';
import { packArguments, packError, unpackArguments, unpackError } from './remote-data.js';
import { type Envelope, fromEnvelope, toEnvelope } from './remote-values.js';
import { RemoteWarnings } from './remote-warnings.js';
import { loadTransformer } from './serializer-rules.js';

const ENVELOPE_SUFFIX = '()';

interface Declaration {
  readonly decorator: string;
  readonly owner: object;
  readonly key: string;
  /** The method with the decorators below ours. */
  readonly inner: Method;
  /** Of `@RunOnOwner`. */
  readonly group: string | undefined;
  readonly election?: string;
  readonly name?: string;
  readonly timeout?: number;
  readonly quiet?: boolean;
}

/** `inner`: the decorators above ours have already run, on the caller. */
type Request = Envelope & { inner?: true };
type Context = { signal: AbortSignal; key?: Key };

/** The method whose outer decorators are running on the instance that serves it. */
const serving = new AsyncLocalStorage<RemoteMethod | undefined>();

/** Those of base classes included. */
export function remoteMethodsOf(target: object | null | undefined): RemoteMethod[] {
  return (
    (target && (Reflect.getMetadata(REMOTE_METHODS, target) as RemoteMethod[] | undefined)) ?? []
  );
}

export class RemoteMethod {
  readonly where: string;
  readonly warnings: RemoteWarnings;
  /** The method with the decorators above ours, if it has any. */
  private outer: Method | undefined;

  constructor(readonly declared: Declaration) {
    const { decorator, owner, key, quiet } = declared;
    this.where = `${decorator} on ${owner.constructor.name}.${key}`;
    this.warnings = new RemoteWarnings(this.where, quiet ?? false);
  }

  /** A call at the place of our decorator. */
  async call(instance: object, args: unknown[]): Promise<unknown> {
    if (serving.getStore() === this)
      return serving.run(undefined, () => this.declared.inner.apply(instance, args));
    return this.forward(instance, args, this.outer && { inner: true }, () => {
      const { payload, signal } = packArguments(args);
      return this.ask(instance, args[0], '', payload, signal).catch(unpackError);
    });
  }

  /** Returns the function that stands outside all decorators. */
  enclose(outer: Method): Method {
    this.outer = outer;
    const forward = (instance: object, args: unknown[]) =>
      this.forward(instance, args, {}, () => outer.apply(instance, args));
    return copyIdentity(outer, function (this: object, ...args: unknown[]) {
      return forward(this, args);
    });
  }

  /** Registers the handlers at once. The promise resolves when calls can keep the serializer's rules. */
  serve(instance: object, registry: ElectionRegistry): Promise<void> {
    const { decorator, key, group, election } = this.declared;
    const name = this.nameOn(instance);
    const where = `${decorator} on ${instance.constructor.name}.${key}`;
    const loaded = loadTransformer();
    const target: { handle(name: string, fn: (payload: never, it: Context) => unknown): unknown } =
      group === undefined
        ? registry.named(election, where)
        : registry.namedGroup(group, where).partitions;
    try {
      target.handle(name, (payload: unknown, context) => this.run(instance, payload, context));
      target.handle(name + ENVELOPE_SUFFIX, async (request: Request, context) => {
        await loaded;
        const result = await this.run(instance, fromEnvelope(request), context, request.inner);
        return toEnvelope(result, (lost) => this.warnings.ofResult(lost));
      });
    } catch (error) {
      if (!hasCode(error, 'STATE')) throw error;
      throw new InterrexError(
        `${where}: another provider already handles the call '${name}'. Provide the class in one module only, or set the option name`,
        'CONFIG',
      );
    }
    return loaded;
  }

  private async run(instance: object, payload: unknown, context: Context, isInner = false) {
    const { outer } = this;
    try {
      const args = unpackArguments(payload, context.signal);
      // A route has '7' where the listing, and so the key's task, has 7.
      if (hasListedKey(context)) args[0] = context.key;
      const result = await (outer && !isInner
        ? serving.run(this, () => applyOn(instance, outer, args))
        : applyOn(instance, this.declared.inner, args));
      this.warnings.refuseStream(result);
      return result;
    } catch (error) {
      this.warnings.ofError(error);
      return packError(error);
    }
  }

  private async forward(
    instance: object,
    args: unknown[],
    flags: Request | undefined,
    fallBack: () => unknown,
  ): Promise<unknown> {
    this.warnings.ofCall();
    const { payload, signal } = packArguments(args);
    const request = { ...toEnvelope(payload, (lost) => this.warnings.ofArgument(lost)), ...flags };
    return this.ask(instance, args[0], ENVELOPE_SUFFIX, request, signal).then(
      (answer) => fromEnvelope(answer as Envelope),
      (error: unknown) => (hasCode(error, 'NO_HANDLER') ? fallBack() : unpackError(error)),
    );
  }

  private ask(
    instance: object,
    ownerKey: unknown,
    suffix: string,
    payload: unknown,
    signal: AbortSignal | undefined,
  ): Promise<unknown> {
    const { decorator, owner, key, group, election, timeout } = this.declared;
    const registry = exploredRegistryOf(instance, `${owner.constructor.name}.${key}`, decorator);
    const call = [this.nameOn(instance) + suffix, payload, { timeout, signal }] as const;
    return group === undefined
      ? registry.named(election, this.where).ask(...call)
      : registry.namedGroup(group, this.where).partitions.ask(ownerKey as Key, ...call);
  }

  /** A method that a subclass has decorated again can still be called through `super`, so it needs a name of its own. */
  private nameOn(instance: object): string {
    const { owner, key, name } = this.declared;
    const newest = remoteMethodsOf(instance).findLast(({ declared }) => declared.key === key);
    const base = newest === this ? '' : `${owner.constructor.name}.`;
    return name ?? `${instance.constructor.name}.${base}${key}`;
  }
}
