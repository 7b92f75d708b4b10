'use strict';
// The status page: who leads, as one member sees it. It only reads, and shows all of it to whoever may open its address.

const { setTimeout: sleep } = require('node:timers/promises');
const { configError } = require('./common/error.js');
const native = require('./native/native.js');

const TELL_EVERY_MS = 500;
// A stream that never ends would keep its server from closing; the browser comes again at once.
const TELL_TIMES = 10;
const STATE = Symbol.for('interrex.state');

const HEADERS = {
  'cache-control': 'no-store, no-transform',
  // In the place of an application's own: the page has a policy, which allows its script.
  'content-security-policy': "frame-ancestors 'self'",
  vary: 'accept',
  'x-accel-buffering': 'no',
  'x-content-type-options': 'nosniff',
};

async function tell(election, response) {
  response.write('retry: 100\n\n');
  for (let told = 0; told < TELL_TIMES && !response.destroyed; told++) {
    const line = `data: ${election[STATE]()}\n\n`;
    if (!response.writableNeedDrain) response.write(line); // else its reader is slow
    await sleep(TELL_EVERY_MS);
    if (election.members().length === 0) break; // the election has stopped, and its server may be about to
  }
  response.end();
}

/** A handler `(request, response)`: it answers with the page, and the page's EventSource with what changes. */
function statusPage(election) {
  if (typeof election?.[STATE] !== 'function') {
    throw configError('statusPage() takes an election');
  }
  return (request, response) => {
    const live = request.headers.accept === 'text/event-stream' && request.method === 'GET';
    const type = live ? 'text/event-stream' : 'text/html; charset=utf-8';
    // A connection that is kept for the next request keeps its server from closing, too.
    if (live && request.httpVersionMajor === 1) response.setHeader('connection', 'close');
    response.writeHead(200, { ...HEADERS, 'content-type': type });
    if (live) tell(election, response);
    else response.end(native.statusPage());
  };
}

module.exports = { statusPage };
