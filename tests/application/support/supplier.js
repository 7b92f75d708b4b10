'use strict';
// A stand-in for the API that on-call/office.ts depends on. A call has `work`, `key` and `replica`.

const { once } = require('node:events');
const http = require('node:http');
const { until } = require('./instance.js');

class Supplier {
  /** By work: a function of the call, which resolves with the status of the answer. */
  faults = new Map();
  #accepted = [];
  #server = http.createServer(async (request, response) => {
    const call = Object.fromEntries(new URL(request.url, this.url).searchParams);
    const status = (await this.faults.get(call.work)?.(call)) ?? 200;
    if (status === 200) this.#accepted.push(call);
    response.writeHead(status).end();
  });

  async start() {
    this.#server.keepAliveTimeout = 0; // closing an idle connection races with the next call
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${this.#server.address().port}`;
  }

  /** Resolves with the next call, which is never answered. Later ones are. */
  hangOnce(work) {
    let hung;
    this.faults.set(work, (call) => {
      hung = call;
      this.faults.delete(work);
      return new Promise(() => {});
    });
    return until(() => hung, `"${work}" calls the supplier`);
  }

  accepted(work) {
    return this.#accepted.filter((call) => call.work === work);
  }

  /** Resolves with the next call that succeeds. */
  next(work, isWanted = () => true) {
    const { length } = this.accepted(work);
    return until(() => this.accepted(work).slice(length).find(isWanted), `"${work}" is done`);
  }

  stop() {
    this.#server.close().closeAllConnections();
  }
}

module.exports = { Supplier };
