/** The arguments and errors of a method that runs on another instance, as the JSON of a call. */
import * as common from '@nestjs/common';
import { InterrexError } from 'interrex';
import { setDetails } from 'interrex/internal';

/** Marks an argument that JSON cannot carry. */
const MARK = '$interrex';

/** An AbortSignal among the arguments aborts the call, and the method gets the call's signal in its place. */
export function packArguments(args: unknown[]): {
  payload: unknown[];
  signal: AbortSignal | undefined;
} {
  const payload = args.map((arg) => {
    if (arg === undefined) return { [MARK]: 'undefined' };
    return arg instanceof AbortSignal ? { [MARK]: 'signal' } : arg;
  });
  return { payload, signal: args.find((arg) => arg instanceof AbortSignal) };
}

/** A caller in another language may give a single argument without a list. */
export function unpackArguments(payload: unknown, signal: AbortSignal): unknown[] {
  if (!Array.isArray(payload)) return payload === undefined ? [] : [payload];
  return payload.map((arg: { [MARK]?: unknown } | null) => {
    if (arg?.[MARK] === 'undefined') return undefined;
    return arg?.[MARK] === 'signal' ? signal : arg;
  });
}

/** Rethrows the error of a method, for its caller. */
export function packError(error: unknown): never {
  if (error instanceof common.HttpException) {
    setDetails(error, { isHttp: true, status: error.getStatus(), response: error.getResponse() });
  }
  throw error;
}

/** Throws the method's error if the call failed with one, and otherwise the call's. */
export function unpackError(error: unknown): never {
  if (!(error instanceof InterrexError) || error.code !== 'HANDLER_FAILED') throw error;
  const cause = error.cause as Error & { isHttp?: true; status: number; response?: string };
  if (cause.name === 'InterrexError') Object.setPrototypeOf(cause, InterrexError.prototype);
  if (!cause.isHttp) throw cause;
  const exception = new common.HttpException(cause.response ?? cause.message, cause.status);
  const known = (common as Record<string, unknown>)[cause.name];
  if (typeof known === 'function' && known.prototype instanceof common.HttpException)
    Object.setPrototypeOf(exception, known.prototype);
  const { name, message, stack } = cause;
  throw Object.assign(exception, { name, message, stack });
}
