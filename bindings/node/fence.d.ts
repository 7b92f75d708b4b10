/// <reference types="node" />
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { InterrexError, type Token } from './index.js';

/** A resource rejected a write because a later leader has already written to it. Its code is `FENCED`. */
export class FencedError extends InterrexError {
  constructor(message: string, options?: { cause?: unknown });
  readonly code: 'FENCED';
}

/**
 * Formats a token as `<term>-<incarnation>`. Throws `NOT_LEADER` for null, the token of a member that is not the
 * leader.
 */
export function print(token: Token | null): string;

/** Parses a printed token; null if the string is not one. */
export function parse(text: string): Token | null;

/**
 * Translates a driver's error: a {@link FencedError} if a Redis or SQL fence rejected the write, otherwise the error
 * itself. Use it as `catch (error) { throw refusal(error); }`.
 */
export function refusal<E>(error: E): E | FencedError;

export interface FencedScript {
  /** The key that identifies the resource. All writers must use the same one. */
  resource: string;
  /** The token of the leadership that the write belongs to. */
  token: Token | null;
  /**
   * The Lua script that writes; it sees only its own KEYS and ARGV. Without one, the fence is raised and nothing else
   * is written.
   */
  script?: string;
  keys?: readonly string[];
  args?: readonly (string | number)[];
}

/** An ioredis or node-redis client; only its `eval` is used. */
export interface RedisClient {
  eval(...args: any[]): Promise<unknown>;
}

/** Fencing for data in Redis. */
export const redis: {
  /**
   * The Lua to prepend to a script. It consumes the last of KEYS ({@link key}) and the last of ARGV ({@link print}).
   */
  readonly lua: string;
  /** The key of a resource's token register, in the resource's own hash slot. */
  key(resource: string): string;
  /** Returns the script with the fence prepended. */
  before(script: string): string;
  /** Runs a fenced script; rejects with a {@link FencedError} if a later leader has written. */
  run(client: RedisClient, options: FencedScript): Promise<unknown>;
};

/**
 * Fencing for a database: idempotent SQL that creates the table `interrex_fences`, the function
 * `interrex_fence(resource, token)` for any statement that writes, and `interrex_fenced` for triggers. docs/guides/fencing.md
 * has examples.
 */
export const sql: {
  readonly postgres: string;
  /** Several statements: it needs a connection with `multipleStatements`. */
  readonly mysql: string;
};

export interface ServiceOptions {
  /** What the requests write to. */
  resource: string;
  /** Stores the highest token. It is required, unless `memory` is true. */
  redis?: RedisClient | undefined;
  /** True keeps the highest token in this process instead, where other processes do not see it and a restart loses it. */
  memory?: boolean | undefined;
}

/**
 * Fencing for an HTTP service. A deposed leader's request gets 409, a request without a token 428, and one with a
 * malformed token 400. The body is `{ code, message }`, with the code `FENCED` for the first.
 */
export const http: {
  /** The headers that a leader adds to its requests. */
  headers(token: Token | null): { 'interrex-token': string };
  /** Middleware for Express. */
  express(
    options: ServiceOptions,
  ): (
    request: IncomingMessage,
    response: ServerResponse,
    next: (error?: any) => void,
  ) => Promise<void>;
  /** An `onRequest` hook for Fastify. */
  fastify(
    options: ServiceOptions,
  ): (
    request: { headers: IncomingHttpHeaders },
    reply: { code(status: number): { send(body: unknown): unknown } },
  ) => Promise<unknown>;
};
