/** A remote method's arguments or result between two Nest instances: the JSON, and each object's class or serializer rules. */
import { types } from 'node:util';
import { prototypeChain } from '../common/metadata.js';
import { applyRules, receivedRules, Undecorated } from './received-rules.js';
import type { RemoteWarnings } from './remote-warnings.js';
import { contextualKeys, forRoute } from './request-rules.js';
import {
  forOldCaller,
  fromOldLeader,
  isEmpty,
  protectedKeys,
  type Rules,
  rulesOf,
} from './serializer-rules.js';
import type { Fields } from './transformer.js';

/** The prototypes of the option `classes`, by their keys. */
export type Classes = ReadonlyMap<string, object>;

/** Each note, with the positions of its objects in the order in which JSON writes them. */
type Notes<Note> = [Note, number[]][];

export interface Envelope {
  readonly value?: unknown;
  readonly rules?: Notes<Rules>;
  readonly instances?: Notes<{ name: string; protects: string[] }>;
  /** Positions among the strings. */
  readonly dates?: number[];
}

/** An instance whose class stays behind. */
export interface LostClass {
  readonly name: string;
  readonly hasMethods: boolean;
}

type OnClass = (lost: LostClass) => void;

export function wrapArguments(value: unknown, onClass: OnClass): Envelope {
  const rules = notesOn(partsOf(value).objects, (part) => {
    const found = rulesFor(part, onClass);
    return found && !isEmpty(found) ? found : undefined;
  });
  return { value, rules };
}

/** @param classes - those that both ends declare; undefined for a caller of 0.5 */
export function wrapResult(
  value: unknown,
  classes: Classes | undefined,
  route: Fields | undefined,
  warnings: RemoteWarnings,
): Envelope {
  const { objects, strings, text } = partsOf(value, classes);
  const rules = notesOn(objects, (part) => {
    const { name, original, json } = part;
    let found = name === undefined ? rulesFor(part, (it) => warnings.ofResult(it)) : undefined;
    if (found === undefined) return undefined;
    if (route) found = forRoute(found, original, json, route);
    const contextual = contextualKeys(found, original, json);
    warnings.ofFields(contextual, "its @Transform or getter reads the request's context");
    const all = { ...found, excluded: [...new Set([...found.excluded, ...contextual])] };
    if (classes) return all;
    const old = forOldCaller(all);
    warnings.ofFields(
      [
        ...old.excluded.filter((it) => !all.excluded.includes(it)),
        ...all.exposed.filter((it) => !old.exposed.includes(it)),
      ],
      "it depends on the route's options, which a caller of Interrex 0.5 does not send. Upgrade that instance",
    );
    return old;
  });
  if (!classes?.size || text === undefined) return { value, rules };
  const instances = notesOn(objects, ({ name, original }) =>
    name === undefined ? undefined : { name, protects: protectedKeys(original) },
  );
  const dates = strings.flatMap(({ isDate }, position) => (isDate ? [position] : []));
  return { value: JSON.parse(text), rules, instances, dates };
}

/** @param classes - given for a result */
export function unwrap(envelope: Envelope, classes?: Classes): unknown {
  const { value, rules = [], instances = [], dates = [] } = envelope;
  if (rules.length + instances.length + dates.length === 0) return value;
  if (typeof value === 'string') return new Date(value);
  const { objects, strings } = partsOf(value);
  const each = <Note>(notes: Notes<Note>) =>
    notes
      .flatMap(([note, positions]) =>
        positions.map((at) => ({ note, at, object: objects[at]!.json })),
      )
      .sort((a, b) => b.at - a.at); // a parent's rules read its children
  for (const { holder, key } of dates.map((at) => strings[at]!))
    holder[key] = new Date(holder[key] as string);
  for (const { note, object } of each(instances))
    Object.setPrototypeOf(object, classes!.get(note.name)!);
  const ruled = each(rules);
  const withRules = new Set(ruled.map(({ object }) => object));
  // A method without classes may be a program for 0.5, whose responses must not turn empty during its upgrade.
  for (const { note, object } of ruled)
    applyRules(
      object,
      classes?.size && !note.hidden ? fromOldLeader(note, object, withRules) : note,
    );
  for (const { note, object } of each(instances)) dropUnprotected(object, note.protects);
  return value;
}

/** During a deploy, the sender's class can have a hidden field of which this release of the class knows nothing. */
function dropUnprotected(instance: object, keys: string[]): void {
  const own = keys.length > 0 ? protectedKeys(instance) : [];
  for (const key of keys) if (!own.includes(key)) Reflect.deleteProperty(instance, key);
}

function rulesFor({ original, json }: Part, onClass: OnClass): Rules | undefined {
  if (original.constructor === Undecorated) return rulesOf(original, json);
  const chain = [...prototypeChain(Reflect.getPrototypeOf(original))];
  if (chain.length === 0 || Array.isArray(json)) return undefined;
  const isBuiltIn = types.isMap(original) || types.isSet(original) || ArrayBuffer.isView(original);
  const rules = isBuiltIn ? undefined : rulesOf(original, json, receivedRules(original));
  if (receivedRules(original)) return rules; // its first sender has named the class
  onClass({
    name: chain[0]!.constructor.name,
    hasMethods: chain.some((it) => Object.getOwnPropertyNames(it).length > 1),
  });
  return rules;
}

function notesOn<Note>(parts: Part[], noteOf: (part: Part) => Note | undefined) {
  const found = new Map<string, [Note, number[]]>();
  parts.forEach((part, position) => {
    const note = noteOf(part);
    if (note === undefined) return;
    const key = JSON.stringify(note);
    if (!found.has(key)) found.set(key, [note, []]);
    found.get(key)![1].push(position);
  });
  return found.size > 0 ? [...found.values()] : undefined;
}

interface Part {
  readonly original: object;
  readonly json: object;
  /** Of its class, if that is declared. */
  readonly name: string | undefined;
}

/** An instance of a declared class is written as its fields, because it gets its `toJSON` back. */
function partsOf(value: unknown, classes?: Classes) {
  const names = new Map<unknown, string>([...(classes ?? [])].map(([name, it]) => [it, name]));
  const objects: Part[] = [];
  const strings: { holder: Fields; key: string; isDate: boolean }[] = [];
  try {
    const text: string | undefined = JSON.stringify(value, function (this: Fields, key, usual) {
      const original = this[key];
      const name = original ? names.get(Object.getPrototypeOf(original)) : undefined;
      const json: unknown = name === undefined ? usual : original;
      if (typeof json === 'string' || (isBoxed(json) && types.isStringObject(json)))
        strings.push({ holder: this, key, isDate: original !== json && types.isDate(original) });
      else if (typeof json === 'object' && json !== null && !isBoxed(json))
        objects.push({ original: Object(original), json, name });
      return json;
    });
    return { objects, strings, text };
  } catch (error) {
    if (names.size > 0) throw error; // toJSON might still succeed, and the value would travel without rules
    return { objects: [], strings: [], text: undefined }; // the election refuses it, with the reason
  }
}

const isBoxed = (value: unknown) => typeof value === 'object' && types.isBoxedPrimitive(value);
