'use strict';
// Takes the addon's place where none loads, so that a build or a script can still import the application. It answers what
// imports and decorators ask. Anything that needs the core, a test double too, throws the reason why the addon is missing.

const { InterrexError } = require('../common/error.js');

/** @param {string} text @param {boolean} isName */
function trim(text, isName) {
  if (isName) return text.replace(/^[\r\n]+|[\r\n]+$/g, '');
  const trimmed = text.trim();
  return /^(["'])(?!\s*["'].)(.*)\1$/s.exec(trimmed)?.[2].trim() ?? trimmed;
}

/** @param {string} reason - what is wrong, and what to do @param {string} [version] - unknown in a bundle */
function absentAddon(reason, version = '') {
  const refuse = () => {
    throw new InterrexError(reason, 'UNSUPPORTED');
  };
  return {
    isAbsent: true,
    refuse,
    version,
    file: '',
    limits: { meta: 3072, message: 65_536, value: 65_536, priority: 1_000_000, jobName: 1024 },
    defaults: { grace: 60_000, callTimeout: 30_000, signalGrace: 100 },
    options: [{ key: 'drain_limit_ms', name: 'drain_limit', default: '5000' }], // read at import
    trim,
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
    // A getter, so that an election fails before its options are checked against the one row above.
    get Handle() {
      return refuse();
    },
  };
}

module.exports = { absentAddon };
