/**
 * Applies the application's decorators to the status page's controller. A decorator does not say whether it is for a class
 * or a method, so each is tried on both. It must never drop a guard.
 */
import type { Type } from '@nestjs/common';
import { configError, shown } from '../common/settings.js';

const WHERE = 'LeaderStatusModule.forRoot: decorators';
/** Nest's keys for the lists that it joins from the class and the handler. */
const ENHANCERS = ['__guards__', '__interceptors__', '__pipes__', '__exceptionFilters__'];

type Decorator = (target: object, key?: string, descriptor?: PropertyDescriptor) => unknown;

/** Returns the controller, or the class that a decorator has put in its place. */
export function decorated(original: Type, method: string, decorators: unknown): Type {
  if (!Array.isArray(decorators))
    throw configError(`${WHERE} is ${shown(decorators)}: it must be an array, such as [Public()]`);
  let controller = original;
  const handler = () => Reflect.get(controller.prototype as object, method) as object;
  const ours = [controller, handler()].flatMap((it): unknown[] => Reflect.getMetadataKeys(it));

  for (const [index, decorator] of (decorators as unknown[]).entries()) {
    const where = `${WHERE}[${index}]`;
    if (typeof decorator !== 'function')
      throw configError(
        `${where} is ${shown(decorator)}: it must be a decorator, such as Public()`,
      );
    controller = applied(decorator as Decorator, controller, method, where);
  }

  copyMetadata(controller, handler(), [...ours, ...ENHANCERS]);
  copyMetadata(handler(), controller, [...ours, ...ENHANCERS]);
  // A guard or interceptor that is on both would run twice per request.
  for (const key of ENHANCERS) {
    const listed = (target: object) => (Reflect.getMetadata(key, target) ?? []) as unknown[];
    const rest = listed(handler()).filter((it) => !listed(controller).includes(it));
    if (listed(handler()).length > 0) Reflect.defineMetadata(key, rest, handler());
  }
  return controller;
}

function applied(decorator: Decorator, controller: Type, method: string, where: string): Type {
  const prototype = controller.prototype as object;
  const handler = Reflect.get(prototype, method) as object;
  const errors: unknown[] = [];
  const attempt = (...target: Parameters<Decorator>) => {
    try {
      return decorator(...target);
    } catch (error) {
      errors.push(error);
      return undefined;
    }
  };

  const descriptor = { value: handler, writable: true, configurable: true };
  const returned = attempt(prototype, method, descriptor) as PropertyDescriptor | undefined;
  const wrapper = (returned?.value ?? descriptor.value) as object;
  if (wrapper !== handler) {
    copyMetadata(handler, wrapper); // the route is among it
    Object.defineProperty(prototype, method, { ...descriptor, value: wrapper });
  }

  const result = attempt(controller);
  if (errors.length === 2) {
    const reasons = new Set(errors.map(String));
    const story = `${where} works neither on a method nor on a class: ${[...reasons].join('; ')}. Pass a decorator, such as Public(), and put guards in guards`;
    throw Object.assign(configError(story), { cause: errors[0] });
  }
  if (typeof result !== 'function' || result === controller) return controller;
  if (result.prototype !== prototype && !(result.prototype instanceof controller))
    throw configError(
      `${where} returned a function instead of decorating: call it, as in ${decorator.name || 'Public'}()`,
    );
  copyMetadata(controller, result);
  return result as Type;
}

/** Copies what `to` lacks. Lists of enhancers are joined, because a replacement may have come with its own. */
function copyMetadata(from: object, to: object, except: unknown[] = []): void {
  for (const key of Reflect.getMetadataKeys(from) as unknown[]) {
    if (except.includes(key)) continue;
    const [value, own] = [from, to].map((it): unknown => Reflect.getMetadata(key, it));
    if (own === undefined) Reflect.defineMetadata(key, value, to);
    else if (ENHANCERS.includes(key as string))
      Reflect.defineMetadata(key, [...new Set([value, own].flat())], to);
  }
}
