/** What cannot travel with a remote method's call. Each kind of loss is logged once per method, with its fix. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { Readable } from 'node:stream';
import * as common from '@nestjs/common';
import { InterrexError } from 'interrex';
import { LOG_CONTEXT } from '../common/constants.js';
import { prototypeChain } from '../common/metadata.js';
import type { Provider } from '../common/provider-copies.js';

export class RemoteWarnings {
  private readonly logged = new Set<string>();
  /** Whether the application keeps a request's context in an `AsyncLocalStorage`. */
  usesContext = false;

  constructor(
    readonly where: string,
    private readonly isQuiet: boolean,
  ) {}

  ofCall(): void {
    if (!this.usesContext) return;
    this.once(
      'context',
      "the caller's context (nestjs-cls, AsyncLocalStorage) and its open transaction do not reach the method. " +
        'Pass what it needs as arguments',
    );
  }

  ofArgument(instance: object): void {
    const name = classWithMethods(instance);
    if (name === undefined) return;
    this.once('argument', `an argument's ${name} arrives without its class. Pass plain data`);
  }

  ofResult(instance: object): void {
    const name = classWithMethods(instance);
    if (name === undefined) return;
    this.once(
      'result',
      `the result's ${name} arrives without its class, so the caller lacks its methods. ` +
        'Return plain data, or list a class of your own in the option classes',
    );
  }

  ofError(error: unknown): void {
    if (!(error instanceof Error) || error instanceof InterrexError) return;
    const { name } = error.constructor;
    if (name in globalThis) return;
    this.once(
      'error',
      `its ${name} arrives without its class, so instanceof and @Catch(${name}) do not match it. ` +
        "Throw one of Nest's exceptions, or list the class in the option classes",
    );
  }

  ofMinifiedName(name: string): void {
    this.always(
      `the call's name '${name}' looks minified, so during a deploy a call can fail, or reach a class that has taken this name. ` +
        'Set the option name, or have the bundler keep class names',
    );
  }

  /** As JSON, a stream is its internal state: a wrong result, which must not pass for a download. */
  refuseStream(result: unknown): void {
    const stream = result instanceof common.StreamableFile ? result.getStream() : result;
    if (!(stream instanceof Readable) && !(stream instanceof ReadableStream)) return;
    if (stream instanceof Readable) stream.on('error', () => {}).destroy();
    throw new TypeError(
      `${this.where} returned a file or stream, which cannot travel between instances. ` +
        'Return its content or location, and create the stream in the caller',
    );
  }

  /** `quiet` accepts what cannot travel, but not a failing call. */
  private always(text: string): void {
    if (this.logged.has(text)) return;
    this.logged.add(text);
    new common.Logger(LOG_CONTEXT).warn(`${this.where}: ${text}.`);
  }

  private once(kind: string, text: string): void {
    if (this.isQuiet || this.logged.has(kind)) return;
    this.logged.add(kind);
    new common.Logger(LOG_CONTEXT).warn(`${this.where}: ${text}. To accept this, set quiet: true.`);
  }
}

/** The name of the instance's class, if a copy would lack a method or a getter. */
function classWithMethods(instance: object): string | undefined {
  const chain = [...prototypeChain(Reflect.getPrototypeOf(instance))];
  const hasMethods = chain.some((it) => Object.getOwnPropertyNames(it).length > 1);
  return hasMethods ? chain[0]!.constructor.name : undefined;
}

/** A minified build keeps only the names of its methods. */
function isClsService({ name, token }: Provider): boolean {
  const has = (method: string) => typeof token === 'function' && method in Object(token.prototype);
  return name === 'ClsService' || ['runWith', 'enterWith', 'getId'].every(has);
}

/** By tokens alone. Monitoring libraries provide an `AsyncLocalStorage` too, so that counts only where it is injected. */
export function usesContext(provider: Provider, all: Provider[]): boolean {
  const dependencies = new Set([provider]);
  for (const it of dependencies)
    for (const dependency of it.getCtorMetadata() ?? [])
      if (dependency) dependencies.add(dependency);
  return (
    all.some(isClsService) || [...dependencies].some(({ token }) => token === AsyncLocalStorage)
  );
}
