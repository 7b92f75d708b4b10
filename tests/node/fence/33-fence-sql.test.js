'use strict';
// A leader that is paused between its check and its write is refused by the database itself, PostgreSQL and MySQL alike.

const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { after, before, describe, it } = require('node:test');
const { promisify } = require('node:util');
const { current } = require('interrex');
const { FencedError, print, refusal, sql } = require('interrex/fence');
const { run } = require('../support/child.js');
const { connect } = require('../support/databases.js');
const { freshName, isStopped, started, until } = require('../support/elections.js');
const { startMariadb } = require('../support/mariadb.js');
const { withServer } = require('../support/postgres.js');

const INCARNATION = '0123456789abcdef0123456789abcdef';
const token = (term, incarnation = INCARNATION) => print({ term, incarnation });
const WRITE = "UPDATE stock SET holds = ? WHERE id = 1 AND interrex_fence('stock', ?)";

// It leads, checks, and stops itself before it writes.
const WRITER = `
  const { Election } = require('interrex');
  const { print, refusal } = require('interrex/fence');
  const { connect } = require('./tests/node/support/databases.js');
  const election = new Election(settings.election);
  election.once('elected', async (leadership) => {
    const client = await connect(settings.kind, settings.connection);
    const write = (value) => client.query(settings.write, [value, print(leadership.token)]);
    await write('old');
    console.log('wrote');
    if (leadership.check()) process.kill(process.pid, 'SIGSTOP');
    await write('stale').then(
      () => console.log('accepted'),
      (error) => console.log('refused', refusal(error).code, error.message),
    );
  });
  election.start();`;

const postgres = withServer();
const databases = {
  postgres: async () => ({ connection: { connectionString: postgres.server.url }, stop() {} }),
  mysql: startMariadb,
};
const TOKEN_OF_TRANSACTION = {
  postgres: "SELECT set_config('interrex.token', ?, true)",
  mysql: 'SET @interrex_token = ?',
};

const page = fs.readFileSync(path.join(__dirname, '../../../docs/guides/fencing.md'), 'utf8');

/** The SQL of the page's section about this database, as it stands there. */
function ofPage(section) {
  const [text] = page.split(`\n### ${section}\n`)[1].split('\n#');
  return [...text.matchAll(/^```sql\n(.*?)^```$/gms)].map(([, statements]) => statements);
}

/** Runs the page's command for PostgreSQL, whose database is called app there. `interrex fence` is imitated by its SQL. */
function installByPage() {
  const [command] = /^interrex fence postgres .*$/m.exec(page);
  const programs = `interrex() { printf %s "$FENCE"; }; psql() { shift; "$PSQL" "$URL" "$@"; }`;
  const { psql: PSQL, url: URL } = postgres.server;
  const env = { ...process.env, FENCE: sql.postgres, PSQL, URL };
  return promisify(execFile)('bash', ['-c', `${programs}; ${command}`], { env });
}

for (const [kind, start] of Object.entries(databases)) {
  describe(`the fence of ${kind}`, () => {
    let server;
    let client;
    before(async () => {
      server = await start();
      client = await connect(kind, server.connection);
      await client.query(sql[kind]);
      await client.query(sql[kind]); // running it again changes nothing
      await client.query('CREATE TABLE stock (id int PRIMARY KEY, holds varchar(20))');
    });
    after(async () => {
      await client.end();
      await server.stop();
    });

    const another = async (t) => {
      const connection = await connect(kind, server.connection);
      t.after(() => connection.end().catch(() => {}));
      return connection;
    };
    const holds = async () => (await client.query('SELECT holds FROM stock'))[0].holds;
    const fence = (resource, by) => client.query('SELECT interrex_fence(?, ?)', [resource, by]);
    const refused = (promise, message = /has seen a write of term/) =>
      assert.rejects(promise, (error) => {
        assert.ok(refusal(error) instanceof FencedError, error);
        assert.match(refusal(error).message, message);
        return true;
      });

    it('refuses a leader that was stopped between its check and its write', async (t) => {
      await client.query("INSERT INTO stock VALUES (1, 'nothing')");
      const election = { name: freshName(), url: postgres.server.url, heartbeat: 50, timeout: 250 };
      const settings = { election, kind, connection: server.connection, write: WRITE };
      const child = run(t, WRITER, settings);
      await child.line('wrote');
      assert.equal(await holds(), 'old');
      await until(() => isStopped(child.pid), 'it stopped itself');
      const successor = await started(t, election);
      const leadership = await successor.whenLeader();
      await client.query(WRITE, ['new', print(leadership.token)]);
      child.kill('SIGCONT');
      assert.match(
        await child.line('refused'),
        /^FENCED .*has seen a write of term \d+: the leader/,
      );
      assert.equal(await holds(), 'new');
    });

    it('accepts the same token again and a greater one, and nothing else', async () => {
      await fence('a', token(9));
      await fence('a', token(9));
      await fence('a', token(10)); // which is less as a text
      await refused(fence('a', token(9)));
      await refused(fence('a', token(10, INCARNATION.replace('0', 'f'))), /by another incarnation/);
      await fence('a', token(Number.MAX_SAFE_INTEGER));
      await refused(fence('a', token(Number.MAX_SAFE_INTEGER - 1)));
      await fence('A', token(1)); // another resource
    });

    it('says what is wrong with a token that is none', async () => {
      for (const it of [null, '', '7', `7-${INCARNATION}0`, `x-${INCARNATION}`, `0-${INCARNATION}`])
        await assert.rejects(fence('b', it), /no fencing token, "term-incarnation"/);
      await fence('b', token(1));
    });

    it('a later leader waits for a write under way, and the one after it is refused', async (t) => {
      const old = await another(t);
      await old.query('BEGIN');
      await old.query('SELECT interrex_fence(?, ?)', ['c', token(1)]);
      let through = false;
      const later = fence('c', token(2)).then(() => (through = true));
      await Promise.race([later, new Promise((resolve) => setTimeout(resolve, 100))]);
      assert.equal(through, false);
      await old.query('COMMIT');
      await later;
      await refused(old.query('SELECT interrex_fence(?, ?)', ['c', token(1)]));
    });

    it('by the triggers of the page, whoever has no token or an old one writes nothing', async (t) => {
      const section = kind === 'mysql' ? 'MySQL' : 'PostgreSQL';
      if (kind === 'postgres') await installByPage();
      await client.query('CREATE TABLE invoices (id int PRIMARY KEY, paid boolean)');
      for (const statements of ofPage(section)) await client.query(statements);
      const writer = await another(t);
      const write = async (by, statement) => {
        await writer.query('BEGIN');
        try {
          if (by) await writer.query(TOKEN_OF_TRANSACTION[kind], [by]);
          await writer.query(statement);
          await writer.query('COMMIT');
        } catch (error) {
          await writer.query('ROLLBACK');
          throw error;
        }
      };
      const INSERT = 'INSERT INTO invoices VALUES (1, false)';
      await assert.rejects(write(null, INSERT), /no fencing token/);
      await write(token(7), INSERT);
      await write(token(8), 'UPDATE invoices SET paid = true WHERE id = 1');
      await refused(write(token(7), 'UPDATE invoices SET paid = false WHERE id = 1'));
      await refused(write(token(7), 'DELETE FROM invoices WHERE id = 1'));
      await refused(write(token(7), 'INSERT INTO invoices VALUES (2, false)'));
      const [{ paid }, ...more] = await client.query('SELECT paid FROM invoices WHERE id = 1');
      assert.deepEqual([Boolean(paid), more.length], [true, 0]);
    });
  });
}

describe('the recipe of the page', () => {
  const recipe = (start) => start + page.split(`\n${start}`)[1].split('```')[0];
  const count = () => postgres.server.say('SELECT count FROM recipe.stock');
  const OPTIONS = '-c search_path=recipe';
  const SUCCESSOR = `SELECT interrex.interrex_fence('stock', '${token(Number.MAX_SAFE_INTEGER)}')`;
  async function restock() {
    await installByPage();
    await postgres.server.say(`TRUNCATE interrex.interrex_fences;
      DROP SCHEMA IF EXISTS recipe CASCADE; CREATE SCHEMA recipe;
      CREATE TABLE recipe.stock AS SELECT 1 AS id, 10 AS count`);
  }

  it('in Node.js sells in leader work and under a lock, until a successor has written', async (t) => {
    await restock();
    const source = `return ${recipe('async function sell(')}`;
    const sell = new Function('current', 'print', 'refusal', source)(current, print, refusal);
    const connection = { connectionString: postgres.server.url, options: OPTIONS };
    const { client, end } = await connect('postgres', connection);
    t.after(end);
    const election = await started(t, { name: freshName(), url: 'memory:' });
    await election.runOnce('sale', 1, () => sell(client, 1));
    await assert.rejects(sell(client, 1), TypeError);
    await client.query('TRUNCATE interrex.interrex_fences'); // a lock has terms of its own
    await election.withLock('stock', () => sell(client, 1));
    assert.equal(await count(), '8');
    await client.query(SUCCESSOR);
    await assert.rejects(
      election.lead(() => sell(client, 1)),
      FencedError,
    );
    assert.equal(await count(), '8');
  });

  it('in Python sells until a successor has written', async () => {
    await restock();
    const program = `
import sys, interrex, psycopg
from interrex import fence
${recipe('def sell(')}
connection = psycopg.connect(sys.argv[1], options=sys.argv[2], autocommit=True)
with connection, interrex.Election("stock", url="memory:") as election, election.lead():
    sell(connection, 1)
    connection.execute(sys.argv[3])
    try:
        sell(connection, 1)
    except interrex.InterrexError as error:
        print(error.code)`;
    const args = ['-c', program, postgres.server.url, OPTIONS, SUCCESSOR];
    assert.equal((await promisify(execFile)('python3', args)).stdout, 'FENCED\n');
    assert.equal(await count(), '9');
  });
});

describe('the fence of PostgreSQL', () => {
  it('lets writes of one leader go side by side', async (t) => {
    const writers = await Promise.all(
      [1, 2].map(() => connect('postgres', { connectionString: postgres.server.url })),
    );
    t.after(() => Promise.all(writers.map((writer) => writer.end())));
    await writers[0].query('SELECT interrex_fence(?, ?)', ['d', token(1)]);
    for (const writer of writers) {
      await writer.query('BEGIN');
      await writer.query('SELECT interrex_fence(?, ?)', ['d', token(1)]); // neither waits for the other
    }
    for (const writer of writers) await writer.query('COMMIT');
  });

  it('a leader that is paused within a transaction is ended by the time-out of the page', async (t) => {
    const connection = { connectionString: postgres.server.url };
    const [paused, later] = [
      await connect('postgres', connection),
      await connect('postgres', connection),
    ];
    t.after(() => Promise.all([paused.end().catch(() => {}), later.end()]));
    paused.client.on('error', () => {});
    await paused.query("SET idle_in_transaction_session_timeout = '200ms'");
    await paused.query('BEGIN');
    await paused.query('SELECT interrex_fence(?, ?)', ['e', token(1)]);
    await later.query('SELECT interrex_fence(?, ?)', ['e', token(2)]);
    await assert.rejects(paused.query('COMMIT'));
  });
});
