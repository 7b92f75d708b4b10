/**
 * Carries the effect of class-transformer's decorators to another instance. A class does not survive JSON, so the sender
 * notes which fields its serializer would omit or change, and the receiver gives its copy rules with the same effect.
 * Code on the receiver still reads every field, as it would from the original.
 */
import { isDeepStrictEqual, types } from 'node:util';
import { Logger } from '@nestjs/common';
import { LOG_CONTEXT } from '../common/constants.js';

type Fields = Record<string, unknown>;
type Transformer = Pick<
  typeof import('class-transformer'),
  'classToPlain' | 'Exclude' | 'Expose' | 'Transform'
>;

export interface Rules {
  readonly excluded: string[];
  /** What remains under `excludeExtraneousValues`. */
  readonly exposed: string[];
  /** The serialized value of each field that has another. */
  readonly changed: Fields;
}

let transformer: Transformer | undefined;
let loading: Promise<void> | undefined;

/** The package is optional. An application without it has no such decorators. */
export function loadTransformer(): Promise<void> {
  const load = async () => {
    try {
      if (typeof require !== 'function') transformer = await import('class-transformer');
      // eslint-disable-next-line @typescript-eslint/no-require-imports -- Jest can't import() in what it requires
      else transformer = require('class-transformer') as Transformer;
    } catch {
      // Each class that then loses its rules is named in a warning.
    }
  };
  return (loading ??= load());
}

/** @param json - what JSON takes from the instance: the result of its `toJSON`, or the instance itself */
export function rulesOf(instance: object, json: object): Rules | undefined {
  if (transformer === undefined) return undefined;
  const plain = serialized(instance) as Fields | undefined;
  const exposed = Object.keys(serialized(instance, { excludeExtraneousValues: true }) ?? {});
  const sent: Fields = { ...json };
  // The serializer ignores toJSON, which should keep its effect on a class without rules.
  const hasNoRules =
    instance !== json && plain && isDeepStrictEqual(plain, serialized(instance, {}, false));
  const kept = hasNoRules ? undefined : plain;
  const isDropped = (key: string) =>
    sent[key] === undefined ? !Object.hasOwn(kept!, key) : kept![key] === undefined;
  const excluded = kept ? Object.keys(sent).filter(isDropped) : excludedKeys(instance, json);
  const changed = Object.entries(kept ?? {}).filter(
    ([key, value]) => value !== undefined && !isDeepStrictEqual(value, serialized(sent[key])),
  );
  const isEmpty = excluded.length + exposed.length + changed.length === 0;
  return isEmpty ? undefined : { excluded, exposed, changed: Object.fromEntries(changed) };
}

/** Undefined if a rule throws, as one that parses requests may. */
function serialized(value: unknown, options = {}, keepsClasses = true): unknown {
  if (typeof value !== 'object' || value === null) return value;
  try {
    return transformer!.classToPlain(dataOf(value, keepsClasses, []), options); // the name that every version has
  } catch {
    return undefined;
  }
}

/** Without function-valued fields, which the serializer would call. What needs no change is not copied. */
function dataOf(value: unknown, keepsClasses: boolean, path: unknown[]): unknown {
  if (typeof value === 'function') return undefined;
  if (Object(value) !== value || types.isDate(value) || ArrayBuffer.isView(value)) return value;
  if (path.includes(value)) throw new RangeError('a cycle');
  const fields = Object.entries(value as Fields).map(
    ([key, field]) => [key, dataOf(field, keepsClasses, [...path, value])] as const,
  );
  if (keepsClasses && fields.every(([key, field]) => Object.is(field, (value as Fields)[key])))
    return value;
  if (Array.isArray(value)) return fields.map(([, field]) => field);
  return Object.setPrototypeOf(
    Object.fromEntries(fields),
    Object.getPrototypeOf(keepsClasses ? value : {}),
  );
}

/** Tries the class on placeholders. A field whose rule throws has been read, so it is not excluded. */
function excludedKeys(instance: object, json: object): string[] {
  return Object.keys(json).filter((key) => {
    const probe: unknown = Object.setPrototypeOf({ [key]: '' }, Reflect.getPrototypeOf(instance));
    const plain = serialized(probe);
    return plain !== undefined && !Object.hasOwn(Object(plain), key);
  });
}

/** For each changed field of a received object: its JSON on arrival, and its serialized value. */
const received = new WeakMap<object, Map<string, { json: string; value: unknown }>>();
/** By the names in their rules. */
const prototypes = new Map<string, object>();

export function applyRules(object: object, { excluded, exposed, changed }: Rules): void {
  if (transformer === undefined) return;
  const names = [excluded, exposed, Object.keys(changed)] as const;
  const id = JSON.stringify(names);
  if (!prototypes.has(id)) prototypes.set(id, createPrototype(transformer, ...names));
  Object.setPrototypeOf(object, prototypes.get(id)!);
  // A field that JSON has dropped must keep its rule if this object travels on.
  for (const key of [...excluded, ...Object.keys(changed)].filter(
    (it) => !Object.hasOwn(object, it),
  ))
    Object.defineProperty(object, key, { enumerable: true, writable: true, configurable: true });
  const jsonOf = (key: string) => JSON.stringify((object as Fields)[key]);
  received.set(
    object,
    new Map(Object.entries(changed).map(([key, value]) => [key, { json: jsonOf(key), value }])),
  );
}

function createPrototype(
  { Exclude, Expose, Transform }: Transformer,
  excluded: string[],
  exposed: string[],
  changed: string[],
): object {
  const { prototype } = class RemoteObject {};
  for (const key of excluded) Exclude({ toPlainOnly: true })(prototype, key);
  for (const key of exposed) Expose()(prototype, key);
  // In every direction: for @SerializeOptions({ type }), the serializer first makes a copy, which is not in `received`.
  for (const key of changed) Transform(serializerOf(key))(prototype, key);
  return prototype;
}

function serializerOf(key: string) {
  let hasWarned = false;
  return ({ obj, value }: { obj: Fields; value: unknown }): unknown => {
    const rule = received.get(obj)?.get(key);
    if (rule === undefined) return value;
    if (JSON.stringify(obj[key]) === rule.json) return rule.value;
    if (!hasWarned)
      new Logger(LOG_CONTEXT).warn(
        `the field ${key} is left out: it has changed since a remote call, and its @Transform or @Type did not ` +
          'travel with it. Create the instance where it is changed, with plainToInstance().',
      );
    hasWarned = true;
    return undefined;
  };
}
