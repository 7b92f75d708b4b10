'use strict';
// What the log and the ledger say about the errors of the application's code.

const assert = require('node:assert/strict');
const { EventEmitter } = require('node:events');
const { it } = require('node:test');
const { inspect } = require('node:util');
const { Election, Partitions } = require('interrex');
const { loggedError, reportOf } = require('../../../bindings/node/common/error-report.js');
const { freshName, leading, until } = require('../support/elections.js');

const inMemory = () => ({ name: freshName(), url: 'memory:', timeout: 10_000 });
const TWICE = { attempts: 2, retryDelay: 1 };

function connect() {
  return Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
}

function fetchRates() {
  throw new TypeError('fetch failed', { cause: new AggregateError([connect()]) });
}

const failsOnce = ({ attempt }) => attempt > 1 || fetchRates();

/** The process warnings as Node.js would print them. */
function processWarnings(t) {
  const lines = [];
  t.mock.method(process, 'emitWarning', (message, { detail }) =>
    lines.push(`${message}\n${detail}`),
  );
  return lines;
}

async function withoutListeners(t, member) {
  t.after(() => member.stop());
  await member.start();
  return member;
}

it('each attempt is one process warning, with its causes and stack', async (t) => {
  const lines = processWarnings(t);
  const election = await withoutListeners(t, new Election(inMemory()));
  const job = election.every('rates', 50, fetchRates, TWICE);
  await until(() => lines.length >= 2);
  job.stop();
  assert.match(lines[0], /^job "rates" failed at tick \S+Z \(attempt 1\), to be repeated: /);
  assert.match(lines[1], /^job "rates" failed at tick \S+Z: /);
  for (const line of lines.slice(0, 2))
    assert.match(line, /TypeError: fetch failed\n +at .*fetchRates[^]*at connect[^]*ECONNREFUSED/);
});

it("a listener gets the core's warning instead, and onError the error", async (t) => {
  const lines = processWarnings(t);
  const errors = [];
  const election = await leading(t, { ...inMemory(), onError: (error) => errors.push(error) });
  await election.runOnce('rates', Number.MAX_SAFE_INTEGER, failsOnce, TWICE);
  const events = election.log.filter(([kind]) => kind === 'warning' || kind === 'error');
  assert.equal(events.length, 1);
  assert.match(events[0][1].message, /failed in attempt 1, and is repeated in 1 ms: fetch failed/);
  assert.deepEqual([lines.length, errors.length, errors[0].message], [0, 1, 'fetch failed']);
});

it("a partition's attempt is logged once", async (t) => {
  const lines = processWarnings(t);
  const group = new Partitions({ ...inMemory(), partitions: 1 }).on('assigned', () => {});
  await withoutListeners(t, group);
  await until(() => group.election(0).isLeader());
  await group.election(0).runOnce('rates', 1, failsOnce, TWICE);
  assert.equal(lines.length, 1);
  assert.match(lines[0], /^job "rates" failed at tick 1 \(attempt 1\)[^]*fetchRates/);
});

it('the stored summary keeps the innermost cause, and no part of a login', async (t) => {
  const election = await leading(t, inMemory());
  const cause = new Error('query failed', { cause: new Error('disk full') });
  const cases = [
    ['sync failed', /^sync failed: query failed: disk full$/],
    ['no /a?token=hunter2', /^no \/a\?token=\*\*\* query failed: disk full$/],
    ['€ '.repeat(500), /^€ € .*\.\.\.: disk full$/],
    [`at redis://user:${'p'.repeat(300)}@db`, /^at \.\.\.: disk full$/],
  ];
  for (const [tick, [message, stored]] of cases.entries()) {
    const fail = () => Promise.reject(new Error(message, { cause }));
    await assert.rejects(election.runOnce('job', tick, fail));
    await until(async () => (await election.jobs())[0].lastFailure?.tick === tick);
    assert.match((await election.jobs())[0].lastFailure.message, stored);
  }
});

it("a report has an HTTP client's answer, but not its credentials", () => {
  const config = {
    headers: { Authorization: 'hunter2' },
    auth: { password: 'hunter2' },
    data: '{"pin":"hunter2"}',
  };
  const data = { message: 'card declined', invalid_params: [{ at: 'cvc' }], token: 'hunter2' };
  const error = Object.assign(new Error('GET https://me:hun/ter2@api/a?api_key=hunter2 failed'), {
    config,
    accessToken: 'hunter2',
    response: { status: 402, config, data },
    request: { body: { pin: 'hunter2' }, statusCode: null },
  });
  error.stack += '\n    at file:///app/node_modules/@nestjs/core/a.js:1:1';
  const report = reportOf(error);
  assert.doesNotMatch(report, /ter2/);
  assert.match(report, /https:\/\/\*\*\*@api[^]*node_modules\/@nestjs[^]*402.*card declined/);
  assert.match(report, /invalid_params: \[ { at: 'cvc' } \]/);
});

it("a report has an error's nested data, but not a client's", () => {
  class Pool {
    login = 'hunter2';
  }
  const error = Object.assign(new Error('unique constraint failed'), {
    meta: { model: 'User', target: ['email'], password: 'hunter2' },
    response: { field: 'name' },
    sources: ['host=db password=hunter2', 'https://blobs/a?sig=hunter2'],
    socket: { remotePort: 5432 },
    pool: new Pool(),
    source: Object.assign(new EventEmitter(), { login: 'hunter2' }),
    command: { name: 'auth', args: ['hunter2'] },
  });
  assert.match(reportOf(error), /meta: { model: 'User', target: \[ 'email' \], password: \*\*\* }/);
  assert.match(reportOf(error), /response: { field: 'name' }.*remotePort: 5432/);
  assert.doesNotMatch(reportOf(error), /hunter2/);
});

it("a report has the application's own objects, without their secrets", () => {
  class User {
    name = 'ada';
    pwd = 'hunter2';
    self = this;
  }
  class ValidationError {
    target = new User();
    constraints = { isEmail: 'email must be an email' };
  }
  const fields = {
    ids: new Set([7]),
    totals: new Map([
      ['eur', 3],
      ['accessKey', 'hunter2'],
    ]),
    url: new URL('https://me:hunter2@api/rates'),
    form: new URLSearchParams({ client_secret: 'hunter2' }),
  };
  const report = reportOf(
    Object.assign(new Error('invalid', { cause: [new ValidationError()] }), fields),
  );
  assert.match(report, /ids: \[ 7 \], totals: Map { eur: 3, .*https:\/\/\*\*\*@api\/rates/);
  assert.match(
    report,
    /target: User { name: 'ada', pwd: \*\*\*, self: \(see above\) }.*must be an email/,
  );
  assert.doesNotMatch(report, /hunter2/);
});

it('a report has the status of a fetch Response', () => {
  const response = new Response('', { status: 404, headers: { 'set-cookie': 'hunter2' } });
  for (const error of [new Error('sync', { cause: response }), { response }]) {
    assert.match(reportOf(error), /status: 404/);
    assert.doesNotMatch(reportOf(error), /hunter2/);
  }
});

it('masking hides credentials, and keeps the host', () => {
  for (const [text, shown] of require('../../support/masked.json'))
    assert.equal(reportOf(text), shown);
});

it('anything that can be thrown has a report', () => {
  class QuotaError extends Error {}
  const loop = new Error('loop');
  loop.cause = loop;
  const hostile = new Error('hostile', { cause: 'the reason' });
  Object.defineProperty(hostile, 'code', { get: assert.fail, enumerable: true });
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const cases = [
    [undefined, /^undefined$/],
    [{ status: 402, message: 'declined' }, /^{ status: 402, message: 'declined' }$/],
    [new QuotaError('full'), /^QuotaError: full\n +at /],
    [Object.assign(new Error('old'), { message: 'new' }), /Error: new/],
    [Object.assign(new Error('query'), { driverError: connect() }), /driverError.*refused/],
    [new AggregateError([new Error('one'), { id: 2 }]), /Error: one[^]*id: 2/],
    [new AggregateError(Array(1000).fill('x')), /and 899 more$/],
    [loop, /\[cause\] \(see above\)$/],
    [hostile, /^Error: hostile[^]*\[cause\] the reason$/],
    [proxy, /\S/],
  ];
  for (const [error, report] of cases) assert.match(reportOf(error), report);
});

const IBAN = 'AT61-1904';

/** Gives the object a field that only its `inspect.custom` hides. */
function hiding(object, view = () => '[hidden]') {
  return Object.assign(object, { iban: IBAN, toString: () => IBAN, [inspect.custom]: view });
}

it("a report prints what an object's own inspect.custom returns, wherever the object is", () => {
  class Hidden {
    value = IBAN;
    [inspect.custom](depth, { stylize }) {
      return stylize('[hidden]', 'special');
    }
  }
  class HiddenUrl extends URL {
    [inspect.custom]() {
      return '[hidden]';
    }
  }
  const objects = [{}, [IBAN], new Set([IBAN]), new Map([[1, IBAN]]), new Error(IBAN), () => {}];
  for (const hidden of [
    ...objects.map((it) => hiding(it)),
    new Hidden(),
    new HiddenUrl(`x:${IBAN}`),
  ])
    for (const thrown of [
      hidden,
      new Error('refused', { cause: hidden }),
      new AggregateError([hidden]),
      Object.assign(new Error('refused'), { account: hidden }),
      { accounts: [{ hidden }] },
      { owners: new Map([[hidden, 'ada']]) },
    ]) {
      assert.match(reportOf(thrown), /\[hidden\]/);
      assert.doesNotMatch(reportOf(thrown), /AT61/);
    }
});

it('what inspect.custom returns is masked, and its failure reveals nothing', () => {
  const login = { user: 'ada', password: "hunter2's" };
  const cases = [
    [hiding({}, () => login), /account: { user: 'ada', password: \*\*\* }/],
    [hiding({}, () => `Login ${inspect(login)}`), /Login { user: 'ada', password: \*\*\* }/],
    [hiding({}, () => JSON.stringify(login)), /"user":"ada","password":\*\*\*/],
    [hiding({}, () => assert.fail()), /account: \[Object\]/],
    [hiding({ headers: {}, message: IBAN }, () => 'Client hunter2'), /account: \[Object\]/],
  ];
  for (const [account, expected] of cases) {
    assert.match(reportOf({ account }), expected);
    assert.doesNotMatch(reportOf({ account }), /hunter2|AT61/);
  }
  const endless = () => hiding({}, endless);
  assert.doesNotMatch(
    reportOf(new Error('a', { cause: [endless()] })) + reportOf(endless()),
    /AT61/,
  );
  const plain = { id: 7, [inspect.custom]: () => plain };
  assert.equal(reportOf({ plain }), '{ plain: { id: 7 } }');
});

it('a logger gets a copy of the error with its type, fields and causes, and no credentials', () => {
  const url = 'postgres://app:hunter2@db/shop';
  const cause = Object.assign(new Error(`refused at ${url}`), { code: 'ECONNREFUSED', port: 5432 });
  const fields = {
    password: 'hunter2',
    config: { url, headers: { authorization: 'Basic hunter2' } },
  };
  const error = Object.assign(new RangeError(`no table at ${url}`, { cause }), fields);
  error.itself = error;
  const logged = loggedError('poll "due" failed', error);

  assert.ok(logged instanceof Error);
  assert.deepEqual([logged.name, logged.constructor], ['RangeError', RangeError]);
  assert.match(logged.message, /^poll "due" failed: no table at postgres:\/\/.*\*\*\*@db/);
  assert.match(logged.stack, /error-reports\.test\.js/);
  assert.deepEqual([logged.cause.code, logged.cause.port], ['ECONNREFUSED', 5432]);
  assert.equal(String(logged), `poll "due" failed: ${reportOf(error)}`);
  const whole = inspect(logged, { customInspect: false, showHidden: true, depth: 8 });
  assert.doesNotMatch(whole + JSON.stringify(logged), /hunter2/);
  assert.match(error.message, /hunter2/); // the application's own object is untouched
  assert.equal(loggedError('it failed', 'a text').message, `it failed: ${reportOf('a text')}`);
});
