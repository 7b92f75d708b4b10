'use strict';
// Which tick of a cron expression a moment belongs to, above all in the nights when the clocks change.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { CronTime } = require('cron');
const { ticksAt } = require('../../../nestjs-module/dist/cjs/jobs/cron-times.js');

/** The ticks from `from` on, in UTC. Each is also the latest one from its own moment until the next. */
function ticks(expression, zone, from, count) {
  const time = new CronTime(expression, zone);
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

for (const [what, expression, zone, from, expected] of [
  [
    'the hour after a repeated one is due once',
    '0 3 * * *',
    'Europe/Vienna',
    '2027-10-30T00:00Z',
    '10-30T01:00 10-31T02:00 11-01T02:00',
  ],
  [
    'a repeated time is due once',
    '30 2 * * *',
    'Europe/Vienna',
    '2027-10-30T00:00Z',
    '10-30T00:30 10-31T00:30 11-01T01:30',
  ],
  [
    'a skipped time is due at the jump',
    '30 2 * * *',
    'Europe/Vienna',
    '2027-03-27T00:00Z',
    '03-27T01:30 03-28T01:00 03-29T00:30',
  ],
  [
    'several skipped times are one tick',
    '0,30 2 * * *',
    'America/New_York',
    '2027-03-14T00:00Z',
    '03-14T07:00 03-15T06:00 03-15T06:30',
  ],
  [
    'every hour keeps its pace in autumn',
    '*/30 * * * *',
    'Europe/Vienna',
    '2027-10-30T23:45Z',
    '10-31T00:00 10-31T00:30 10-31T01:00 10-31T01:30 10-31T02:00',
  ],
  [
    'and in spring',
    '15 * * * *',
    'Europe/Vienna',
    '2027-03-27T23:00Z',
    '03-27T23:15 03-28T00:15 03-28T01:15 03-28T02:15',
  ],
  [
    'a change by half an hour',
    '45 1 * * *',
    'Australia/Lord_Howe',
    '2027-04-02T00:00Z',
    '04-02T14:45 04-03T14:45 04-04T15:15',
  ],
  [
    'a change at midnight',
    '0 0 * * *',
    'America/Santiago',
    '2027-09-04T00:00Z',
    '09-04T04:00 09-05T04:00 09-06T03:00',
  ],
  ['a leap day', '0 0 29 2 *', 'UTC', '2024-01-01T00:00Z', '02-29T00:00 02-29T00:00'],
]) {
  it(what, () => assert.equal(ticks(expression, zone, from, expected.split(' ').length), expected));
}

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
