/** The part of a result's rules that depends on the caller's request: on its route's options, or on its context. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { isDeepStrictEqual } from 'node:util';
import { receivedRules } from './received-rules.js';
import type { Rules } from './serializer-rules.js';
import { type Fields, serialized } from './transformer.js';

/** Adds what the serializer makes of each field under the route's options. */
export function forRoute(rules: Rules, instance: object, json: object, options: Fields): Rules {
  const view = serialized(instance, { ...options, exposeUnsetFields: true }) as Fields | undefined;
  const plain = serialized(instance) as Fields | undefined;
  if (!view || !plain) return rules;
  const kept: string[] = [];
  const changed: [string, unknown[]][] = [];
  for (const key of Object.keys(plain).filter((it) => !rules.excluded.includes(it))) {
    const sent = (json as Fields)[key];
    const isChanged = Object.hasOwn(rules.changed, key);
    // The toJSON of a class without rules keeps its effect.
    if (instance !== json && !isChanged && !isDeepStrictEqual(plain[key], serialized(sent)))
      continue;
    // For a relayed field without a value, the view does not show whether the route hides it.
    const carried = sent === undefined && receivedRules(instance);
    if (carried && !isChanged && !carried.route?.kept.includes(key)) continue;
    const asSent = serialized(sent, { ...options, exposeUnsetFields: true });
    if (!isChanged && Object.hasOwn(view, key) && isDeepStrictEqual(view[key], asSent))
      kept.push(key);
    else changed.push([key, view[key] === undefined ? [] : [view[key]]]);
  }
  return { ...rules, route: { options, kept, changed: Object.fromEntries(changed) } };
}

/** The fields whose `@Transform` or getter reads an `AsyncLocalStorage`, which does not have the caller's request here. */
export function contextualKeys(rules: Rules, instance: object, json: object): string[] {
  const fixed = { ...rules.changed, ...rules.route?.changed };
  return [{}, ...(rules.route ? [rules.route.options] : [])].flatMap((options) => {
    const whole = watching(instance, options);
    if (whole.plain && whole.reads === 0) return [];
    // The serializer tests each field against the prefixes, and the instance's own fields come first.
    const only = (every: (lacks: (prefix: string) => boolean) => boolean) =>
      watching(instance, { ...options, excludePrefixes: Object.assign([''], { every }) });
    const longestFirst = Object.keys(instance).sort((a, b) => b.length - a.length);
    const names: string[][] = [];
    only((lacks) => {
      names.push(longestFirst.filter((it) => !lacks(it)).slice(0, 1));
      return false;
    });
    return names.flatMap((name, position) => {
      let at = -1;
      const { plain, reads } = only(() => ++at === position || at >= names.length);
      // A nested instance has rules of its own, unless its serialized value is sent.
      const nested = (key: string) =>
        Object.hasOwn(fixed, key) ? 0 : watching((json as Fields)[key], options).reads;
      return (plain ? Object.keys(plain) : name).filter((key) => reads > nested(key));
    });
  });
}

/** The serializer is synchronous, so no other code sees the replaced method. */
function watching(value: unknown, options: object) {
  const { prototype } = AsyncLocalStorage;
  const getStore = Reflect.get(prototype, 'getStore');
  let reads = 0;
  prototype.getStore = function () {
    reads++;
    return getStore.call(this) as unknown;
  };
  try {
    return { plain: serialized(value, options), reads };
  } finally {
    prototype.getStore = getStore;
  }
}
