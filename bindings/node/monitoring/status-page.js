'use strict';
// Serves the status page of an election, together with any others of its application. The core decides what is a problem.

const { setTimeout: sleep } = require('node:timers/promises');
const { inspect } = require('node:util');
const { configError } = require('../common/error.js');
const { USE } = require('../election/use.js');
const native = require('../native/native.js');
const { FOLLOW } = require('./problems.js');

/** @import { IncomingMessage, ServerResponse } from 'node:http' */
/** @import { Problem } from '../index.js' */
/** @typedef {{ name: string, problems?: Problem[], problemCount?: number }} State */
/** @typedef {{ query: string, details: boolean }} View */

const TELL_EVERY_MS = 500;
// A stream that never ends would keep its server from closing; the browser comes again at once.
const TELL_TIMES = 10;
const PROBLEMS_MAX = 100;
const STATE = Symbol.for('interrex.state');

const HEADERS = {
  'cache-control': 'no-store, no-transform',
  // In the place of an application's own: the page has a policy, which allows its script.
  'content-security-policy': "frame-ancestors 'self'",
  vary: 'accept',
  'x-accel-buffering': 'no',
  'x-content-type-options': 'nosniff',
};

/** A monitor that reads only `problems` or `problemCount` must see those of all. @param {any} election @param {any[]} others @param {View} view */
function stateOf(election, others, { query, details }) {
  if (others.length === 0) return election[STATE](query, details);
  /** @type {State[]} */
  const states = [election, ...others].map((member) => JSON.parse(member[STATE](query, details)));
  const problems = states.flatMap(({ name, problems = [] }, index) =>
    index === 0 ? problems : problems.map((problem) => ({ ...problem, election: name })),
  );
  return JSON.stringify({
    ...states[0],
    problems: problems.slice(0, PROBLEMS_MAX),
    problemCount: states.reduce((sum, { problemCount = 0 }) => sum + problemCount, 0),
    others: states.slice(1).map((state) => ({
      ...state,
      history: undefined,
      successions: undefined,
      members: undefined,
    })),
  });
}

/** @param {any} election - or a group, which is never idle */
function hasStopped(election) {
  const isEmpty = () => election.members().length === 0;
  return USE in election ? election[USE].exempt(isEmpty) : isEmpty();
}

/** A member without jobs knows them only while it is asked for problems. A failure shows in the state. @param {any[]} members */
function followJobs(members) {
  const read = Promise.allSettled(members.map(async (member) => member.problems()));
  return Promise.race([read, sleep(TELL_EVERY_MS, null, { ref: false })]);
}

/** @param {any} election @param {() => object[]} others @param {ServerResponse} response @param {View} view */
async function tell(election, others, response, view) {
  response.write('retry: 100\n\n');
  await followJobs([election, ...others()]);
  for (let told = 0; told < TELL_TIMES && !response.destroyed; told++) {
    /** @type {any[]} */
    const rest = others();
    // One that was stopped or cut off at first has not been asked, and would show no problems.
    for (const member of [election, ...rest]) member[FOLLOW]?.();
    const line = `data: ${stateOf(election, rest, view)}\n\n`;
    if (!response.writableNeedDrain) response.write(line); // else its reader is slow
    await sleep(TELL_EVERY_MS);
    if (hasStopped(election)) break; // its server may be about to
  }
  response.end();
}

/**
 * @param {any} election @param {() => object[]} others @param {unknown} [details]
 * @returns {(request: IncomingMessage, response: ServerResponse) => void}
 */
function statusPageWith(election, others, details = false) {
  if (typeof election?.[STATE] !== 'function') {
    throw configError('statusPage() takes an election');
  }
  // The text 'false' from an environment variable must not turn them on.
  if (typeof details !== 'boolean') {
    throw configError(`details must be true or false, not ${inspect(details)}`, 'details');
  }
  return (request, response) => {
    const live = request.headers.accept === 'text/event-stream' && request.method === 'GET';
    const type = live ? 'text/event-stream' : 'text/html; charset=utf-8';
    // A connection that is kept for the next request keeps its server from closing, too.
    if (live && request.httpVersionMajor === 1) response.setHeader('connection', 'close');
    response.writeHead(200, { ...HEADERS, 'content-type': type });
    const query = /\?(.*)/.exec(request.url ?? '')?.[1] ?? '';
    if (live) void tell(election, others, response, { query, details });
    else response.end(native.statusPage());
  };
}

module.exports = { statusPageWith };
