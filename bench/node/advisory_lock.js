'use strict';
// The fastest rival on PostgreSQL: a bare waiter for an advisory lock, speaking member.js's lines.
//
//     node advisory_lock.js URL KEY [term]
//
// With `term` it also commits a counter before it leads, which is the least that a fencing token costs.

// @ts-expect-error: pg ships no type declarations
const { Client } = require('pg');

const [url, key, term] = process.argv.slice(2);
const NEXT_TERM = { name: 'term', text: 'UPDATE terms SET term = term + 1 RETURNING term' };
let leading = 0;

/** @param {...(string | number | bigint)} words */
const say = (...words) => process.stdout.write(`@${words.join(' ')}\n`);

async function main() {
  const client = new Client(url);
  await client.connect();
  if (term) await client.query(NEXT_TERM); // prepared ahead, as a claim is
  const locked = client.query('SELECT pg_advisory_lock($1)', [key]);
  say('started');
  await locked;
  if (term) await client.query(NEXT_TERM);
  leading = 1;
  say('leader', process.hrtime.bigint(), 0);
}

process.stdin.on('data', () => say('answer', process.hrtime.bigint(), leading));
process.stdin.on('end', () => process.exit(0));
main();
