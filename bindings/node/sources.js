'use strict';
// interrex/sources: sources for feeds. Each takes the application's own client, so this loads no client library.

const { kurrentStream } = require('./sources/kurrent-stream.js');
const { outboxSchema, postgresOutbox } = require('./sources/postgres-outbox.js');
const { redisStream } = require('./sources/redis-stream.js');

module.exports = { kurrentStream, outboxSchema, postgresOutbox, redisStream };
