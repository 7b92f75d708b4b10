'use strict';
// The arguments of the trial's calls: mostly valid, and now and then mistaken.

/** What the trial's own callbacks and signals throw. */
class PlannedError extends Error {}

const MISTAKEN_NUMBERS = [
  ...[NaN, Infinity, -Infinity, 0, -0, -1, 0.5, 1e-9, 1e300],
  ...[2 ** 31, 2 ** 32, 2 ** 53 - 1, 2 ** 53, 2 ** 63],
  ...['', '5', '5s', null, 10n],
];

const MISTAKEN_TEXTS = [
  ...['', ' ', 'a b', 'a\0b', 'a\nb', '{a}', 'a:b/../c', '%s%n', '"\'\\'],
  ...['ü日本😀', '\ud800', 'a\udc00b', '__proto__', 'constructor', 7, null, undefined],
  ...[63, 64, 127, 128, 129, 255, 256, 512, 1024, 70_000].map((length) => 'x'.repeat(length)),
  ...[32, 33, 64].map((length) => '😀'.repeat(length)),
];

/** Around the limits of meta, of a message on PostgreSQL, and of a value. */
const PAYLOAD_LENGTHS = [4094, 4095, 5899, 5900, 65_534, 65_535, 1_000_000];

function nested(depth) {
  let value = 1;
  while (depth-- > 0) value = [value];
  return value;
}

function circular() {
  const value = {};
  value.self = value;
  return value;
}

class Values {
  /** @type {AbortSignal | undefined} For the questions and locks that have no signal of their own. */
  fallbackSignal;
  #random;
  #mistakeRate;
  #act;

  /** @param {() => unknown} act - makes a random call, for values that run code when they are read */
  constructor(random, mistakeRate, act) {
    this.#random = random;
    this.#mistakeRate = mistakeRate;
    this.#act = act;
  }

  isMistaken() {
    return this.#random.chance(this.#mistakeRate);
  }

  number(...valid) {
    return this.#random.pick(...(this.isMistaken() ? MISTAKEN_NUMBERS : valid));
  }

  text(...valid) {
    return this.#random.pick(...(this.isMistaken() ? MISTAKEN_TEXTS : valid));
  }

  boolean(probability = 0.5) {
    if (this.isMistaken()) return this.#random.pick('false', 'maybe', 0, null);
    return this.#random.chance(probability);
  }

  job() {
    return this.text('job-1', 'job-2', 'job-3');
  }

  key() {
    return this.text('key-1', 'key-2', 'key-3', `key-${this.#random.below(500)}`);
  }

  handler() {
    return this.text('handler-1', 'handler-2');
  }

  voter() {
    return this.text('a', 'b', 'c');
  }

  json() {
    const random = this.#random;
    if (!this.isMistaken()) return random.pick(1, 'a', null, [1, 2], { n: random.below(99) });
    return random.pick(
      () => random.pick(undefined, NaN, 1e308, 10n, '\ud800', 'a\0b'),
      () => random.pick(Buffer.alloc(9), new Date(NaN), Symbol('value'), circular()),
      () => 'x'.repeat(random.pick(...PAYLOAD_LENGTHS)),
      () => nested(random.pick(50, 300, 2000)),
      () => ({ toJSON: () => (this.#act(), 1) }),
      () => ({
        get field() {
          throw new PlannedError('getter');
        },
      }),
    )();
  }

  signal() {
    const reason = new PlannedError('abort');
    if (this.isMistaken()) return this.#random.pick(null, {}, new AbortController());
    if (this.#random.chance(0.3)) return AbortSignal.abort(reason);
    const controller = new AbortController();
    setTimeout(() => controller.abort(reason), this.#random.pick(0, 1, 5, 50, 300));
    return controller.signal;
  }

  #callSignal() {
    return (this.#random.chance(0.3) ? this.signal() : undefined) ?? this.fallbackSignal;
  }

  // ---- options ---------------------------------------------------------------------------------

  waitOptions() {
    return this.#random.some({ signal: this.signal() });
  }

  askOptions() {
    return { ...this.#random.some({ timeout: this.number(50, 1000) }), signal: this.#callSignal() };
  }

  lockOptions() {
    return {
      signal: this.#callSignal(),
      ...this.#random.some({ wait: this.number(0, 20, 500, Infinity) }),
      ...this.#random.some({ lease: this.number(1000, 5000), takeover: this.text('fast') }, 0.1),
    };
  }

  runOptions() {
    return {
      ...this.#random.some({
        retry: this.boolean(),
        timeLimit: this.number(10, 200),
        overlap: this.text('allow', 'skip', 'wait'),
        grace: this.number(50, 500, 60_000),
      }),
      ...this.#random.pick({}, {}, { attempts: this.number(1, 3), retryDelay: this.number(1, 50) }),
    };
  }

  supervisionOptions() {
    return this.#random.some({ progressTimeout: this.number(50, 500, 3000) });
  }

  /** Those that elections and groups share. */
  memberOptions() {
    const unusual = {
      meta: this.json(),
      stallLimit: this.number(0, 2000, 30_000),
      maxMembers: this.number(1, 2, 1024),
      heartbeat: this.number(20),
      timeout: this.number(3000),
      links: this.text('host', 'off'),
    };
    return {
      label: this.text('x', 'y'),
      // Always valid, because a stop may rightly take as long as this.
      drainLimit: this.#random.pick(0, 50, 300, 1000),
      ...this.#random.some({
        profile: this.#random.pick('swift', 'swift', 'default', 'steady'),
        startTimeout: this.number(0, 100, 2000),
        candidate: this.#random.chance(0.8),
        successor: this.#random.pick('oldest', 'newest'),
      }),
      ...this.#random.some(unusual, 0.08),
    };
  }
}

module.exports = { PlannedError, Values };
