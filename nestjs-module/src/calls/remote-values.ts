/** A remote method's arguments or result between two Nest instances: the JSON, and the serializer's rules for its objects. */
import { types } from 'node:util';
import { prototypeChain } from '../common/metadata.js';
import { applyRules, type Rules, rulesOf } from './serializer-rules.js';

export interface Envelope {
  readonly value?: unknown;
  /** Each set of rules, with the positions of its objects in the order in which JSON writes them. */
  readonly rules?: [Rules, number[]][];
}

/** An instance whose class stays behind. */
export interface LostClass {
  readonly name: string;
  readonly hasMethods: boolean;
  readonly hasRules: boolean;
}

export function toEnvelope(value: unknown, onClass: (lost: LostClass) => void): Envelope {
  const found = new Map<string, [Rules, number[]]>();
  objectsOf(value).forEach(({ original, json }, position) => {
    const chain = [...prototypeChain(Reflect.getPrototypeOf(original))];
    if (chain.length === 0 || Array.isArray(json)) return;
    const isBuiltIn =
      types.isMap(original) || types.isSet(original) || ArrayBuffer.isView(original);
    const rules = isBuiltIn ? undefined : rulesOf(original, json);
    const hasMethods = chain.some((it) => Object.getOwnPropertyNames(it).length > 1);
    onClass({ name: chain[0]!.constructor.name, hasMethods, hasRules: rules !== undefined });
    if (rules === undefined) return;
    const key = JSON.stringify(rules);
    if (!found.has(key)) found.set(key, [rules, []]);
    found.get(key)![1].push(position);
  });
  return found.size === 0 ? { value } : { value, rules: [...found.values()] };
}

export function fromEnvelope({ value, rules = [] }: Envelope): unknown {
  const objects = rules.length > 0 ? objectsOf(value) : [];
  for (const [set, positions] of rules)
    for (const position of positions) applyRules(objects[position]!.json, set);
  return value;
}

function objectsOf(value: unknown): { original: object; json: object }[] {
  const objects: { original: object; json: object }[] = [];
  try {
    JSON.stringify(value, function (this: Record<string, unknown>, key, json: unknown) {
      if (typeof json === 'object' && json !== null && !types.isBoxedPrimitive(json))
        objects.push({ original: Object(this[key]), json });
      return json;
    });
  } catch {
    return []; // the election refuses it, with the reason
  }
  return objects;
}
