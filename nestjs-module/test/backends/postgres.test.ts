/** The module on a real PostgreSQL: boot before the server, a shutdown that hands over, a table of one's own. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Injectable } from '@nestjs/common';
import {
  getElectionToken,
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderOnly,
  OnDefeated,
  OnElected,
} from '@interrex/nestjs';
import { getDataSourceToken, TypeOrmModule } from '@nestjs/typeorm';
import { current, type Defeat, schema } from 'interrex';
import { FencedError, print, refusal, sql } from 'interrex/fence';
import type { TestElection } from 'interrex/testing';
import type { DataSource } from 'typeorm';
import { ScriptTarget, transpile } from 'typescript';
import {
  boot,
  bootWith,
  closeAll,
  type PostgresServer,
  RecordingLogger,
  startPostgres,
  tick,
  until,
  uniqueName,
} from '../support.js';

describe('with PostgreSQL', () => {
  let server: PostgresServer;
  // So long that only a release can explain a succession.
  const patient = { heartbeat: 10_000, timeout: 300_000 };

  before(async () => (server = await startPostgres()));
  after(() => server.stop());
  afterEach(closeAll);

  @Injectable()
  class Work {
    elected = 0;
    readonly reasons: string[] = [];
    @OnElected()
    take() {
      this.elected++;
    }
    @OnDefeated()
    lose({ reason }: Defeat) {
      this.reasons.push(reason);
    }
    @LeaderOnly()
    answer() {
      return Promise.resolve(42);
    }
  }

  function application(name: string) {
    return bootWith(
      { ...patient, name, url: server.url, waitForStart: true },
      { providers: [Work] },
    );
  }

  it('one application leads, and its shutdown lets the next one lead at once', async () => {
    const name = uniqueName();
    const first = await application(name);
    await first.get(LeaderElectionService).whenLeader();
    const second = await application(name);
    assert.equal(await first.get(Work).answer(), 42);
    assert.equal(await second.get(Work).answer(), undefined);
    await first.close();
    await second.get(LeaderElectionService).whenLeader();
    assert.equal(await second.get(Work).answer(), 42);
    assert.deepEqual(first.get(Work).reasons, ['stopped']);
    await until('the handler has run', () => second.get(Work).elected === 1);
  });

  it('a boot before the server is not held up, and leads once it is there', async () => {
    await server.kill();
    const logger = new RecordingLogger();
    const name = uniqueName();
    const booted = await bootWith({ name, url: server.url }, {}, logger);
    await until('the trouble is logged', () => logger.lines.some((line) => /^error/.test(line)));
    assert.equal(booted.get(LeaderElectionService).isLeader(), false);
    await server.restart();
    await booted.get(LeaderElectionService).whenLeader();
  });

  it("the manual's fenced transaction writes, but not after a later leader", async () => {
    await server.say('CREATE DATABASE manual');
    const page = readFileSync(join(__dirname, '../../../docs/languages/nestjs.md'), 'utf8');
    const source = /^class Invoices [^`]+/m.exec(page)![0];
    const code = transpile(source, { target: ScriptTarget.ES2022, experimentalDecorators: true });
    const define = new Function('LeaderOnly', 'current', 'print', `${code}; return Invoices`);
    const Invoices = define(LeaderOnly, current, print) as new () => { send(): Promise<void> };
    const app = await boot({
      imports: [
        LeaderElectionTestingModule.forRoot({ leads: true }),
        TypeOrmModule.forRoot({ type: 'postgres', url: server.url.replace(/postgres$/, 'manual') }),
      ],
      providers: [Invoices],
    });
    const database = app.get<DataSource>(getDataSourceToken());
    await database.query(`CREATE TABLE invoices (number integer);
      CREATE SCHEMA interrex; SET LOCAL search_path = interrex; ${sql.postgres}`);
    const election = app.get<TestElection>(getElectionToken());
    const invoices = app.get(Invoices);
    // The first call is held up until a later leader has written.
    const transaction = async (work: () => Promise<void>) => {
      Object.assign(invoices, { database });
      await election.depose();
      await election.elect();
      await invoices.send();
      await database.transaction(work);
    };
    Object.assign(invoices, { database: { transaction } });
    await assert.rejects(invoices.send(), (error) => refusal(error) instanceof FencedError);
    assert.deepEqual(await database.query('SELECT number FROM invoices'), [{ number: 1 }]);
  });

  it('a transaction of TypeORM is over before a later leader writes, or leaves nothing', async () => {
    await server.say(`${sql.postgres}; CREATE TABLE invoices (number integer)`);
    const app = await boot({
      imports: [
        LeaderElectionTestingModule.forRoot({ leads: true }),
        TypeOrmModule.forRoot({ type: 'postgres', url: server.url }),
      ],
    });
    const database = app.get<DataSource>(getDataSourceToken());
    const election = app.get<TestElection>(getElectionToken());
    const numbers = async () => {
      const rows = await database.query<{ number: number }[]>('SELECT number FROM invoices');
      return rows.map(({ number }) => number);
    };
    const nothing = async () => {};
    /** `first` happens before the transaction, `last` at its end. */
    async function send(number: number, { first = nothing, last = nothing } = {}) {
      const token = print(election.token);
      await first();
      await database.transaction(async (manager) => {
        await manager.query('SELECT interrex_fence($1, $2)', ['invoices', token]);
        await manager.query('INSERT INTO invoices VALUES ($1)', [number]);
        await last();
      });
    }
    async function succeed() {
      await election.depose();
      await election.elect();
    }

    // Lost within it: the next leader waits for its end.
    let later: Promise<void> | undefined;
    const waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
    const last = async () => {
      await succeed();
      later = send(2);
      while ((await server.say(waiting)) !== '1') await tick();
    };
    await send(1, { last });
    await later;
    assert.deepEqual(await numbers(), [1, 2]);

    // Lost before it, and the next one has written: nothing of it is left.
    const first = async () => {
      await succeed();
      await send(4);
    };
    const paused = send(3, { first });
    await assert.rejects(paused, (error) => refusal(error) instanceof FencedError);
    assert.deepEqual(await numbers(), [1, 2, 4]);
  });

  it('a migration may make the table', async () => {
    const namespace = 'migrated';
    const logger = new RecordingLogger();
    const options = { name: uniqueName(), namespace, createTable: false, url: server.url };
    const booted = await bootWith(options, {}, logger);
    await until('the table is asked for', () =>
      logger.lines.some((line) =>
        line.includes('"migrated_ledger", and table creation is turned off'),
      ),
    );
    await server.say(schema({ namespace }));
    await booted.get(LeaderElectionService).whenLeader();
  });
});
