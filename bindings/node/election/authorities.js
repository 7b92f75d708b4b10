'use strict';
// Hands the core the CAs that this Node.js trusts, so that an election reaches what every other client of the process does.
// They are only a default: a CA from the options, the URL, a kubeconfig or a service account replaces them.

const fs = require('node:fs');
const native = require('../native/native.js');

// Loading the CAs takes milliseconds, so it is skipped where TLS is out of the question. A needless match does no harm.
const MAY_USE_TLS = /rediss|valkeys|etcds|kubernetes|verify-full|sslaccept/i;

/** @returns {string[]} The certificates of NODE_EXTRA_CA_CERTS. */
function extraAuthorities() {
  const file = process.env.NODE_EXTRA_CA_CERTS;
  try {
    return file ? [fs.readFileSync(file, 'utf8')] : [];
  } catch {
    return []; // Node.js has warned of it at its start, and goes on without
  }
}

/** @returns {readonly string[]} */
function authorities() {
  /** @type {{ rootCertificates?: readonly string[], getCACertificates?: (type: 'default') => string[] }} */
  const tls = require('node:tls'); // getCACertificates needs Node.js 22.15
  if (tls.getCACertificates) return tls.getCACertificates('default');
  return [...(tls.rootCertificates ?? []), ...extraAuthorities()];
}

/**
 * @param {string | undefined} url As given, or from the environment.
 * @param {boolean} asksForTls Whether an option turns TLS on, whatever the scheme.
 */
function shareAuthorities(url, asksForTls) {
  if (asksForTls || MAY_USE_TLS.test(`${url} ${process.env.PGSSLMODE}`)) {
    native.setDefaultCa(authorities().join('\n'));
  }
}

module.exports = { shareAuthorities };
