/**
 * Moves the forwarding of a remote method outside the decorators that stand above it. They then run once, where the method
 * runs. On the caller, a transaction would cover nothing, and hold a connection that the leader may need.
 */
import { Logger } from '@nestjs/common';
import { LOG_CONTEXT } from './constants.js';
import type { Method } from './instance-state.js';

const PENDING = Symbol.for('interrex:outer-decorators');

interface Pending {
  /** The last function that a decorator of this package has left. */
  own: Method;
  enclose: ((decorated: Method) => Method) | undefined;
}

/** Once all decorators have run, replaces the method by what `enclose` returns, if any has wrapped `own`. */
export function encloseOuterDecorators(
  target: object,
  key: string | symbol,
  own: Method,
  where: string,
  enclose: (decorated: Method) => Method,
): void {
  const pending: Pending = { own, enclose };
  Reflect.defineMetadata(PENDING, pending, target, key);
  // Classes are decorated synchronously, and Nest awaits before it creates one or reads its routes.
  void Promise.resolve().then(() => {
    if (Reflect.getOwnMetadata(PENDING, target, key) !== pending) return;
    const method = Object.getOwnPropertyDescriptor(target, key)?.value as Method | undefined;
    if (method === pending.own) return;
    const value = method && pending.enclose?.(method);
    if (value && Reflect.defineProperty(target, key, { value })) return;
    new Logger(LOG_CONTEXT).warn(
      `${where}: a decorator above it runs on the caller, so a transaction there does not cover the method. ` +
        'Move that decorator below.',
    );
  });
}

/** Wraps a method for a decorator of this package, which has to stay on the caller: `@LeaderOnly` decides who calls. */
export function wrapOnCaller(
  target: object,
  key: string | symbol,
  method: Method,
  wrap: (method: Method) => Method,
): Method {
  const pending = Reflect.getOwnMetadata(PENDING, target, key) as Pending | undefined;
  if (pending === undefined) return wrap(method);
  const { own, enclose } = pending;
  pending.enclose = undefined;
  return (pending.own = wrap(enclose && method !== own ? enclose(method) : method));
}
