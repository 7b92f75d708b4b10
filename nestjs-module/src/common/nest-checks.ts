/** Verifies at boot the undocumented members of `@nestjs/core` that this package uses. It never goes by a version or a class's name. */
import { changedPackage } from 'interrex/internal';
import { isConstructed } from './lazy-loads.js';
import type { Provider } from './provider-copies.js';

const METHODS = [
  'getCtorMetadata',
  'getPropertiesMetadata',
  'getInstanceByContextId',
  'isDependencyTreeStatic',
] as const;

export function setDistance(module: { distance: number }, distance: number): void {
  // From Nest 12.8, this outranks the distance, and Nest assigns it to whatever a global module injects from.
  Object.defineProperty(module, 'hooksPriority', {
    get: () => distance,
    set() {},
    configurable: true,
  });
  const exists = typeof module.distance === 'number';
  if (exists && Reflect.set(module, 'distance', distance) && module.distance === distance) return;
  throw changedPackage(
    '@nestjs/core',
    "a module's distance, which makes leader work end before providers are destroyed",
  );
}

/** @param provider - one that Nest has constructed */
export function checkProvider(provider: Provider): void {
  const missing = METHODS.find((it) => typeof provider[it] !== 'function');
  if (missing || !isConstructed(provider))
    throw changedPackage('@nestjs/core', `a provider's ${missing ?? 'isResolved'}`);
  if (
    typeof provider.isTransient !== 'boolean' ||
    !provider.host?.imports ||
    !provider.host.exports
  )
    throw changedPackage('@nestjs/core', "a provider's isTransient and host");
}
