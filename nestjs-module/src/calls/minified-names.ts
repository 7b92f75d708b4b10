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

/** A large bundle runs out of names of two characters. */
export const mayBeMinified = (object: object) => object.constructor.name.length <= 3;

/** @param hasMethod - whether a prototype has a remote method of the name in question */
export function identityOf(instance: object, hasMethod: (prototype: object) => boolean): Identity {
  const own = Reflect.getPrototypeOf(instance)!;
  const modules = stateOf(instance)!.module!.get(ModulesContainer, { strict: false });
  const prototypes = [...modules.values()]
    .flatMap(({ providers, controllers }) => [...providers.values(), ...controllers.values()])
    .map((provider) => Reflect.getPrototypeOf(Object(provider.instance)));
  const namesakes = [...new Set([...prototypes, own])].filter(
    (it): it is object => it !== null && hasMethod(it) && mayBeMinified(it),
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
