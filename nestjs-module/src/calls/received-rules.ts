/** Gives a received object the serializer's rules that its sender has noted. Code still reads every field. */
import { Logger } from '@nestjs/common';
import type { TransformFnParams } from 'class-transformer';
import { LOG_CONTEXT } from '../common/constants.js';
import { isSameRoute } from './route-options.js';
import { isExact, type Mode, modesOf, without } from './serializer-modes.js';
import { isEmpty, type Rules } from './serializer-rules.js';
import { type Fields, IS_PROBE, isObject, serialized, transformer } from './transformer.js';
import { noteClass } from './typed-routes.js';

const LIST_CLASS = 'List its class in the option classes of the remote method.';
const UPGRADE =
  'The call was answered by Interrex 0.5, so this lasts until that instance is upgraded.';

/** For each received object: its rules, and the JSON that its changed fields had on arrival. */
const received = new WeakMap<object, { rules: Rules; json: Map<string, string> }>();
/** By the names in their rules. */
const prototypes = new Map<string, object>();

/** The `constructor` of an otherwise plain copy. `excludeExtraneousValues` empties an instance, but not a plain object. */
export class Undecorated {}

export const receivedRules = (object: object) => received.get(object)?.rules;

export function applyRules(object: object, rules: Rules): void {
  if (transformer === undefined) return;
  if (isEmpty(rules)) {
    if (!Object.hasOwn(object, 'constructor'))
      Object.defineProperty(object, 'constructor', {
        value: Undecorated,
        writable: true,
        configurable: true,
      });
    return;
  }
  const { excluded, exposed, hidden = {}, absent = [], route } = rules;
  const changed = Object.keys(rules.changed);
  const transformed = Object.keys({ ...rules.changed, ...hidden, ...route?.changed }).map(
    (key) => [key, Object.keys(hidden[key] ?? {})] as [string, Mode[]],
  );
  Object.setPrototypeOf(
    object,
    prototypeFor([...excluded, ...absent], exposed, transformed, rules.isClosed),
  );
  // A field that JSON has dropped must keep its rule if this object travels on.
  for (const key of [...excluded, ...changed].filter((it) => !Object.hasOwn(object, it)))
    Object.defineProperty(object, key, { enumerable: true, writable: true, configurable: true });
  const fixed = Object.keys({ ...rules.changed, ...route?.changed });
  const json = new Map(fixed.map((key) => [key, JSON.stringify((object as Fields)[key])]));
  received.set(object, { rules, json });
  if (rules.bases || rules.name) noteClass(object, rules);
}

function prototypeFor(
  excluded: string[],
  exposed: string[],
  transformed: [string, Mode[]][],
  isClosed = false,
): object {
  const id = JSON.stringify([excluded, exposed, transformed, isClosed]);
  if (prototypes.has(id)) return prototypes.get(id)!;
  const { Exclude, Expose, Transform } = transformer!;
  const { prototype } = class RemoteObject {};
  if (isClosed) Exclude()(prototype.constructor);
  for (const key of excluded) Exclude({ toPlainOnly: true })(prototype, key);
  for (const key of exposed) Expose()(prototype, key);
  // In every direction: for @SerializeOptions({ type }), the serializer first makes a copy, which is not in `received`.
  for (const [key, modes] of transformed) Transform(serializerOf(key, modes))(prototype, key);
  prototypes.set(id, prototype);
  return prototype;
}

function serializerOf(key: string, dependsOn: Mode[]) {
  let hasWarned = false;
  const warn = (problem: string, remedy = LIST_CLASS): undefined => {
    if (!hasWarned)
      new Logger(LOG_CONTEXT).warn(`the field ${key} is left out${problem}. ${remedy}`);
    hasWarned = true;
  };
  return ({ obj, value, options }: TransformFnParams): unknown => {
    const modes = options ? modesOf(options) : dependsOn; // early versions pass no options
    const hiding = modes.filter((mode) => dependsOn.includes(mode));
    const { rules, json } = received.get(obj) ?? {};
    const warnOfOptions = () =>
      IS_PROBE in Object(options)
        ? undefined
        : warn(
            ", or a part of it is: the route's serializer options may hide it, and its class did not travel with the call",
            rules?.isFromOldLeader && UPGRADE,
          );
    if (!rules || !json) return hiding.length > 0 ? warnOfOptions() : value;
    const route =
      rules.route && isSameRoute(rules.route.options, { ...options }) ? rules.route : undefined;
    if (route?.kept.includes(key)) return value;
    const exact = route?.changed[key];
    if (exact?.length === 0) return undefined;
    const isChanged = Object.hasOwn(rules.changed, key);
    if ((isChanged || exact) && JSON.stringify(obj[key]) !== json.get(key))
      return warn(
        ': it has changed since a remote call, and its @Transform or @Type did not travel with it',
      );
    if (exact) return modes.includes('excludeAll') ? exposing(exact[0]) : exact[0];
    if (rules.isFromOldLeader && hiding.length > 0) return warnOfOptions();
    const prefixes = (options?.excludePrefixes ?? []).filter(
      (it) => it !== '_' || rules.isFromOldLeader,
    );
    const [, former = []] = rules.former?.find(([it]) => it === key) ?? [];
    if (prefixes.some((it) => former.some((name) => name.startsWith(it)))) return warnOfOptions();
    if (!isChanged && (modes.length === 0 || rules.isFromOldLeader || !rules.hidden?.[key]))
      return value;
    const usual = isChanged ? rules.changed[key] : serialized(obj[key]);
    if (!hiding.every(isExact)) warnOfOptions();
    const shown = without(
      usual,
      hiding.flatMap((mode) => rules.hidden![key]![mode]!),
    );
    return modes.includes('excludeAll') && rules.hidden ? exposing(shown) : shown;
  };
}

/** The serializer runs again on what a rule returns, and `excludeAll` would empty its plain objects. */
function exposing(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(exposing);
  if (!isObject(value)) return value;
  const copy = Object.fromEntries(Object.entries(value).map(([key, it]) => [key, exposing(it)]));
  return Object.setPrototypeOf(copy, prototypeFor([], Object.keys(copy), []));
}
