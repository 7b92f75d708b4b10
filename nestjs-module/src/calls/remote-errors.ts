/** A remote method's error arrives as the nearest of its classes that the method declares or that Nest exports. */
import * as common from '@nestjs/common';
import { InterrexError } from 'interrex';
import { setDetails } from 'interrex/internal';
import { prototypeChain } from '../common/metadata.js';
import { microservices } from '../common/microservices.js';
import { dropUnprotected, type Fields, protectedKeys, withoutProtected } from './hidden-fields.js';
import type { Classes } from './json-parts.js';
import { hasRules } from './transformer.js';

interface Details {
  isHttp?: true;
  status?: number;
  response?: unknown;
  /** Absent if it is the error's name. */
  httpClass?: string;
  rpcClass?: string;
  rpcError?: unknown;
  declaredClass?: string;
  /** The fields need the class's rules. Unlike the class and `protects`, a boolean also arrives with an error that is too large. */
  needsRules?: true;
  protects?: string[];
}

const known = new WeakMap<object, Classes>();

/** By the names of the exports, which a minifier keeps. */
function errorsOf(exports: object): Classes {
  if (!known.has(exports)) {
    const all = Object.entries(exports).map(([name, it]) => [name, it?.prototype] as const);
    known.set(exports, new Map(all.filter(([name, it]) => it && name.endsWith('Exception'))));
  }
  return known.get(exports)!;
}

const loadRpc = () => microservices().catch(() => undefined);

/** The instances in a body lose their classes. `toJSON` leaves it to the election to deal with a body that JSON cannot carry. */
const packBody = (body: unknown) =>
  typeof body === 'object' && body !== null ? { toJSON: () => withoutProtected(body) } : body;

/** Adds what the caller needs to rebuild the error. */
export async function packError(error: unknown, classes: Classes): Promise<void> {
  if (typeof error !== 'object' || error === null) return;
  const chain = [...prototypeChain(Reflect.getPrototypeOf(error))];
  let keepsClass = false;
  const nearest = (among: Classes) => {
    const [found] = chain.flatMap((own) => [...among].filter(([, it]) => it === own));
    keepsClass ||= found?.[1] === chain[0];
    return found?.[0];
  };
  const details: Details = { declaredClass: nearest(classes) };
  if (error instanceof common.HttpException) {
    Object.assign(details, {
      isHttp: true,
      status: error.getStatus(),
      response: packBody(error.getResponse()),
    });
    const name = nearest(errorsOf(common));
    if (name !== error.name) details.httpClass = name;
  } else if ('getError' in error) {
    const rpc = await loadRpc();
    const held = rpc && error instanceof rpc.RpcException ? error.getError() : undefined;
    // The objects on a wrapped Error often hold credentials, so it stays an internal error.
    if (!(held instanceof Error)) details.rpcError = packBody(held);
    if (rpc && (held === error || !(held instanceof Error)))
      details.rpcClass = nearest(errorsOf(rpc));
  }
  if (hasRules(error))
    Object.assign(details, { needsRules: true, protects: protectedKeys(error as Fields) });
  // Without its class's rules, a filter that serializes the copy would show the fields that they hide.
  const withheld = !keepsClass && hasRules(error) ? Object.keys(error) : [];
  const blanks = Object.fromEntries(withheld.map((key) => [key, undefined]));
  setDetails(error as Error, { ...blanks, ...details });
}

/** Rejects with the method's error if the call failed with one, and otherwise with the call's. */
export async function unpackError(error: unknown, classes: Classes): Promise<never> {
  if (!(error instanceof InterrexError) || error.code !== 'HANDLER_FAILED') throw error;
  const cause = error.cause as Error & Details & Fields;
  const { name, message, stack } = cause;
  const { isHttp, httpClass, rpcClass, rpcError, declaredClass, needsRules, protects, ...fields } =
    cause;
  const rpc = rpcClass === undefined ? undefined : await loadRpc();
  let rebuilt: Error = cause;
  let prototype: object | undefined =
    name === 'InterrexError' ? InterrexError.prototype : undefined;
  if (isHttp) {
    rebuilt = new common.HttpException(
      (cause.response as object | undefined) ?? message,
      cause.status!,
    );
    prototype = errorsOf(common).get(httpClass ?? name);
  } else if (rpc) {
    rebuilt = new rpc.RpcException((rpcError as object | undefined) ?? message);
    prototype = errorsOf(rpc).get(rpcClass!);
  }
  for (const key of ['declaredClass', 'needsRules', 'protects']) Reflect.deleteProperty(cause, key);
  Object.assign(rebuilt, fields, { name, message, stack });
  prototype = classes.get(declaredClass!) ?? prototype;
  if (prototype) Object.setPrototypeOf(rebuilt, prototype);
  if (needsRules) {
    const hidden = Object.keys(rebuilt).filter((it) => protects?.includes(it) ?? true);
    const readByNest = isHttp ? ['status', 'response'] : rpc ? ['error'] : [];
    dropUnprotected(rebuilt as Error & Fields, hidden, ['name', 'message', 'stack', ...readByNest]);
  }
  throw rebuilt;
}
