'use strict';
// The programs of the guide to feeds, with the outbox guide's feed in place of their own, and after its diffs for PostgreSQL.
// The only other edits add the pool that the guide presumes, shorten the lease, and set removeOnComplete.

const assert = require('node:assert/strict');
const { readFileSync } = require('node:fs');
const path = require('node:path');

const ROOT = path.join(__dirname, '../..');

function blocks(guide, language) {
  const page = readFileSync(`${ROOT}/docs/guides/${guide}.md`, 'utf8');
  const [, ...rest] = page.split(`\`\`\`${language}\n`);
  return rest.map((it) => it.split('```')[0]);
}

const edited = (program, edits) =>
  edits.reduce((text, [old, fresh]) => {
    assert.equal(text.split(old).length, 2, `this is not once in the program: ${old}`);
    return text.replace(old, () => fresh);
  }, program);

const hunks = (diff) =>
  diff
    .split('@@\n')
    .map((hunk) => [/^\+.*\n/gm, /^-.*\n/gm].map((it) => hunk.replace(it, '').replace(/^./gm, '')));

const [nodeDiff, pythonDiff] = blocks('outbox', 'diff').map(hunks);

const node = edited(blocks('feeds', 'js')[0], [
  ...nodeDiff,
  [
    /^feedQueue\([^]*?^\}\);\n/m,
    `import { postgresOutbox } from 'interrex/sources';
    import { Pool } from 'pg';
    const pool = new Pool({ connectionString: process.env.OUTBOX_URL, connectionTimeoutMillis: 5000 });
    ${blocks('outbox', 'js')[0]}`,
  ],
  ["'shop-feed'", "'shop-feed', links: 'off', heartbeat: 300, timeout: 1500"],
  ['{ connection }', '{ connection, defaultJobOptions: { removeOnComplete: true } }'],
]);

const pythonFeed = `from interrex.sources import postgres_outbox
from psycopg_pool import AsyncConnectionPool
pool = AsyncConnectionPool(os.environ["OUTBOX_URL"], min_size=1, max_size=4, open=False)
await pool.open()
${blocks('outbox', 'python')[0]}`;

const python = edited(blocks('feeds', 'python')[0], [
  ...pythonDiff,
  [/^ {4}feed_queue\(.*\n/m, pythonFeed.replace(/^(?=.)/gm, '    ')],
  ['"shop-feed"', '"shop-feed", links="off", heartbeat=0.3, timeout=1.5'],
  ['{"backend"', '{"defaultJobOptions": {"removeOnComplete": True}, "backend"'],
]);

/** The command of each language, to be run in ROOT. */
const PROGRAMS = {
  'Node.js': [process.execPath, '--no-opt', '--input-type=module', '-e', node],
  Python: [`${ROOT}/.venv/bin/python`, '-c', python],
};

module.exports = { PROGRAMS, ROOT };
