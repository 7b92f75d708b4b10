/// <reference types="node" />
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Election, Partitions } from './index.js';

export interface StatusPageOptions {
  /** Also shows error messages, lock keys, and members' labels and metadata, so the page needs a login. Default `false`. */
  details?: boolean;
}

/**
 * A live status page, for `http.createServer(statusPage(election))`, Express's `app.get('/leader',
 * statusPage(election))`, or any framework that exposes Node's request and response.
 *
 * @example
 * createServer(statusPage(election)).listen(9000, '127.0.0.1');
 */
export function statusPage(
  election: Election<any, any, any> | Partitions<any, any>,
  options?: StatusPageOptions,
): (request: IncomingMessage, response: ServerResponse) => void;
