/**
 * A minifier assigns its short names anew in each build, so during a deploy `a.find` can be another class's method on the
 * leader. Where several such classes have a remote method of one name, a call runs only if both ends describe the class alike.
 */
import { createHash } from 'node:crypto';
import { ModulesContainer } from '@nestjs/core';
import { stateOf } from '../common/instance-state.js';
import { methodsOf } from '../common/metadata.js';

export interface Identity {
  /** Of the class's methods, and of the names and order of the classes that have the same methods. */
  readonly digest: string;
  readonly isAmbiguous: boolean;
}

export const isShort = (name: string) => name.length <= 3;

/** By class. A lazy module must not change a verdict, because the handlers have been registered by it. */
const verdicts = new WeakMap<object, boolean>();

const modulesOf = (instance: object) => [
  ...stateOf(instance)!.module!.get(ModulesContainer, { strict: false }).values(),
];

/** A large bundle runs out of names of two characters. But `Api` is a real name where no module's name has been shortened. */
export function mayBeMinified(instance: object): boolean {
  const { name } = instance.constructor;
  if (!isShort(name)) return false;
  if (name.length < 3) return true;
  if (!verdicts.has(instance.constructor))
    verdicts.set(
      instance.constructor,
      modulesOf(instance).some(({ metatype }) => isShort(metatype.name)),
    );
  return verdicts.get(instance.constructor)!;
}

/** @param hasMethod - whether a prototype has a remote method of the name in question */
export function identityOf(instance: object, hasMethod: (prototype: object) => boolean): Identity {
  const own = Reflect.getPrototypeOf(instance)!;
  const prototypes = modulesOf(instance)
    .flatMap(({ providers, controllers }) => [...providers.values(), ...controllers.values()])
    .map((provider) => Reflect.getPrototypeOf(Object(provider.instance)));
  const namesakes = [...new Set([...prototypes, own])].filter(
    (it): it is object => it !== null && hasMethod(it) && isShort(it.constructor.name),
  );
  const shapeOf = (prototype: object) =>
    [...methodsOf(prototype)]
      .map(({ key }) => key)
      .sort()
      .join();
  const shape = shapeOf(own);
  const alike = namesakes.filter((it) => shapeOf(it) === shape).map((it) => it.constructor.name);
  const digest = createHash('sha256').update(`${shape} ${alike.join()}`).digest('base64url');
  return { digest, isAmbiguous: namesakes.length > 1 };
}
