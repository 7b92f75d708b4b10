/** Decides whether two providers of one class are one provider that is listed twice. Those share their jobs. */
import { isDeepStrictEqual, types } from 'node:util';
import { type DiscoveryService, ModuleRef } from '@nestjs/core';

export type Provider = ReturnType<DiscoveryService['getProviders']>[number];

export function areCopies(a: Provider, b: Provider): boolean {
  return areAlike(a, b, []);
}

/** A class that is provided twice with different settings, as by a dynamic module, has different work to do. */
function areAlike(a: Provider | undefined, b: Provider | undefined, path: Provider[]): boolean {
  if (a === undefined || b === undefined) return a === b;
  if (a.instance === b.instance || path.includes(a) || a.instance instanceof ModuleRef) return true;
  if (a.token !== b.token) return false;
  const isClass = a.metatype && !a.inject;
  // A job's own object has state, which says nothing about its settings.
  if (!isClass) return path.length > 0 && isDeepStrictEqual(valueOf(a), valueOf(b));
  const [mine, theirs] = [dependenciesOf(a), dependenciesOf(b)];
  return (
    a.metatype === b.metatype &&
    mine.length === theirs.length &&
    mine.every((it, index) => areAlike(it, theirs[index], [...path, a]))
  );
}

/** A proxy may throw on a read, or wrap what it returns. */
function valueOf({ instance }: { instance: unknown }): unknown {
  return types.isProxy(instance) ? Object.getOwnPropertyDescriptors(instance) : instance;
}

function dependenciesOf(provider: Provider): (Provider | undefined)[] {
  const properties = [...(provider.getPropertiesMetadata() ?? [])];
  properties.sort((a, b) => String(a.key).localeCompare(String(b.key)));
  return [...(provider.getCtorMetadata() ?? []), ...properties.map(({ wrapper }) => wrapper)];
}
