// An application of imported modules, with a library that requires the same package.

import assert from 'node:assert/strict';
import * as common from '@nestjs/common';
import * as testing from '@nestjs/testing';
import * as nest from '@interrex/nestjs';
import * as interrex from 'interrex';
import scenario from 'smoke-scenario';
import library from 'smoke-library';

// Every runner but node:test has a global of one of these names.
const test = globalThis.test ?? globalThis.it ?? (await import('node:test')).test;

test('an application leads with a library of another module system', async () => {
  assert.equal(library.OnElected, nest.OnElected);
  await scenario.leads({ common, testing, nest, interrex, library });
});
