/**
 * For `@SerializeOptions({ type })`, Nest leaves an instance of a subclass as it is, but copies any other object into the type
 * and ignores that object's rules. No rule of a received object can prevent this, so the interceptor's result is filtered.
 */
import { ClassSerializerInterceptor, Logger } from '@nestjs/common';
import { changedPackage } from 'interrex/internal';
import { LOG_CONTEXT } from '../common/constants.js';
import { isShort } from './minified-names.js';

const basesOf = new WeakMap<object, string[]>();
const warned = new WeakSet<object>();
let isFiltering = false;

/** @param bases - the names of the classes that the original's class extends */
export function protectSubclass(object: object, bases: string[]): void {
  if (!isFiltering) filterResponses();
  isFiltering = true;
  basesOf.set(object, bases);
}

function filterResponses(): void {
  const { prototype } = ClassSerializerInterceptor;
  const toPlain = Reflect.get(prototype, 'transformToPlain');
  if (typeof toPlain !== 'function')
    throw changedPackage('@nestjs/core', "ClassSerializerInterceptor's transformToPlain");
  prototype.transformToPlain = function (object, options) {
    const typed = toPlain.call(this, object, options);
    const { type, ...untyped } = options ?? {};
    // A minified name differs between builds.
    if (
      !type ||
      !basesOf.get(object)?.some((it) => it === type.name || isShort(it) || isShort(type.name))
    )
      return typed;
    const own = toPlain.call(this, object, untyped);
    const differing = Object.keys(typed).filter(
      (key) => JSON.stringify(typed[key]) !== JSON.stringify(own[key]),
    );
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
