'use strict';
// CI runs a fixed share of the cases that only repeat others, or that cost much CPU time. INTERREX_TESTS=all runs all.

const path = require('node:path');
const { it } = require('node:test');
const { crc32 } = require('node:zlib');

const IN_FULL = process.env.INTERREX_TESTS === 'all';
let turn = crc32(path.basename(process.argv[1] ?? ''));

/** One of these, which changes with the file and with each call. Every second time it is `main`, if there is one. */
function oneOf(all, main) {
  if (IN_FULL) return all;
  turn++;
  if (main === undefined) return [all[turn % all.length]];
  const others = all.filter((one) => one !== main);
  return [turn % 2 ? main : others[(turn / 2) % others.length]];
}

/** A test that only a full run has. */
const itInFull = IN_FULL ? it : () => {};

module.exports = { IN_FULL, itInFull, oneOf };
