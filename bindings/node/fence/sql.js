'use strict';
// The fence of a database: the core's SQL, which makes a table and the functions that writes are fenced by.

const { withTexts } = require('./texts.js');

module.exports = withTexts({}, { postgres: 'postgres', mysql: 'mysql' });
