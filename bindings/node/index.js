'use strict';
// Interrex for Node: leader election.

const native = require('./native.js');
const { current } = require('./current.js');
const { Election } = require('./election.js');
const { InterrexError } = require('./error.js');
const { metaOf } = require('./options.js');
const { Partitions } = require('./partitions/group.js');
const { schema } = require('./schema.js');
const settings = require('./settings.js');
const { shown } = require('./values.js');
const { versions } = require('./versions.js');

// For @interrex/nestjs, whose own options arrive in the same ways.
Object.defineProperty(Election, Symbol.for('interrex.settings'), {
  value: { ...settings, shown, metaOf },
  configurable: true,
});

module.exports = {
  Election,
  InterrexError,
  Partitions,
  current,
  schema,
  version: native.version,
  versions,
};
