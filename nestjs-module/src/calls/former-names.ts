/** `excludePrefixes` goes by the name that a field or getter has before `@Expose({ name })`. */
import { prototypeChain } from '../common/metadata.js';
import { type Fields, isObject } from './transformer.js';

/** The names that a field of `plain`, or a part of it, may have in the object from which `plain` was serialized. */
export function formerNames(raw: Fields, plain: Fields, key: string): string[] {
  if (plain[key] === undefined) return [];
  if (raw[key] !== undefined) return within(raw[key], plain[key]);
  const isLost = (name: string) => name !== 'constructor' && !Object.hasOwn(plain, name);
  const fields = Object.keys(raw).filter(isLost);
  const members = [...prototypeChain(Reflect.getPrototypeOf(raw))]
    .flatMap((it) => Object.getOwnPropertyNames(it))
    .filter(isLost);
  return [...fields, ...members, ...fields.flatMap((name) => within(raw[name], plain[key]))];
}

function within(raw: unknown, plain: unknown): string[] {
  if (!isObject(raw) || !isObject(plain)) return [];
  return [...new Set(Object.keys(plain).flatMap((key) => formerNames(raw, plain, key)))];
}
