'use strict';
// Interrex for Node: leader election.

const native = require('./native.js');
const { current } = require('./current.js');
const { Election } = require('./election.js');
const { InterrexError } = require('./error.js');
const { Partitions } = require('./partitions/group.js');
const { schema } = require('./schema.js');
const { versions } = require('./versions.js');

module.exports = {
  Election,
  InterrexError,
  Partitions,
  current,
  schema,
  version: native.version,
  versions,
};
