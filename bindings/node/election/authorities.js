'use strict';
// Hands the core the CAs that this Node.js trusts, so that an election reaches what every other client of the process does.
// They are only a default: a CA from the options, the URL, a kubeconfig or a service account replaces them.

const native = require('../native/native.js');

// Loading the CAs takes milliseconds, so it is skipped where TLS is out of the question. A needless match does no harm.
const MAY_USE_TLS = /rediss|valkeys|etcds|kubernetes|verify-full|sslaccept/i;

/**
 * @param {string | undefined} url As given, or from the environment.
 * @param {boolean} asksForTls Whether an option turns TLS on, whatever the scheme.
 */
function shareAuthorities(url, asksForTls) {
  if (asksForTls || MAY_USE_TLS.test(`${url} ${process.env.PGSSLMODE}`)) {
    native.setDefaultCa(require('node:tls').getCACertificates('default').join('\n'));
  }
}

module.exports = { shareAuthorities };
