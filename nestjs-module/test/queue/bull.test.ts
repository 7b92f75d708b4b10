/** With a BullMQ queue on a real Redis: leader work may use the queue to its end, whoever closes it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { BullModule, getQueueToken } from '@nestjs/bullmq';
import { Inject, Injectable } from '@nestjs/common';
import type { TestingModule } from '@nestjs/testing';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderOnly,
  OnElected,
} from '@interrex/nestjs';
import { Queue } from 'bullmq';
import type { Leadership } from 'interrex';
import { boot, closeAll, until, uniqueName } from '../support.js';

type Server = { port: number; tlsPort: number; file(name: string): string; stop(): Promise<void> };
const { startRedis } = require('../../../tests/node/support/redis.js') as {
  startRedis(options: { tls: boolean }): Promise<Server>;
};

type Connection = { host: string; port: number; db?: number; tls?: { ca: Buffer } };

function queueOf(application: TestingModule): Queue {
  return application.get(getQueueToken('work'));
}

describe('with BullMQ', () => {
  let server: Server;
  before(async () => (server = await startRedis({ tls: true })));
  after(() => server.stop());
  afterEach(closeAll);

  @Injectable()
  class Producer {
    error: unknown;
    constructor(@Inject(getQueueToken('work')) private readonly queue: Queue) {}

    @OnElected()
    @LeaderOnly()
    async produce(leadership: Leadership) {
      await this.queue.add('first', {});
      await once(leadership.draining, 'abort');
      await new Promise((resolve) => setTimeout(resolve, 100));
      await this.queue.add('last', { check: leadership.check() });
    }
  }

  function application(name: string, connection: Connection) {
    return boot({
      imports: [
        LeaderElectionModule.forRoot({ name, redis: connection }),
        BullModule.forRoot({ connection }),
        BullModule.registerQueue({ name: 'work' }),
      ],
      providers: [Producer],
    });
  }

  async function handsOver(connection: Connection) {
    const name = uniqueName();
    const first = await application(name, connection);
    await first.get(LeaderElectionService).whenLeader();
    const second = await application(name, connection);
    const waiting = () => queueOf(second).getJobs(['waiting']);
    let names: string[] = [];
    const look = () => void waiting().then((jobs) => (names = jobs.map((job) => job.name).sort()));
    await until('the first job is there', () => (look(), names.length === 1));

    const queue = queueOf(first);
    await first.close();
    assert.notEqual(queue.closing, undefined, 'the queue has closed by now');
    await second.get(LeaderElectionService).whenLeader();
    await until('the successor has added its first', () => (look(), names.length === 3));
    assert.deepEqual(names, ['first', 'first', 'last']);
    const last = (await waiting()).find((job) => job.name === 'last');
    assert.deepEqual(
      last?.data,
      { check: true },
      'the leadership was in force to the end of its work',
    );
  }

  it('adds its last job during the shutdown, before the queue closes; a successor goes on', () =>
    handsOver({ host: '127.0.0.1', port: server.port }));

  it('does so by TLS, with the connection that the queue has', () => {
    const ca = readFileSync(server.file('ca.pem'));
    return handsOver({ host: 'localhost', port: server.tlsPort, db: 1, tls: { ca } });
  });
});
