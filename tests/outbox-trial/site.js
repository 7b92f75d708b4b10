'use strict';
// The database, a writer, a worker and an instance in each language. Each instance reaches the queue through a proxy of its own.

const assert = require('node:assert/strict');
const { execFile, spawn } = require('node:child_process');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { outboxSchema } = require('interrex/sources');
const { Pool } = require('pg');
const { load } = require('../node/queues/libraries.js');
const { startPostgres } = require('../node/support/postgres.js');
const { startProxy } = require('../node/support/proxy.js');
const { PROGRAMS, ROOT } = require('./programs.js');

const { Worker, createPostgresBackend } = load('bullmq-6').library;
const EVENT = 'order-paid';
const LIMIT_MS = 60_000;

// A worker can run a job twice and removes it, so only the database can tell what was added.
const RECORD = `CREATE TABLE app.added (arrival bigserial, n int, opts jsonb);
  CREATE FUNCTION app.note() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN INSERT INTO app.added (n, opts) VALUES ((new.data->>'n')::int, new.opts); RETURN NULL; END $$;
  CREATE TRIGGER note AFTER INSERT ON bullmq.job FOR EACH ROW EXECUTE FUNCTION app.note()`;
// Some rows are too large for one packet, so that a fault can tear a request.
const INSERT = `INSERT INTO interrex.outbox (type, payload)
  SELECT '${EVENT}', jsonb_build_object('n', n, 'text', repeat('x', CASE n % 40 WHEN 0 THEN 200000 ELSE 9 END))
  FROM generate_series($1::int + 1, $1::int + 3) n`;

class Site {
  instances = {};
  /** The instance that was the last to send jobs. */
  owner;
  server;
  #rows = 0;
  #ran = new Set();
  #output = [];
  #crashes = [];
  #isWriting = true;
  #onWrite;
  #writing;
  #pool;
  #worker;
  #t;

  async start(t, { pgbouncer, isolation }) {
    this.#t = t;
    const settings = [`default_transaction_isolation = '${isolation}'`];
    this.server = await startPostgres({ fsync: false, pgbouncer, forQueues: true, settings });
    t.after(() => this.#close());
    await this.server.say(outboxSchema('interrex.outbox'));
    const connectionString = this.server.url;
    this.#pool = new Pool({ connectionString }).on('error', () => {});
    const connection = { connectionString, migrate: true };
    const recovery = { lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 100 };
    const options = { connection, ...recovery, drainDelay: 1, runRetryDelay: 500 };
    const run = async ({ data }) => void this.#ran.add(data.n);
    this.#worker = new Worker('invoices', run, options, createPostgresBackend);
    await this.#worker.on('error', () => {}).waitUntilReady();
    await this.server.say(RECORD);
    await Promise.all(Object.keys(PROGRAMS).map((language) => this.launch(language)));
    await this.#feeds('outbox', '--reset', '--if-needed');
    this.#writing = this.#write();
    await this.goesOn();
  }

  async #close() {
    this.#isWriting = false;
    await Promise.all([this.#writing, ...Object.values(this.instances).map((it) => it.end())]);
    await Promise.all([this.#worker?.close(true), this.#pool?.end()]);
    await this.server.stop();
  }

  async until(condition, what) {
    for (const end = Date.now() + LIMIT_MS; Date.now() < end; await sleep(50)) {
      assert.deepEqual(this.#crashes, []);
      if (await condition()) return;
    }
    assert.fail([`stuck, it did not happen: ${what}`, ...this.#output.slice(-8)].join('\n'));
  }

  get #environment() {
    return { ...process.env, INTERREX_URL: `${this.server.url}?schema=interrex` };
  }

  #feeds(...words) {
    const args = ['feeds', '--name', 'shop-feed', ...words];
    const run = () =>
      promisify(execFile)(`${ROOT}/build/interrex`, args, { env: this.#environment });
    const note = (error) => void this.#output.push(error.message);
    return this.until(() => run().catch(note), args.join(' '));
  }

  async launch(language) {
    const url = this.server.poolerUrl ?? this.server.url;
    const proxy = await startProxy(this.#t, Number(new URL(url).port));
    const DATABASE_URL = url.replace(/:\d+/, `:${proxy.port}`);
    const env = { ...this.#environment, DATABASE_URL, OUTBOX_URL: url };
    const [program, ...args] = PROGRAMS[language];
    const child = spawn(program, args, { cwd: ROOT, env, stdio: ['ignore', 'ignore', 'pipe'] });
    const gone = once(child, 'close');
    let isEnding = false;
    const end = (signal = 'SIGKILL') => ((isEnding = true), child.kill(signal), gone);
    const instance = (this.instances[language] = { language, child, proxy, end });
    child.stderr.on('data', (data) => this.#output.push(`${language}: ${data}`));
    gone.then(() => isEnding || this.#crashes.push(`${language} ended: ${this.#output.slice(-3)}`));
    proxy.watch((request) => {
      if (!request.includes(EVENT)) return;
      this.owner = instance;
      this.#onWrite?.(instance);
    });
  }

  async #write() {
    for (; this.#isWriting; this.#rows += 3, await sleep(150))
      await this.#pool.query(INSERT, [this.#rows]).catch(() => {});
  }

  async #column(text) {
    return (await this.#pool.query({ text, rowMode: 'array' })).rows.flat();
  }

  /** Strikes just before the owner's next jobs pass its proxy. */
  async atWrite(strike) {
    let struck;
    this.#onWrite = (owner) => {
      this.#onWrite = undefined;
      strike(owner);
      struck = owner;
    };
    await this.until(() => struck, 'the owner writes');
    return struck;
  }

  /** Waits until a row that is inserted from now on has its job. */
  goesOn() {
    const query = `SELECT n FROM added WHERE n > ${this.#rows + 3} LIMIT 1`;
    const found = () => this.#column(query).catch(() => []);
    return this.until(async () => (await found()).length > 0, 'the feed goes on');
  }

  /** Stops the writer, and returns the record once the worker has run every row's job. */
  async finish() {
    this.#isWriting = false;
    await this.#writing;
    const rows = await this.#column("SELECT (payload->>'n')::int FROM interrex.outbox ORDER BY id");
    await this.until(() => rows.every((n) => this.#ran.has(n)), "every row's job runs");
    return {
      rows,
      added: await this.#column('SELECT n FROM added ORDER BY arrival'),
      ran: [...this.#ran].sort((a, b) => a - b),
      // One whose completion met a fault may stay in another state, which is up to the worker.
      kept: await this.#column("SELECT id FROM bullmq.job WHERE state = 'completed'"),
      withIds: await this.#column("SELECT n FROM added WHERE opts ? 'jobId'"),
    };
  }
}

module.exports = { EVENT, Site };
