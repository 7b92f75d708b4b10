/**
 * The effect of class-transformer's decorators on an instance whose class is not declared. The sender notes which fields its
 * serializer would omit or change, and `received-rules.ts` gives the copy rules with that effect. In doubt, a field is hidden.
 */
import { isDeepStrictEqual } from 'node:util';
import { prototypeChain } from '../common/metadata.js';
import { formerNames } from './former-names.js';
import {
  type Hidden,
  hiddenPaths,
  isStrict,
  type Mode,
  MODES,
  PROBES,
  viewsOf,
} from './serializer-modes.js';
import { declaredFields, type Fields, isObject, serialized, transformer } from './transformer.js';

export interface Rules {
  readonly excluded: string[];
  /** What remains under `excludeExtraneousValues`. */
  readonly exposed: string[];
  /** The serialized value of each field that has another. */
  readonly changed: Fields;
  /** The fields that depend on a route's options. A member of 0.5 neither sends nor reads this. */
  readonly hidden?: Record<string, Hidden>;
  /** The names that each field or its parts may have had before they were renamed. */
  readonly former?: [string, string[]][];
  /** The names of the class's base classes. */
  readonly bases?: string[];
  /** The class's name, if it has changed fields. */
  readonly name?: string;
  /** Hidden fields that the instance lacks, and that the receiver might add. */
  readonly absent?: string[];
  /** The class shows only its exposed fields. */
  readonly isClosed?: true;
  /** The fields under the options of the calling route. A changed one has a list of its value, which is empty if it is hidden. */
  readonly route?: { options: Fields; kept: string[]; changed: Record<string, unknown[]> };
  /** Set by the receiver. `hidden` then has whole fields only, and nested objects keep their own rules. */
  readonly isFromOldLeader?: true;
}

export function isEmpty(rules: Rules): boolean {
  const { excluded, exposed, changed, hidden, absent, isClosed, route } = rules;
  const transformed = Object.keys({ ...changed, ...hidden, ...route?.changed });
  return excluded.length + exposed.length + transformed.length === 0 && !absent && !isClosed;
}

/**
 * @param json - what JSON takes from the instance: the result of its `toJSON`, or the instance itself
 * @param carried - the rules with which the instance has itself arrived
 */
export function rulesOf(instance: object, json: object, carried?: Rules): Rules | undefined {
  if (transformer === undefined) return undefined;
  const plain = serialized(instance) as Fields | undefined;
  const views = new Map(MODES.map((mode) => [mode, viewsOf(instance, mode)]));
  const exposed = Object.keys(views.get('extraneous')![0]!);
  const sent: Fields = { ...json };
  // The serializer ignores toJSON, which should keep its effect on a class without rules.
  const hasNoRules =
    instance !== json && plain && isDeepStrictEqual(plain, serialized(instance, {}, false));
  const kept = hasNoRules ? undefined : plain;
  const isDropped = (key: string) =>
    sent[key] === undefined ? !Object.hasOwn(kept!, key) : kept![key] === undefined;
  const excluded = Object.keys(sent).filter(
    kept ? isDropped : (key) => isExcluded(instance, key) || (!plain && isMasked(instance, key)),
  );
  const changed: [string, unknown][] = [];
  const hidden: [string, Hidden][] = [];
  const former = new Map(carried?.former);
  for (const [key, value] of Object.entries(kept ?? sent)) {
    if (value === undefined || excluded.includes(key)) continue;
    const isAsSent = isDeepStrictEqual(plain?.[key], serialized(sent[key]));
    if (kept && !isAsSent) changed.push([key, value]);
    const keepsOwnRules = isAsSent && instance === json;
    if (kept && !keepsOwnRules && !former.has(key)) {
      const names = formerNames(instance as Fields, kept, key);
      if (names.length > 0) former.set(key, names);
    }
    const modes = MODES.filter((mode) =>
      mode === 'underscore'
        ? kept && !key.startsWith('_')
        : !isStrict(mode) || exposed.includes(key),
    );
    const shown = (mode: Mode) => views.get(mode)!.map((view) => view[key]);
    const followsOwnRules = (mode: Mode) =>
      isDeepStrictEqual(
        shown(mode),
        PROBES[mode].map((it) => serialized(sent[key], it)),
      );
    if (isAsSent && !former.has(key) && modes.every(followsOwnRules)) continue;
    const pathsIn = (mode: Mode) => {
      if (plain === undefined) {
        const alone = withOnly(instance, { [key]: (instance as Fields)[key] });
        const usual = serialized(alone);
        return viewsOf(alone, mode).every((view) => isDeepStrictEqual(view, usual)) ? [] : [[]];
      }
      if (kept || isAsSent) return hiddenPaths(plain[key], shown(mode), mode);
      // toJSON may have made this value from any field.
      return views.get(mode)!.every((view) => isDeepStrictEqual(view, plain)) ? [] : [[]];
    };
    const paths = modes.map((it) => [it, pathsIn(it)] as const).filter(([, it]) => it.length > 0);
    if (isAsSent || paths.length > 0) hidden.push([key, Object.fromEntries(paths)]);
  }
  const declared = declaredFields(instance);
  const absent: string[] = [];
  for (const key of declared.keys) {
    if (sent[key] !== undefined || plain?.[key] !== undefined || excluded.includes(key)) continue;
    const lacks = (view: Fields) => !Object.hasOwn(view, key);
    if (plain ? lacks(plain) : isExcluded(instance, key)) absent.push(key);
    else if (carried?.hidden?.[key]?.version || views.get('version')!.some(lacks))
      hidden.push([key, { version: [[]] }]);
  }
  const isClosed =
    declared.isClosed && kept && Object.keys(kept).every((it) => exposed.includes(it));
  const chain = [...prototypeChain(Reflect.getPrototypeOf(instance))];
  const bases = carried?.bases ?? chain.slice(1).map((it) => it.constructor.name);
  return {
    excluded,
    exposed,
    changed: Object.fromEntries(changed),
    hidden: Object.fromEntries(hidden),
    ...(former.size > 0 && { former: [...former] }),
    ...(bases.length > 0 && { bases }),
    ...(changed.length > 0 && { name: carried?.name ?? chain[0]?.constructor.name ?? '' }),
    ...(absent.length > 0 && { absent }),
    ...(isClosed && { isClosed }),
  };
}

function withOnly(instance: object, fields: Fields): object {
  return Object.setPrototypeOf(fields, Reflect.getPrototypeOf(instance));
}

const serializedAs = (instance: object, fields: Fields) =>
  serialized(withOnly(instance, fields)) as Fields | undefined;

/** Tries the class on a placeholder. A field whose rule throws has been read, so it is not excluded. */
function isExcluded(instance: object, key: string): boolean {
  const plain = serializedAs(instance, { [key]: '' });
  return plain !== undefined && !Object.hasOwn(plain, key);
}

/** For an instance on which some rule throws. True also if that rule keeps this field from being tried alone. */
function isMasked(instance: object, key: string): boolean {
  const value = (instance as Fields)[key];
  const plain = serializedAs(instance, { [key]: value });
  return plain ? !isDeepStrictEqual(plain[key], serialized(value)) : !serializedAs(instance, {});
}

/** A caller of 0.5 cannot hide a field on some routes only. */
export function forOldCaller({ excluded, exposed, changed, hidden = {} }: Rules): Rules {
  const depends = Object.keys(hidden).filter((key) => hidden[key]!.version || hidden[key]!.groups);
  return {
    excluded: [...excluded, ...depends],
    exposed: exposed.filter((key) => !hidden[key]?.extraneous && !hidden[key]?.excludeAll),
    changed,
  };
}

/** A leader of 0.5 does not say what depends on a route's options, so everything that can is hidden. */
export function fromOldLeader(rules: Rules, object: object, withRules: Set<unknown>): Rules {
  const lacksRules = (value: unknown): boolean =>
    Array.isArray(value) ? value.some(lacksRules) : isObject(value) && !withRules.has(value);
  const hidden = Object.entries({ ...object, ...rules.changed }).map(([key, value]) => {
    const ofField: Mode[] = rules.exposed.includes(key) ? ['groups', 'version'] : ['groups'];
    const modes = lacksRules(value) ? MODES.filter((it) => it !== 'underscore') : ofField;
    return [key, Object.fromEntries(modes.map((mode) => [mode, [[]]]))];
  });
  const plain: Fields = { ...object, ...rules.changed };
  for (const key of rules.excluded) Reflect.deleteProperty(plain, key);
  const former: Rules['former'] = Object.keys(rules.changed).map((key) => [
    key,
    formerNames(object as Fields, plain, key),
  ]);
  return { ...rules, hidden: Object.fromEntries(hidden), former, isFromOldLeader: true };
}

/** The fields that the class hides or masks, on all routes or for a version or a group. */
export function protectedKeys(instance: object): string[] {
  const rules = rulesOf(instance, instance);
  if (rules === undefined) return [];
  const { excluded, changed } = forOldCaller(rules);
  const isChanged = (key: string) =>
    Object.hasOwn(changed, key) &&
    JSON.stringify(changed[key]) !== JSON.stringify((instance as Fields)[key]);
  return Object.keys(instance).filter((key) => excluded.includes(key) || isChanged(key));
}
