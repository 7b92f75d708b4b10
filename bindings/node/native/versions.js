'use strict';
// What this installation is made of, for reports of bugs and for whoever checks what was installed.

const { inspect } = require('node:util');
const native = require('./native.js');

const versions = {
  interrex: native.version,
  hiredis: native.componentVersion('hiredis'),
  libev: native.componentVersion('libev'),
  llhttp: native.componentVersion('llhttp'),
  yyjson: native.componentVersion('yyjson'),
  libyaml: native.componentVersion('libyaml'),
  /** Known once an election was opened on PostgreSQL, which is what loads it. */
  get libpq() {
    return native.componentVersion('libpq');
  },
  /** Likewise by a connection with TLS. */
  get openssl() {
    return native.componentVersion('openssl');
  },
  addon: native.file,
};
Object.defineProperty(versions, inspect.custom, { value: () => ({ ...versions }) });

module.exports = { versions: Object.freeze(versions) };
