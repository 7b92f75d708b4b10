/** The objects and strings of a value, in the order in which JSON writes them. Both ends of a call number them alike. */
import { types } from 'node:util';
import type { Fields } from './hidden-fields.js';

/** The prototypes of the option `classes`, by their keys. */
export type Classes = ReadonlyMap<string, object>;

export interface Part {
  readonly original: Fields;
  readonly json: object;
  /** Of its class, if that is declared. */
  readonly name: string | undefined;
}

/** An instance of a declared class is written as its fields, because it gets its `toJSON` back. */
export function partsOf(value: unknown, classes?: Classes) {
  const names = new Map<unknown, string>([...(classes ?? [])].map(([name, it]) => [it, name]));
  const objects: Part[] = [];
  const strings: { holder: Fields; key: string; isDate: boolean }[] = [];
  /** Each object that JSON takes through its `toJSON`, with the result. */
  const converted: [object, unknown][] = [];
  try {
    const text: string | undefined = JSON.stringify(value, function (this: Fields, key, usual) {
      const original = this[key];
      const name = original ? names.get(Object.getPrototypeOf(original)) : undefined;
      const json: unknown = name === undefined ? usual : original;
      if (isObject(original) && typeof original.toJSON === 'function' && name === undefined)
        converted.push([original, json]);
      if (typeof json === 'string' || types.isStringObject(json))
        strings.push({ holder: this, key, isDate: original !== json && types.isDate(original) });
      else if (isObject(json) && !types.isBoxedPrimitive(json))
        objects.push({ original: Object(original), json, name });
      return json;
    });
    return { objects, strings, converted, text };
  } catch (error) {
    if (names.size > 0) throw error; // toJSON might still succeed, and the value would travel unchecked
    return { objects: [], strings: [], converted: [], text: undefined }; // the election refuses it, with the reason
  }
}

/**
 * The objects that would lose their class on the way. The serializer ignores `toJSON`, which may copy the fields of any object
 * that it does not pass on, so those count too. The content of any other `Map` or `Set` does not travel.
 */
export function unlistedObjects({ objects, converted }: ReturnType<typeof partsOf>): Fields[] {
  const replaced = converted.flatMap(([original, json]) => {
    const passedOn = reachableFrom(json);
    return [original, json, ...[...reachableFrom(original)].filter((it) => !passedOn.has(it))];
  });
  const written = objects.filter(({ name }) => name === undefined).map(({ original }) => original);
  return [...written, ...replaced].filter(isObject);
}

function reachableFrom(value: unknown): Set<unknown> {
  const found = new Set([value]);
  for (const it of found) {
    if (!isObject(it) || ArrayBuffer.isView(it)) continue;
    for (const field of types.isMap(it) || types.isSet(it) ? it.values() : Object.values(it))
      found.add(field);
  }
  return found;
}

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;
