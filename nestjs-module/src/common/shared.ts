/**
 * What there is once, however often this package is loaded. `import` and `require` load a build each, and an application
 * may do both: it imports, a library that it uses requires. Whatever is compared by identity would be two things then:
 * a class that is an injection token, a map of instances. The copy that was loaded first has it for all.
 *
 * Copies share only among those of one version that are over one `@nestjs/common`: a test runner that loads everything
 * anew must not be given what belongs to modules it has thrown away.
 */
import { Injectable } from '@nestjs/common';
import { VERSION } from '../embedded.js';

type Shelf = Map<string, unknown>;

const key = Symbol.for(`@interrex/nestjs ${VERSION}`);
const realm = globalThis as unknown as Record<typeof key, WeakMap<object, Shelf> | undefined>;
const shelves = (realm[key] ??= new WeakMap());
const shelf: Shelf = shelves.get(Injectable) ?? new Map<string, unknown>();
shelves.set(Injectable, shelf);

/** What the first copy made under this name. */
export function shared<T>(name: string, make: () => T): T {
  if (!shelf.has(name)) shelf.set(name, make());
  return shelf.get(name) as T;
}

/** On a class, above all other decorators: the class of the first copy stands in the place of this one. */
export function Shared(name: string) {
  return <T extends abstract new (...args: never[]) => unknown>(target: T): T =>
    shared(name, () => target);
}
