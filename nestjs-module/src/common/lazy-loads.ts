/**
 * Follows the loads of lazy modules, for which Nest calls no hook. Nest lists a provider before it has constructed it, with a
 * placeholder as its instance, and no method may be tied to that.
 */
import type { DiscoveryService, LazyModuleLoader } from '@nestjs/core';
import { STATIC_CONTEXT } from '@nestjs/core/injector/constants.js';
import type { Provider } from './provider-copies.js';

export class LazyLoads {
  /** Failed loads included, because Nest may keep their placeholders. */
  private unfinished = 0;
  private readonly loaded: Set<Provider['host']>;
  /** Nest keeps a module that `onLoad` has refused, so a second load would succeed. */
  private readonly refused = new Map<Provider['host'], unknown>();
  onLoad: (() => Promise<void>) | undefined;

  constructor(discovery: DiscoveryService, loader: LazyModuleLoader) {
    this.loaded = new Set(discovery.getProviders().map(({ host }) => host));
    const load = loader.load.bind(loader);
    loader.load = async (...args) => {
      this.unfinished++;
      const reference = await load(...args);
      this.unfinished--;
      const module = discovery.getProviders().find(({ instance }) => instance === reference)?.host;
      if (this.refused.has(module)) throw this.refused.get(module);
      this.add(module);
      await this.onLoad?.().catch((error: unknown) => {
        if (module) this.refused.set(module, error);
        throw error;
      });
      return reference;
    };
  }

  /** A loaded module can have placeholders too: Nest 10 makes its providers anew for a second load. */
  isReady(provider: Provider): boolean {
    if (this.unfinished === 0) return true;
    return this.loaded.has(provider.host) && isConstructed(provider);
  }

  private add(module: Provider['host']): void {
    if (module === undefined || this.loaded.has(module)) return;
    this.loaded.add(module);
    for (const imported of module.imports) this.add(imported);
  }
}

export function isConstructed(provider: Provider): boolean {
  return provider.getInstanceByContextId(STATIC_CONTEXT).isResolved === true;
}
