/** Notes the serializer options of the route that makes a call, so that the sender of the result can apply those very options. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { ClassSerializerInterceptor, type ExecutionContext } from '@nestjs/common';
import { changedPackage } from 'interrex/internal';
import { shared } from '../common/shared.js';
import type { Fields } from './transformer.js';

/** The members that Nest offers to subclasses. */
interface Interceptor {
  defaultOptions?: Fields;
  getContextOptions(context: ExecutionContext): Fields | undefined;
}

/** The sender's rules are exact for these, even without the route. */
const STRICT = ['excludeExtraneousValues', 'strategy'];
const SELECTING = [...STRICT, 'version', 'groups', 'excludePrefixes'];

export const currentRoute = shared('route', () => new AsyncLocalStorage<Fields | undefined>());
const watched = shared('watched-interceptors', () => new WeakSet<object>());

export function watchRoutes(): void {
  const { prototype } = ClassSerializerInterceptor;
  if (watched.has(prototype)) return;
  if (!Reflect.has(prototype, 'getContextOptions'))
    throw changedPackage('@nestjs/core', "ClassSerializerInterceptor's getContextOptions");
  watched.add(prototype);
  const intercept = Reflect.get(prototype, 'intercept');
  prototype.intercept = function (context, next) {
    const own = this as unknown as Interceptor;
    const route = routeOf({ ...own.defaultOptions, ...own.getContextOptions(context) });
    const run = () => intercept.call(this, context, next);
    return route ? currentRoute.run(route, run) : run();
  };
}

function routeOf(options: Fields): Fields | undefined {
  const isScalar = (it: unknown) =>
    typeof it === 'string' || typeof it === 'boolean' || Number.isFinite(it);
  const sent = Object.entries(options).filter(([, it]) => [it].flat().every(isScalar));
  return sent.every(([key]) => STRICT.includes(key)) ? undefined : Object.fromEntries(sent);
}

/** A result can be cached, and then be serialized for another route. */
export function isSameRoute(route: Fields, options: Fields): boolean {
  const text = (it: unknown) => JSON.stringify(it ?? false);
  return [...SELECTING, ...Object.keys(route)].every((it) => text(route[it]) === text(options[it]));
}
