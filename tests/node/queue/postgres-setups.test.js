'use strict';
// A fenced queue in real databases: new ones, restricted roles, restored dumps, poolers and strict isolation levels.

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const path = require('node:path');
const { after, before, it } = require('node:test');
const { claim, resourceOf } = require('interrex/bullmq');
const { print, sql } = require('interrex/fence');
const { Pool } = require('pg');
const { freshName, leading } = require('../support/elections.js');
const { startPostgres } = require('../support/postgres.js');
const { load } = require('../queues/libraries.js');
const { countOf, frozenAt, leadAgain } = require('../queues/members.js');

const { Queue, createPostgresBackend } = load('bullmq-6').library;
const FENCED = { code: 'FENCED' };
const refused = (message) => ({ code: 'CONFIG', message });
/** The fence as 0.9 installed it in public. */
const RELEASED = require('../../compat/stored/bfb1b57/fence-queue-postgres.json').data.join('\n');

let server;
before(async () => {
  server = await startPostgres({ fsync: false, stock: true, pgbouncer: true, forQueues: true });
});
after(() => server.stop());

const leaderOf = (t, options) => leading(t, { name: freshName(), url: 'memory:', ...options });
const jobsOf = (length, tag = 'job') =>
  Array.from({ length }, (_, n) => ({ name: 'job', opts: { jobId: `${tag}-${n}`.padEnd(300) } }));
const LARGE = 250;

function queueAt(t, connectionString, migrate = true) {
  const connection = { connectionString, migrate };
  const queue = new Queue(freshName('queue'), { connection }, createPostgresBackend);
  t.after(() => queue.close());
  return queue.on('error', () => {});
}

let databases = 0;
async function newDatabase(t) {
  const name = `shop${databases++}`;
  await server.say(`CREATE DATABASE ${name}`);
  const urlOf = (username = 'postgres') =>
    Object.assign(new URL(server.url), { pathname: `/${name}`, username }).href;
  const say = (input, role) =>
    execFileSync(server.psql, ['-XAtq', '-v', 'ON_ERROR_STOP=1', urlOf(role)], {
      input,
      stdio: 'pipe',
      encoding: 'utf8',
    }).trim();
  const homes = () =>
    say("SELECT schemaname FROM pg_tables WHERE tablename = 'interrex_fences' ORDER BY 1");
  const migrate = () => queueAt(t, urlOf()).getVersion();
  /** A role that may use BullMQ's tables, and create nothing. Its jobs need ids, since BullMQ would create a sequence. */
  const restricted = async () => {
    await migrate();
    say(`CREATE ROLE ${name} LOGIN; GRANT USAGE ON SCHEMA bullmq TO ${name};
      GRANT ALL ON ALL TABLES IN SCHEMA bullmq TO ${name}; GRANT ALL ON ALL SEQUENCES IN SCHEMA bullmq TO ${name}`);
    return queueAt(t, urlOf(name), false);
  };
  /** Runs the command that an error prints. */
  const obey = ({ message }) => {
    const command = /run: npx (.*)/.exec(message)[1];
    const folders = [path.join(__dirname, '../../../build'), path.dirname(server.psql)];
    const env = { DATABASE_URL: urlOf(), PATH: [...folders, process.env.PATH].join(':') };
    execFileSync('sh', ['-c', command], { env, stdio: 'pipe' });
  };
  return { name, urlOf, say, homes, migrate, restricted, obey };
}

const failureOf = (adding, expected) =>
  adding.then(assert.fail, (error) => (assert.throws(() => assert.fail(error), expected), error));

async function assertFences(leader, queue) {
  const former = frozenAt(leader).fence(queue);
  await leadAgain(leader);
  await leader.fence(queue).add('job', {}, { jobId: freshName() });
  await assert.rejects(former.add('job', {}), FENCED);
}

it("concurrent first adds create the fence in BullMQ's schema, and again after it was dropped", async (t) => {
  const [database, leader] = [await newDatabase(t), await leaderOf(t)];
  await database.migrate();
  const queues = Array.from({ length: 8 }, () => queueAt(t, database.urlOf()));
  await Promise.all(queues.map((queue) => leader.fence(queue).add('job', {})));
  assert.equal(database.homes(), 'bullmq');
  await assertFences(leader, queues[0]);
  database.say('DROP FUNCTION bullmq.interrex_fence; DROP TABLE bullmq.interrex_fences');
  await assertFences(leader, queues[0]);
});

it('the printed SQL can run concurrently', async (t) => {
  const pool = new Pool({ connectionString: (await newDatabase(t)).urlOf() });
  t.after(() => pool.end());
  await Promise.all(Array.from({ length: 20 }, () => pool.query(sql.postgres)));
  assert.equal((await pool.query('SELECT FROM interrex_fences')).rowCount, 0);
});

it('with createTable: false it says what to run, and works as soon as that was done', async (t) => {
  const [database, leader] = [await newDatabase(t), await leaderOf(t, { createTable: false })];
  const queue = queueAt(t, database.urlOf());
  const advice = refused(/no fence in the schema public or bullmq, and createTable is false/);
  await assert.rejects(claim(leader.fence(queue)), advice);
  const error = await failureOf(leader.fence(queue).add('job', {}), advice);
  assert.deepEqual([database.homes(), await countOf(queue)], ['', 0]);
  database.obey(error);
  await assertFences(leader, queue);
});

it('a restricted role is told what to run and what to grant', async (t) => {
  const [database, leader] = [await newDatabase(t), await leaderOf(t)];
  const queue = await database.restricted();
  const add = () => leader.fence(queue).add('job', {});
  database.obey(await failureOf(add(), refused(/this role may not create it/)));
  const { message } = await failureOf(add(), refused(/may not use the fence/));
  database.say(/run: (.*)/.exec(message)[1].replaceAll('ROLE', database.name));
  await assertFences(leader, queue);
  await assert.rejects(add(), { code: '42501' }, "BullMQ's own refusal is not the fence's");
});

it("a restricted role keeps adding with 0.9's fence, and only a large bulk needs more", async (t) => {
  const [database, leader] = [await newDatabase(t), await leaderOf(t, { createTable: false })];
  const queue = await database.restricted();
  database.say(`${RELEASED} GRANT SELECT, INSERT, UPDATE ON public.interrex_fences TO PUBLIC`);
  const view = leader.fence(queue);
  await assertFences(leader, queue);
  await view.add('job', 'x'.repeat(200_000), { jobId: 'large' });
  database.say(`GRANT CREATE ON SCHEMA bullmq TO ${database.name}`); // BullMQ's bulks need it
  await view.addBulk(Array.from({ length: 1000 }, () => ({ name: 'job' })));
  const error = await failureOf(view.addBulk(jobsOf(LARGE)), refused(/no procedure interrex_run/));
  assert.equal(await countOf(queue), 1002);
  database.obey(error);
  assert.equal((await view.addBulk(jobsOf(LARGE))).length, LARGE);
  assert.equal(database.homes(), 'public');
  assert.equal(database.say('SELECT count(*) FROM interrex_fences'), '2', 'it keeps its tokens');
});

it('with two installations, an add meets a member of 0.9 in either', async (t) => {
  const [database, leader] = [await newDatabase(t), await leaderOf(t)];
  const [queue, earlier] = [queueAt(t, database.urlOf()), leader.token];
  await database.migrate();
  database.say(`${RELEASED} SET search_path = bullmq; ${sql.postgres}`);
  for (const schema of ['public', 'bullmq']) {
    const former = frozenAt(leader).fence(queue);
    const pass = (token) =>
      database.say(`SELECT ${schema}.interrex_fence('${resourceOf(former)}', '${print(token)}')`);
    await former.add('job', {});
    await leadAgain(leader);
    pass(leader.token);
    await assert.rejects(former.add('job', {}), FENCED);
    await leader.fence(queue).add('job', {});
    assert.throws(() => pass(earlier), /FENCED/);
  }
});

for (const role of ['shop', 'bullmq'])
  it(`the owner ${role} has a schema of its name, and installs the fence twice`, async (t) => {
    const [database, leader] = [await newDatabase(t), await leaderOf(t, { createTable: false })];
    database.say(`CREATE ROLE ${role} LOGIN; ALTER DATABASE ${database.name} OWNER TO ${role}`);
    if (role === 'shop') database.say('CREATE SCHEMA AUTHORIZATION shop');
    database.say(sql.postgres, role);
    const queue = queueAt(t, database.urlOf(role));
    const former = frozenAt(leader).fence(queue);
    await assertFences(leader, queue);
    database.say(sql.postgres, role);
    await assert.rejects(former.add('job', {}), FENCED);
    assert.equal(database.homes(), 'public');
  });

it('a restored dump refuses the former leader', async (t) => {
  const [database, copy, leader] = [await newDatabase(t), await newDatabase(t), await leaderOf(t)];
  const former = frozenAt(leader);
  await assertFences(leader, queueAt(t, database.urlOf()));
  database.say(sql.postgres); // a second fence, which has no token yet
  copy.say(execFileSync(path.posix.join(server.psql, '../pg_dump'), [database.urlOf()]));
  await assert.rejects(former.fence(queueAt(t, copy.urlOf())).add('job', {}), FENCED);
});

for (const level of ['repeatable read', 'serializable'])
  it(`under ${level}, a new leader's first adds all succeed`, async (t) => {
    const [database, leader] = [await newDatabase(t), await leaderOf(t)];
    database.say(`ALTER DATABASE ${database.name} SET default_transaction_isolation = '${level}'`);
    const queue = queueAt(t, database.urlOf());
    const [view, former] = [leader.fence(queue), frozenAt(leader).fence(queue)];
    for (let term = 0; term < 5; term++) {
      await leadAgain(leader);
      const singles = Array.from({ length: 9 }, () => view.add('job', {}));
      await Promise.all([...singles, view.addBulk(jobsOf(LARGE, term))]);
    }
    await assert.rejects(former.add('job', {}), FENCED);
    await assert.rejects(former.addBulk(jobsOf(LARGE)), FENCED);
    assert.equal(await countOf(queue), 5 * (9 + LARGE));
  });

it('behind PgBouncer, the fence is created and each bulk gets its own ids', async (t) => {
  await queueAt(t, server.url).getVersion();
  const [leader, queue] = [await leaderOf(t), queueAt(t, server.poolerUrl, false)];
  const [view, former] = [leader.fence(queue), frozenAt(leader).fence(queue)];
  await leadAgain(leader);
  const bulks = [1, 160, LARGE, LARGE, LARGE, 1000].map(jobsOf);
  const added = await Promise.all(bulks.map((jobs) => view.addBulk(jobs)));
  assert.deepEqual(
    added.map((jobs) => jobs.map(({ id }) => id)),
    bulks.map((jobs) => jobs.map(({ opts }) => opts.jobId)),
  );
  await assert.rejects(former.addBulk(jobsOf(LARGE)), FENCED);
  assert.equal(await countOf(queue), bulks.flat().length);
});

it("a connection that has lost BullMQ's search path is told so", async (t) => {
  const [database, leader] = [await newDatabase(t), await leaderOf(t)];
  await database.migrate();
  const connection = new Pool({ connectionString: database.urlOf() });
  const queue = new Queue('emails', { connection }, createPostgresBackend).on('error', () => {});
  t.after(() => queue.close().then(() => connection.end()));
  await assert.rejects(
    leader.fence(queue).add('job', {}),
    refused(/does not search BullMQ's schema.*SET search_path = "bullmq"$/),
  );
});
