'use strict';
// The manual's test with fake timers, as it is printed. It is repeated, because a test that did not wait would pass by chance.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { compileFunction } = require('node:vm');
const { TestElection } = require('interrex/testing');

const page = fs.readFileSync(path.join(__dirname, '../../docs/guides/testing.md'), 'utf8');
const [, example] = /^### Fake timers$.*?^```js\n(.*?)^```/ms.exec(page);
const declare = compileFunction(example, ['test', 'assert', 'TestElection']);

for (let round = 0; round < 10; round++) declare(test, assert, TestElection);
