/** Which fields an instance's class hides from a response. Where only a rule's function knows, class-transformer is run. */
import { isDeepStrictEqual, types } from 'node:util';
import { hasRules, type Rule, rulesOf, transformer } from './transformer.js';

export type Fields = Record<string, unknown>;

/** class-transformer's `TransformationType.CLASS_TO_PLAIN`. */
const TO_PLAIN = 1;
const EVERY_GROUP = Object.assign(['*'], { some: () => true, includes: () => true });
/** A route without options, and the extremes of the options that select fields. */
const ROUTES = [{}, { version: -Infinity }, { version: Infinity }, { groups: EVERY_GROUP }];

/**
 * The fields that the class hides, renames or masks, on all routes or for a version or a group. A caller deletes those that
 * only the leader protects, so every release must find the same ones for the same class.
 */
export function protectedKeys(instance: Fields): string[] {
  if (!hasRules(instance)) return [];
  const views = viewsOf(instance);
  const throws = serialized(instance, {}) === undefined;
  return Object.keys(instance).filter((key) => {
    const all = views(key);
    if (isChanged(all, key, instance[key])) return true;
    // Where a rule throws, any difference counts, also between routes or one that JSON does not show.
    const isAsSent = () => isDeepStrictEqual(all[0]![key], serialized(instance[key], {}));
    return throws && !(isAsSent() && all.every((view) => isDeepStrictEqual(view, all[0])));
  });
}

/**
 * During a deploy, the sender's class can have a hidden field of which this release of the class knows nothing.
 * The `needed` fields stay readable, but a serializer does not find them.
 */
export function dropUnprotected(instance: Fields, keys: string[], needed: string[] = []): void {
  const own = keys.length > 0 ? protectedKeys(instance) : [];
  for (const key of keys.filter((it) => !own.includes(it))) {
    if (needed.includes(key)) Object.defineProperty(instance, key, { enumerable: false });
    else Reflect.deleteProperty(instance, key);
  }
}

/** The value's JSON, without the protected fields of any instance in it. */
export function withoutProtected(value: object): unknown {
  const keysOf = new Map<unknown, string[]>();
  const text = JSON.stringify(value, function (this: Fields, key, json: unknown) {
    if (keysOf.get(this)?.includes(key)) return undefined;
    const original = this[key];
    if (Object(original) === original) keysOf.set(json, protectedKeys(original as Fields));
    return json;
  });
  return JSON.parse(text);
}

/** Unlike {@link protectedKeys}, this passes the rules with which a DTO parses and renames the fields of a request. */
export function hidesFields(instance: Fields): boolean {
  const rules = rulesOf(Reflect.getPrototypeOf(instance));
  if (rules.some((rule) => isForResponses(rule) || readsRoute(rule, instance))) return true;
  // An @Expose that renames nothing only serves to hide the other fields.
  const selects = rules.some(
    ({ kind, propertyName, options }) =>
      kind === 'expose' && propertyName && !options?.name && !options?.toClassOnly,
  );
  if (selects && !exposesAll(instance)) return true;
  return rules.some(({ kind, propertyName: key = '', options }) => {
    const value = instance[key];
    const canMask = kind === 'transform' || (kind === 'type' && typeof value === 'object');
    if (!canMask || options?.toClassOnly || value === undefined) return false;
    const exposed = rules.find((it) => it.kind === 'expose' && it.propertyName === key);
    const name = exposed?.options?.name ?? key;
    const views = viewsOf(instance)(key);
    // A parser may throw on its own output, or, like `value === 'true'`, give it back only for its text.
    if (!views[0] || !isChanged(views, name, value)) return false;
    if (typeof value === 'object') return true;
    const asText = withFields(instance, { ...instance, [key]: String(value) });
    return viewsOf(asText)(key)[0]?.[name] !== value;
  });
}

/** Whether a route with `excludeExtraneousValues` shows every field. */
export function exposesAll(instance: Fields): boolean {
  const rules = rulesOf(Reflect.getPrototypeOf(instance)).filter(({ kind }) => kind === 'expose');
  return Object.keys(instance).every(
    (key) => instance[key] === undefined || rules.some((it) => it.propertyName === key),
  );
}

/** No set of routes would find every version or group for which such a `@Transform` hides its field. */
function readsRoute({ transformFn, propertyName: key = '', options }: Rule, obj: Fields): boolean {
  if (!transformFn || options?.toClassOnly || obj[key] === undefined) return false;
  let isRead = false;
  try {
    transformFn({
      value: obj[key],
      key,
      obj,
      type: TO_PLAIN,
      get options() {
        isRead = true;
        return {};
      },
    });
  } catch {
    // A parser may throw on its own output.
  }
  return isRead;
}

function isForResponses({ kind, options = {} }: Rule): boolean {
  const { groups, since, until, toPlainOnly, toClassOnly } = options;
  const dependsOnRoute = Boolean(groups?.length || since || until);
  if (kind === 'expose') return dependsOnRoute;
  if (toClassOnly && !toPlainOnly) return false;
  return kind === 'exclude' || (kind === 'transform' && (toPlainOnly || dependsOnRoute));
}

/** The response of each route, undefined if a rule throws. */
type Views = (Fields | undefined)[];

/** If one field's rule throws, each field is serialized alone. */
function viewsOf(instance: Fields): (key: string) => Views {
  const onRoutes = (it: Fields) => ROUTES.map((route) => serialized(it, route)) as Views;
  const whole = onRoutes(instance);
  return (key) => (whole[0] ? whole : onRoutes(withFields(instance, { [key]: instance[key] })));
}

/** What the rules of a nested instance change does not count, because they travel with that instance. */
function isChanged(views: Views, name: string, value: unknown): boolean {
  return views.some((view, at) => {
    if (view === undefined) return true;
    const shown = view[name];
    if (isDeepStrictEqual(shown, serialized(value, ROUTES[at]!))) return false;
    try {
      return JSON.stringify(shown) !== JSON.stringify(value);
    } catch {
      return true; // an error's field may be a BigInt
    }
  });
}

const withFields = (instance: object, fields: Fields): Fields =>
  Object.setPrototypeOf(fields, Reflect.getPrototypeOf(instance));

/** Undefined if a rule throws, as one that parses requests may. */
function serialized(value: unknown, route: object): unknown {
  try {
    return transformer!.classToPlain(withoutFunctions(value, []), route); // the name that every version has
  } catch {
    return undefined;
  }
}

/** The serializer would call a field that is a function. What has none is not copied, and so keeps its `#private` fields. */
function withoutFunctions(value: unknown, path: unknown[]): unknown {
  if (typeof value === 'function') return undefined;
  if (Object(value) !== value || types.isDate(value) || ArrayBuffer.isView(value)) return value;
  if (path.includes(value)) throw new RangeError('a cycle');
  const fields = Object.entries(value as Fields).map(
    ([key, field]) => [key, withoutFunctions(field, [...path, value])] as const,
  );
  if (fields.every(([key, field]) => Object.is(field, (value as Fields)[key]))) return value;
  if (Array.isArray(value)) return fields.map(([, field]) => field);
  return withFields(value as object, Object.fromEntries(fields));
}
