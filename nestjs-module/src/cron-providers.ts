/**
 * Finds what `@nestjs/schedule` has made of one `@LeaderCron` method: a timer for each provider that has the method, in
 * each copy of `ScheduleModule`. It also decides which of those providers are one provider listed twice.
 */
import { isDeepStrictEqual } from 'node:util';
import { DiscoveryService, ModuleRef, ModulesContainer } from '@nestjs/core';
import { SchedulerRegistry } from '@nestjs/schedule';
import type { CronJob } from './cron-times.js';

type Provider = ReturnType<DiscoveryService['getProviders']>[number];

export class CronProviders {
  private readonly discovery: DiscoveryService;
  /** In the order in which `@nestjs/schedule` makes their timers. */
  private readonly providers: Provider[];

  constructor(module: ModuleRef, hasMethod: (instance: object) => boolean) {
    this.discovery = new DiscoveryService(module.get(ModulesContainer, { strict: false }));
    this.providers = [...this.discovery.getControllers(), ...this.discovery.getProviders()].filter(
      (it) => it.instance && it.isDependencyTreeStatic() && hasMethod(it.instance as object),
    );
  }

  /** The instances that share a job with this one, itself included. Empty if it is no singleton of the application. */
  copiesOf(instance: object): object[] {
    const own = this.providers.filter((it) => it.instance === instance);
    const copies = this.providers.filter((it) => own.some((one) => areAlike(one, it, [])));
    return [...new Set(copies.map((it) => it.instance as object))];
  }

  get registries(): SchedulerRegistry[] {
    const found = this.discovery.getProviders().filter(({ token }) => token === SchedulerRegistry);
    return found.map(({ instance }) => instance as SchedulerRegistry);
  }

  /** An unnamed timer gets a random name from Nest, so it is known by its `context`. */
  timersOf(instances: object[], name: string | undefined, context: object): CronJob[] {
    // Before version 12, the last provider replaces the others' timers of the same name.
    const owners = name ? this.providers.slice(-1) : this.providers;
    return this.registries.flatMap((registry) =>
      [...registry.getCronJobs()]
        .filter(([key, timer]) => (name ? key === name : (timer.context as unknown) === context))
        .filter((_, index) => instances.includes(owners[index]?.instance as object))
        .map(([, timer]) => timer),
    );
  }
}

/** A class that is provided twice with different settings, as by a dynamic module, has different work to do. */
function areAlike(a: Provider | undefined, b: Provider | undefined, path: Provider[]): boolean {
  if (a === undefined || b === undefined) return a === b;
  if (a.instance === b.instance || path.includes(a) || a.instance instanceof ModuleRef) return true;
  if (a.token !== b.token) return false;
  const isClass = a.metatype && !a.inject;
  // A job's own object has state, which says nothing about its settings.
  if (!isClass) return path.length > 0 && isDeepStrictEqual(a.instance, b.instance);
  const [mine, theirs] = [dependenciesOf(a), dependenciesOf(b)];
  return (
    a.metatype === b.metatype &&
    mine.length === theirs.length &&
    mine.every((it, index) => areAlike(it, theirs[index], [...path, a]))
  );
}

function dependenciesOf(provider: Provider): (Provider | undefined)[] {
  const properties = [...(provider.getPropertiesMetadata() ?? [])];
  properties.sort((a, b) => String(a.key).localeCompare(String(b.key)));
  return [...(provider.getCtorMetadata() ?? []), ...properties.map(({ wrapper }) => wrapper)];
}
