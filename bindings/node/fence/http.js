'use strict';
// The fence of a service: requests say which leadership sends them, and the service refuses those of a deposed leader. The
// greatest token is remembered in Redis or, on request, in this process.

const { configError } = require('../common/error.js');
const { refuseUnknown, shown } = require('../common/values.js');
const { FencedError, parse, print } = require('./token.js');
const redisFence = require('./redis.js');

const HEADER = 'interrex-token';

/** Of a request that belongs to a leadership. */
const headers = (token) => ({ [HEADER]: print(token) });

/** Remembers the greatest token of one resource, as the script of Redis does. */
function register(resource) {
  let held = null;
  return async (token) => {
    const again = held?.term === token.term;
    if (held && (token.term < held.term || (again && token.incarnation !== held.incarnation))) {
      const whose = again ? ' by another incarnation' : '';
      throw new FencedError(
        `${resource} has seen a write of term ${held.term}${whose}: the leader of term ${token.term} may write no more`,
      );
    }
    held = token;
  };
}

const refuse = (status, code, message) => ({ status, body: { code, message } });

/** Resolves to null, or to what a request is refused with. Rejects where Redis does not answer. */
function guard(options) {
  refuseUnknown(options, ['resource', 'redis', 'memory'], '');
  const { resource, redis, memory } = options;
  if (typeof resource !== 'string' || resource === '') {
    throw configError(
      `resource is ${shown(resource)}: it must name what the requests write to, as in "stock"`,
    );
  }
  if (Boolean(redis) === (memory === true)) {
    throw configError(
      'the fence needs one place for the highest token. Pass a Redis client as redis. Or pass memory: true if ' +
        "the service has one process, and may accept a former leader's request after a restart",
    );
  }
  if (redis && typeof redis.eval !== 'function') {
    throw configError('redis must be a client of ioredis or node-redis, not its URL or options');
  }
  const raise = redis ? (token) => redisFence.run(redis, { resource, token }) : register(resource);
  return async (request) => {
    const text = request.headers[HEADER];
    if (text === undefined) {
      const why = `the header ${HEADER} is missing: it must carry the leader's fencing token`;
      return refuse(428, 'TOKEN', why);
    }
    const token = parse(text);
    if (!token) {
      const why = `the header ${HEADER} is ${shown(text)}: it must be a fencing token, "term-incarnation"`;
      return refuse(400, 'TOKEN', why);
    }
    try {
      await raise(token);
      return null;
    } catch (error) {
      if (error instanceof FencedError) return refuse(409, error.code, error.message);
      throw error;
    }
  };
}

/** Middleware for Express, and for all that takes Express' middleware. */
function express(options) {
  const check = guard(options);
  return async (request, response, next) => {
    let refused;
    try {
      refused = await check(request);
    } catch (error) {
      next(error);
      return;
    }
    if (!refused) {
      next();
      return;
    }
    response.statusCode = refused.status;
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(refused.body));
  };
}

/** For Fastify, as a hook `onRequest`. */
function fastify(options) {
  const check = guard(options);
  return async (request, reply) => {
    const refused = await check(request);
    return refused ? reply.code(refused.status).send(refused.body) : undefined;
  };
}

module.exports = { headers, express, fastify };
