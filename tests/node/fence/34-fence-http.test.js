'use strict';
// A service that refuses the requests of a leader that was paused before it sent them.

const assert = require('node:assert/strict');
const { after, before, describe, it } = require('node:test');
const express = require('express');
const fastify = require('fastify');
const Redis = require('ioredis');
const { http } = require('interrex/fence');
const { run } = require('../support/child.js');
const { freshName, isStopped, started, until } = require('../support/elections.js');
const { freePort, startRedis } = require('../support/redis.js');

const INCARNATION = '0123456789abcdef0123456789abcdef';
const token = (term, incarnation = INCARNATION) => ({ term, incarnation });

// It leads, checks, and stops itself before it sends.
const SENDER = `
  const { Election } = require('interrex');
  const { http } = require('interrex/fence');
  const election = new Election(settings.election);
  election.once('elected', async (leadership) => {
    const send = async (body) => {
      const headers = http.headers(leadership.token);
      const response = await fetch(settings.url, { method: 'POST', headers, body });
      return response.status + ' ' + (await response.text());
    };
    console.log('sent', await send('old'));
    if (leadership.check()) process.kill(process.pid, 'SIGSTOP');
    console.log('answer', await send('stale'));
  });
  election.start();`;

/** Each serves POST / behind the fence, and keeps what was posted. */
const services = {
  async Express(options, written) {
    const app = express();
    app.use(http.express(options));
    app.post('/', express.text({ type: '*/*' }), (request, response) => {
      written.push(request.body);
      response.sendStatus(204);
    });
    const server = app.listen(0, '127.0.0.1');
    await new Promise((resolve) => server.once('listening', resolve));
    const close = () => new Promise((resolve) => server.close(resolve).closeAllConnections());
    return { port: server.address().port, close };
  },
  async Fastify(options, written) {
    const app = fastify({ forceCloseConnections: true });
    app.addHook('onRequest', http.fastify(options));
    app.post('/', async (request, reply) => {
      written.push(request.body);
      return reply.code(204).send();
    });
    await app.listen({ port: 0, host: '127.0.0.1' });
    return { port: app.server.address().port, close: () => app.close() };
  },
};

for (const [name, serve] of Object.entries(services)) {
  describe(`the fence of a service made with ${name}`, () => {
    let store;
    let client;
    before(async () => {
      store = await startRedis();
      client = new Redis(store.port);
    });
    after(async () => {
      client.disconnect();
      await store.stop();
    });

    async function service(t, options = { redis: client, resource: freshName() }) {
      const written = [];
      const { port, close } = await serve({ resource: 'orders', ...options }, written);
      t.after(close);
      const url = `http://127.0.0.1:${port}/`;
      const post = async (headers, body = 'x') => {
        const sent = { 'content-type': 'text/plain', ...headers };
        const response = await fetch(url, { method: 'POST', headers: sent, body });
        const text = await response.text();
        return [response.status, text && JSON.parse(text)];
      };
      return { url, written, post };
    }

    it('refuses a leader that was stopped between its check and its request', async (t) => {
      const { url, written, post } = await service(t, { memory: true });
      const election = { name: freshName(), url: store.url, heartbeat: 50, timeout: 250 };
      const child = run(t, SENDER, { election, url });
      assert.match(await child.line('sent'), /^204/);
      await until(() => isStopped(child.pid), 'it stopped itself');
      const successor = await started(t, election);
      const leadership = await successor.whenLeader();
      assert.deepEqual(await post(http.headers(leadership.token), 'new'), [204, '']);
      child.kill('SIGCONT');
      const answer = await child.line('answer');
      assert.match(
        answer,
        /^409 {"code":"FENCED","message":"orders has seen a write of term \d+: /,
      );
      assert.deepEqual(written, ['old', 'new']);
    });

    it('says what is wrong with the header', async (t) => {
      const { post, written } = await service(t);
      const [status, { code, message }] = await post({});
      assert.deepEqual([status, code], [428, 'TOKEN']);
      assert.match(message, /interrex-token is missing/);
      for (const text of [
        '',
        '7',
        'null',
        `7-${INCARNATION}, 8-${INCARNATION}`,
        '9'.repeat(5000),
      ]) {
        const [refused, body] = await post({ 'interrex-token': text });
        assert.deepEqual([refused, body.code], [400, 'TOKEN']);
        assert.match(body.message, /must be a fencing token/);
        assert.ok(body.message.length < 300);
      }
      assert.deepEqual(written, []);
    });

    for (const where of ['in this process', 'in Redis']) {
      it(`remembers the greatest token ${where}`, async (t) => {
        const options = where === 'in Redis' ? { redis: client } : { memory: true };
        const { post } = await service(t, options);
        const statuses = [];
        for (const by of [token(9), token(9), token(10), token(9), token(10, 'f'.repeat(32))])
          statuses.push((await post(http.headers(by)))[0]);
        assert.deepEqual(statuses, [204, 204, 204, 409, 409]);
        const another = await service(t, options);
        const [status] = await another.post(http.headers(token(9)));
        assert.equal(status, where === 'in Redis' ? 409 : 204);
      });
    }

    it('lets nobody through where Redis does not answer', async (t) => {
      const options = { port: await freePort(), retryStrategy: null, maxRetriesPerRequest: 0 };
      const lost = new Redis(options);
      lost.on('error', () => {});
      const { url, written } = await service(t, { redis: lost });
      const headers = http.headers(token(1));
      const { status } = await fetch(url, { method: 'POST', headers });
      assert.deepEqual([status, written], [500, []]);
    });
  });
}

describe('the fence of a service', () => {
  it('needs exactly one place for the highest token', () => {
    const unclear = [{}, { redis: undefined }, { memory: 'false' }, { memory: true, redis: {} }];
    for (const make of [http.express, http.fastify])
      for (const options of unclear)
        assert.throws(() => make({ resource: 'orders', ...options }), {
          code: 'CONFIG',
          message: /as redis\. Or pass memory: true/,
        });
  });

  it('refuses a URL in the place of a client, without showing it', () => {
    assert.throws(() => http.express({ resource: 'orders', redis: 'redis://:secret@db' }), {
      code: 'CONFIG',
      message: 'redis must be a client of ioredis or node-redis, not its URL or options',
    });
  });

  it('refuses options that it does not know, and a resource without a name', () => {
    for (const make of [http.express, http.fastify]) {
      assert.throws(() => make({ resource: '' }), { code: 'CONFIG', message: /resource is ""/ });
      assert.throws(() => make({ resorce: 'x' }), { message: /did you mean "resource"/ });
    }
  });
});
