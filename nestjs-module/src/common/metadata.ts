/**
 * Where the decorators leave their options, and how the explorer finds them. Only prototypes are read: a provider may be a
 * proxy that wraps its methods, or throws on an unknown property.
 */

export interface DecoratedMethod {
  readonly key: string;
  /** The options under this metadata key, if that decorator is on the method. */
  optionsOf<Options>(metadataKey: symbol | string): Options | undefined;
}

/** Stored twice: a wrapping decorator may drop the function's metadata, and a mixin copies nothing but the function. */
export function setMethodMetadata(
  metadataKey: symbol,
  options: object,
  target: object,
  key: string | symbol,
  method: object,
): void {
  Reflect.defineMetadata(metadataKey, options, target, key);
  Reflect.defineMetadata(metadataKey, options, method);
}

/** Inherited methods are included. One that overrides another has only its own decorators. */
export function* methodsOf(prototype: object | null | undefined): Generator<DecoratedMethod> {
  const seen = new Set(['constructor']);
  for (const owner of prototypeChain(prototype)) {
    for (const key of Object.getOwnPropertyNames(owner)) {
      if (seen.has(key)) continue;
      seen.add(key);
      const method: unknown = Object.getOwnPropertyDescriptor(owner, key)?.value;
      const onFunction = (metadataKey: symbol | string): unknown =>
        typeof method === 'function' ? Reflect.getOwnMetadata(metadataKey, method) : undefined;
      yield {
        key,
        optionsOf: (metadataKey) =>
          Reflect.getOwnMetadata(metadataKey, owner, key) ?? onFunction(metadataKey),
      };
    }
  }
}

/** Without `Object.prototype`, of whichever realm. */
export function* prototypeChain(prototype: object | null | undefined): Generator<object> {
  for (let it = prototype; it && Reflect.getPrototypeOf(it); it = Reflect.getPrototypeOf(it))
    yield it;
}

/** Gives a wrapper the name, the length and the metadata of the function that it wraps. */
export function copyIdentity<Wrapper extends object>(
  method: { name: string; length: number },
  wrapper: Wrapper,
): Wrapper {
  Object.defineProperty(wrapper, 'name', { value: method.name, configurable: true });
  Object.defineProperty(wrapper, 'length', { value: method.length, configurable: true });
  for (const metadataKey of Reflect.getOwnMetadataKeys(method)) {
    Reflect.defineMetadata(metadataKey, Reflect.getOwnMetadata(metadataKey, method), wrapper);
  }
  return wrapper;
}
