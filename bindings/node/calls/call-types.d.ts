import type { Leadership } from '../index.js';

export interface AskOptions {
  /** Milliseconds to wait for the answer, a failover included. Default 30,000. */
  timeout?: number | string | undefined;
  /** Rejects the call with its reason, and aborts the handler's signal. */
  signal?: AbortSignal | undefined;
}

export interface CallContext {
  /** The leadership under which the call runs. A handover waits for the handler, up to `drainLimit`. */
  readonly leadership: Leadership;
  /** The id of the calling member, which may be this one. */
  readonly from: string;
  /** Aborts when the caller aborts or times out, or the leadership is lost. */
  readonly signal: AbortSignal;
}

/** The payload and the answer are JSON values or undefined. An error reaches the caller as `HANDLER_FAILED`. */
export type CallHandler<Payload = any, Context = CallContext> = (
  payload: Payload,
  context: Context,
) => unknown;
