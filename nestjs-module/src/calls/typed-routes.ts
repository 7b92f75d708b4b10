/**
 * For `@SerializeOptions({ type })`, Nest leaves an instance of the type or a subclass as it is, but copies any other object into the type
 * and ignores that object's rules. No rule of a received object can prevent this, so the interceptor's result is filtered.
 */
import { ClassSerializerInterceptor, Logger, type Type } from '@nestjs/common';
import { changedPackage } from 'interrex/internal';
import { LOG_CONTEXT } from '../common/constants.js';
import { isShort } from './minified-names.js';
import type { Rules } from './serializer-rules.js';
import { type Fields, serialized, transformer } from './transformer.js';

const noted = new WeakMap<object, Rules>();
const warned = new WeakSet<object>();
let isFiltering = false;

export function noteClass(object: object, rules: Rules): void {
  if (!isFiltering) filterResponses();
  isFiltering = true;
  noted.set(object, rules);
}

function filterResponses(): void {
  const { prototype } = ClassSerializerInterceptor;
  const toPlain = Reflect.get(prototype, 'transformToPlain');
  if (typeof toPlain !== 'function')
    throw changedPackage('@nestjs/core', "ClassSerializerInterceptor's transformToPlain");
  prototype.transformToPlain = function (object, options) {
    const typed = toPlain.call(this, object, options);
    const { type, ...untyped } = options ?? {};
    const rules = noted.get(object);
    if (type && rules?.name === type.name) {
      // The copy has been transformed twice.
      const own = toPlain.call(this, object, untyped);
      const shown = shownBy(type, object, own, untyped);
      for (const key of Object.keys(rules.changed).filter((it) => it in own))
        if (shown.includes(key)) typed[key] = own[key];
    }
    // A minified name differs between builds.
    if (!type || !rules?.bases?.some((it) => it === type.name || isShort(it) || isShort(type.name)))
      return typed;
    const own = toPlain.call(this, object, untyped);
    const differing = Object.keys(typed).filter((key) => !isSame(typed[key], own[key]));
    for (const key of differing) Reflect.deleteProperty(typed, key);
    if (differing.length > 0 && !warned.has(type)) {
      warned.add(type);
      new Logger(LOG_CONTEXT).warn(
        `a response leaves out ${differing.join(', ')}: the remote result may be a subclass of ${type.name} with rules of its own. ` +
          'List its class in the option classes of the remote method.',
      );
    }
    return typed;
  };
}

/**
 * The fields of the sender's response that the type shows too. Two classes can have one name, so the type must give that
 * response, and must also let the field in when an object is copied into it.
 */
function shownBy(type: Type<unknown>, object: object, own: Fields, options: object): string[] {
  const fields = Object.fromEntries(Object.entries(object).filter(([, it]) => it !== undefined));
  const view = (instance: object) => (serialized(instance, options) ?? {}) as Fields;
  const asType = view(Object.setPrototypeOf({ ...fields }, type.prototype));
  if (Object.keys({ ...own, ...asType }).some((key) => !isSame(own[key], asType[key]))) return [];
  try {
    const copy = transformer!.plainToClass(type, { ...own, ...fields }, options) as Fields;
    const views = [copy, view(copy)]; // a @Transform for both directions has already run on the copy
    return Object.keys(own).filter((key) => views.some((it) => isSame(it[key], own[key])));
  } catch {
    return [];
  }
}

const isSame = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
