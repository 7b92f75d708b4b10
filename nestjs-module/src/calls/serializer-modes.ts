/**
 * The options with which a route can hide more than the serializer does by default. The sender does not know the route, so it
 * tries the extremes of each option. Whatever one of them removes or changes is hidden wherever that option is set.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ClassTransformOptions } from 'class-transformer';
import { type Fields, isObject, serialized, transformer } from './transformer.js';

const EVERY_GROUP = Object.assign(['*'], { some: () => true, includes: () => true });

export const PROBES = {
  extraneous: [{ excludeExtraneousValues: true }],
  excludeAll: [{ strategy: 'excludeAll' }],
  version: [{ version: -Infinity }, { version: Infinity }],
  groups: [{ groups: EVERY_GROUP }],
  underscore: [{ excludePrefixes: ['_'] }],
};

export type Mode = keyof typeof PROBES;
/** The keys that lead into a field's value, without the indexes of arrays. An empty path is the whole field. */
export type Path = string[];
export type Hidden = Partial<Record<Mode, Path[]>>;

export const MODES = Object.keys(PROBES) as Mode[];

/** Such a mode shows only what has `@Expose`, and changes no value. */
export const isStrict = (mode: Mode) => mode === 'extraneous' || mode === 'excludeAll';

/** Its probe is the route's very option, so it hides no more than the route would. */
export const isExact = (mode: Mode) => isStrict(mode) || mode === 'underscore';

export function modesOf(options: ClassTransformOptions): Mode[] {
  const isSet = {
    extraneous: options.excludeExtraneousValues,
    excludeAll: options.strategy === 'excludeAll',
    version: options.version !== undefined,
    groups: options.groups?.length,
    underscore: options.excludePrefixes?.includes('_'),
  };
  return MODES.filter((mode) => isSet[mode]);
}

/** The serialized instance for each probe of the mode. It is empty where the probe tells nothing. */
export function viewsOf(instance: object, mode: Mode): Fields[] {
  if (mode === 'groups' && !(canProbeGroups ??= matchesEveryGroup())) return [{}];
  return PROBES[mode].map((options) => (serialized(instance, options) ?? {}) as Fields);
}

let canProbeGroups: boolean | undefined;

function matchesEveryGroup(): boolean {
  class Probe {
    field = true;
  }
  transformer!.Expose({ groups: ['any'] })(Probe.prototype, 'field');
  return 'field' in Object(serialized(new Probe(), { groups: EVERY_GROUP }));
}

/** The parts of `usual` that one of the views does not show. */
export function hiddenPaths(usual: unknown, views: unknown[], mode: Mode): Path[] {
  const paths = new Map<string, Path>();
  const compare = (a: unknown, b: unknown, path: Path): void => {
    if (a === undefined || a === b) return;
    if (Array.isArray(a) && Array.isArray(b) && a.length === b.length)
      a.forEach((item, index) => compare(item, b[index], path));
    else if (isObject(a) && isObject(b) && !Array.isArray(a))
      for (const key of Object.keys(a)) compare(a[key], b[key], [...path, key]);
    else if (isExact(mode) && !isObject(a) ? b === undefined : !isDeepStrictEqual(a, b))
      paths.set(JSON.stringify(path), path);
  };
  for (const view of views) compare(usual, view, []);
  return [...paths.values()];
}

export function without(value: unknown, paths: Path[]): unknown {
  if (paths.some((path) => path.length === 0)) return undefined;
  if (paths.length === 0 || !isObject(value)) return value;
  if (Array.isArray(value)) return value.map((item) => without(item, paths));
  const below = (key: string) => paths.filter((it) => it[0] === key).map((it) => it.slice(1));
  const fields = Object.entries(value).map(([key, field]) => [key, without(field, below(key))]);
  return Object.fromEntries(fields.filter(([, field]) => field !== undefined));
}
