/** The arguments of a method that runs on another instance, as the JSON of a call. */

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
