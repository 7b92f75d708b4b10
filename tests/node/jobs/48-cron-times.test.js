'use strict';
// Which tick of a cron expression a moment belongs to, above all in the nights when the clocks change.

const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const { it } = require('node:test');
const { CronTime } = require('cron');
const { Election } = require('interrex');
const { CronCalendar } = require('interrex/internal');
const { parseCron } = require('../../../bindings/node/jobs/schedule/cron-expression.js');
const cases = require('../../jobs/cron-cases.json');
const { started, until } = require('../support/elections.js');

const ticksAt = (time, now) => new CronCalendar(time).ticksAt(now);

/** The ticks from `from` on, in UTC. Each is also the latest one from its own moment until the next. */
function ticks(expression, zone, from, count) {
  const time = parseCron(expression, zone);
  const found = [];
  for (let at = ticksAt(time, Date.parse(from)).next; found.length < count;) {
    const { tick, next } = ticksAt(time, at);
    assert.equal(tick, at);
    assert.deepEqual(ticksAt(new CronTime(expression, zone), next - 1), { tick, next });
    found.push(new Date(at).toISOString().slice(5, 16));
    at = next;
  }
  return found.join(' ');
}

for (const [what, expression, zone, from, expected] of cases.ticks) {
  it(what, () => assert.equal(ticks(expression, zone, from, expected.split(' ').length), expected));
}

it('every() runs an expression through a deploy, and records it as Nest and Python do', async (t) => {
  const ticks = [];
  const deploy = async () => {
    const election = await started(t, { name: 'billing', url: 'memory:', namespace: 'cron' });
    const options = { timeZone: 'Asia/Kathmandu', overlap: 'wait', jitter: 100, retry: false };
    election.every('cleanup', '* * * * * *', ({ tick }) => ticks.push(tick), options);
    return election;
  };
  const old = await deploy();
  await until(() => ticks.length > 0, 'it runs');
  const next = await deploy();
  await old.stop();
  await until(() => ticks.length > 2, 'it runs again');
  assert.deepEqual([ticks[0] % 1000, ticks[1] - ticks[0], ticks[2] - ticks[1]], [48, 1000, 1000]);
  assert.equal((await next.jobs())[0].schedule, '* * * * * * Asia/Kathmandu +48 ms');
});

it('every() names the fix for what it refuses', () => {
  const election = new Election({ name: 'refusals', url: 'memory:' });
  const refuses = (pattern, schedule, timeZone) =>
    assert.throws(
      () => election.every('job', schedule, () => {}, { timeZone, retry: false }),
      pattern,
    );
  for (const expression of cases.refused) refuses(/write five fields/, expression);
  for (const zone of cases.unknownZones) refuses(/an IANA name/, '0 3 * * *', zone);
  for (const schedule of [undefined, '', '5 minutes']) refuses(/or a cron expression/, schedule);
  refuses(/a period has no timeZone/, '86400000', 'UTC');
});

for (const [substitute, pattern] of [
  ['absent', /npm install cron/],
  ['cron-2', /versions 3 to 5/],
])
  it(`every() names the fix if cron is ${substitute}`, () => {
    const program = `const { prototype } = require('node:module'), load = prototype.require;
      prototype.require = function (name) { return load.call(this, name === 'cron' ? '${substitute}' : name); };
      new (require('interrex').Election)({ name: 'a', url: 'memory:' }).every('job', '0 3 * * *', () => {}, { retry: false });`;
    assert.match(`${spawnSync(process.execPath, ['-e', program]).stderr}`, pattern);
  });

it('a fixed offset, and a date', () => {
  const at = Date.parse('2027-01-15T08:00:30Z');
  const { tick } = ticksAt(new CronTime('0 9 * * *', null, 90), at);
  assert.equal(new Date(tick).toISOString(), '2027-01-15T07:30:00.000Z');
  assert.deepEqual(ticksAt(new CronTime(new Date(at)), at + 5), { tick: at, next: 0 });
});

it("agrees with cron's own search, for random expressions in UTC", () => {
  let seed = 61;
  const random = (count) => (seed = (seed * 48271) % 2147483647) % count;
  const field = (low, high) => {
    const [from, to] = [0, 0].map(() => low + random(high - low + 1)).sort((a, b) => a - b);
    return ['*', '*', from, `${from},${to}`, `${from}-${to}`, `*/${1 + random(7)}`][random(6)];
  };
  for (let round = 0; round < 300; round++) {
    const fields = [
      field(0, 59),
      field(0, 59),
      field(0, 23),
      field(1, 29),
      field(1, 12),
      field(0, 7),
    ];
    const time = new CronTime(fields.join(' '), 'UTC');
    const after = (ms) => time.getNextDateFrom(new Date(ms), 'UTC').toMillis();
    const now = Date.UTC(2020, 0) + random(2e9) * 61;
    const { tick, next } = ticksAt(time, now);
    assert.deepEqual([after(tick - 1), after(tick), after(now)], [tick, next, next], time.source);
  }
});

it('reads the fields of cron 2, which @nestjs/schedule 3 uses and whose months count from 0', () => {
  const time = new (require('cron-2').CronTime)('0 9 1 feb *', 'Europe/Vienna');
  const { tick, next } = ticksAt(time, Date.parse('2027-06-01T00:00Z'));
  assert.deepEqual([tick, next], ['2027-02-01T08:00Z', '2028-02-01T08:00Z'].map(Date.parse));
});
