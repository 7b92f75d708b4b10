'use strict';
// Takes the addon's place where none loads. It answers what imports, decorators and test elections ask; anything that needs
// the core throws the reason why the addon is missing.

const { crc32 } = require('node:zlib');
const { InterrexError } = require('../common/error.js');

// The rows of the core's option table that a test election uses.
const OPTIONS = [
  ['name', 'text'],
  ['namespace', 'text'],
  ['heartbeat_ms', 'milliseconds'],
  ['timeout_ms', 'milliseconds'],
  ['label', 'text'],
  ['meta', 'bytes'],
  ['stall_limit_ms', 'milliseconds'],
  ['drain_limit_ms', 'milliseconds', '5000'],
].map(([key, kind, value]) => ({ key, kind, name: key.replace(/_ms$/, ''), default: value }));

/** @param {string} text @param {boolean} isName */
function trim(text, isName) {
  if (isName) return text.replace(/^[\r\n]+|[\r\n]+$/g, '');
  const trimmed = text.trim();
  return /^(["'])(?!\s*["'].)(.*)\1$/s.exec(trimmed)?.[2].trim() ?? trimmed;
}

// The arithmetic of core/ticks/periods.c.
const BACKLOG_MAX = 100;

/** @param {string} election @param {string} job @param {number} jitter */
function jitterOffset(election, job, jitter) {
  let sum = 0xcbf29ce484222325n; // FNV-1a
  for (const byte of Buffer.from(`${job}\0${election}`))
    sum = BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100000001b3n);
  return jitter > 0 ? Number(sum % BigInt(jitter)) : 0;
}

/** @param {number} period @param {number} offset @param {number} from @param {number} now */
function periodDue(period, offset, from, now) {
  const latest = Math.floor((now - offset) / period) * period + offset;
  const earlier = Math.max(Math.floor((latest - from) / period), 0);
  return latest - period * Math.min(earlier, BACKLOG_MAX - 1);
}

/** The answers of irx_drain_admit, by the key's state. @param {number} key @param {boolean[]} facts */
function drainAdmit(key, ...[isNested, hasWaited, hasCalls]) {
  const [RUN, WAIT, DECLINE, REFUSE] = [0, 1, 2, 3];
  if (isNested) return [RUN, hasCalls ? WAIT : REFUSE, REFUSE, RUN][key];
  return hasCalls && !hasWaited ? [RUN, WAIT, DECLINE, DECLINE][key] : DECLINE;
}

/** @param {string} reason - what is wrong, and what to do @param {string} [version] - unknown in a bundle */
function absentAddon(reason, version = '') {
  const refuse = () => {
    throw new InterrexError(reason, 'UNSUPPORTED');
  };
  return {
    isAbsent: true,
    version,
    file: '',
    limits: { meta: 4096, message: 65_536, value: 65_536, priority: 1_000_000, jobName: 1024 },
    defaults: { grace: 60_000, callTimeout: 30_000 },
    options: OPTIONS,
    trim,
    /** @param {Uint8Array} key @param {number} count */
    partitionOf: (key, count) => crc32(key) % count,
    jitterOffset,
    periodDue,
    drainAdmit,
    nearest: () => null,
    /** @param {string} name */
    componentVersion: (name) => (['libpq', 'openssl'].includes(name) ? null : ''),
    metrics: () => [],
    samples: () => ({}),
    statusPage: () => 'The status page needs the native addon of interrex, which is not loaded.',
    setDefaultCa() {},
    closeAll() {},
    closeAtExit() {},
    termination: { hasBegun: () => false, unwatch() {} },
    fence: refuse,
    schema: refuse,
    // A getter, so that an election fails before its options are checked against the few rows above.
    get Handle() {
      return refuse();
    },
  };
}

module.exports = { absentAddon };
