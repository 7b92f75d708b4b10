/** Loads class-transformer, and runs it on a value without calling the value's functions. */
import { types } from 'node:util';

export type Fields = Record<string, unknown>;
type Transformer = Pick<
  typeof import('class-transformer'),
  'classToPlain' | 'plainToClass' | 'Exclude' | 'Expose' | 'Transform'
>;

/** Among the options of our own runs, which are no response. */
export const IS_PROBE = Symbol.for('interrex:probe');

export let transformer: Transformer | undefined;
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

/** Undefined if a rule throws, as one that parses requests may. */
export function serialized(value: unknown, options = {}, keepsClasses = true): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const marked: object = { ...options, [IS_PROBE]: true };
  try {
    return transformer!.classToPlain(dataOf(value, keepsClasses, []), marked); // the name that every version has
  } catch {
    return undefined;
  }
}

/**
 * The fields of the class that have `@Expose` or `@Exclude`, and whether it hides all others. Each field of the stand-in is a
 * cycle, which the serializer skips, so no getter or `@Transform` runs.
 */
export function declaredFields({ constructor }: object): { keys: string[]; isClosed: boolean } {
  const keys = new Set<string>();
  let isClosed = true;
  // The discriminator of a @Type is not looked up for an instance of Array.
  const standIn: object = new Proxy(Object.create(Array.prototype), {
    get(_, key) {
      if (key === 'constructor') return constructor;
      if (typeof key === 'string' && key !== 'then') keys.add(key);
      return standIn;
    },
    ownKeys() {
      isClosed = false;
      return [];
    },
  });
  const options = { ignoreDecorators: true, excludeExtraneousValues: true };
  try {
    transformer!.classToPlain(standIn, { ...options, enableCircularCheck: true });
  } catch {
    // The function of a @Type has read the stand-in. The fields before it are known.
  }
  return { keys: [...keys], isClosed };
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

export function isObject(value: unknown): value is Fields {
  return (
    typeof value === 'object' &&
    value !== null &&
    !types.isDate(value) &&
    !ArrayBuffer.isView(value)
  );
}
