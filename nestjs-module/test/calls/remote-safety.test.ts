/** A remote method with what applications put around it: transactions, filters and contexts. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import {
  Controller,
  Get,
  Inject,
  Injectable,
  Module,
  Param,
  type Provider,
  StreamableFile,
  type Type,
} from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExpressAdapter } from '@nestjs/platform-express';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderExceptionFilter,
  LeaderOnly,
  RunOnLeader,
} from '@interrex/nestjs';
import { type ErrorCode, InterrexError } from 'interrex';
import { bootWith, closeAll, RecordingLogger, uniqueName, wrapping } from '../support.js';

async function instances<T>(type: Type<T>, ...more: Provider[]) {
  const [name, logger] = [uniqueName(), new RecordingLogger()];
  const first = await bootWith({ name }, { providers: [type, ...more] }, logger);
  await first.get(LeaderElectionService).whenLeader();
  const second = await bootWith({ name }, { providers: [type, ...more] }, logger);
  return {
    leader: first.get(type),
    standby: second.get(type),
    service: second.get(LeaderElectionService),
    logger,
  };
}

describe('a decorator around a remote method', () => {
  afterEach(closeAll);

  const transaction = new AsyncLocalStorage<string>();
  const Transactional = wrapping((call, instance) => {
    (instance as Payments).transactions++;
    return transaction.run('covered', call);
  });
  @Injectable()
  class Payments {
    transactions = 0;
    @Transactional
    @RunOnLeader()
    async above() {
      return transaction.getStore();
    }
    @RunOnLeader()
    @Transactional
    async below() {
      return transaction.getStore();
    }
    @LeaderOnly({ else: 'skipped' })
    @Transactional
    @RunOnLeader()
    async guarded() {
      return transaction.getStore();
    }
  }

  it('runs once, on the leader, in either order and for any caller', async () => {
    const { leader, standby, service } = await instances(Payments);
    const calls = [leader, standby].flatMap((it) => [it.above(), it.below()]);
    assert.deepEqual(
      await Promise.all([...calls, service.ask('Payments.above')]),
      Array(5).fill('covered'),
    );
    assert.deepEqual([leader.transactions, standby.transactions], [5, 0]);
  });

  it('leaves @LeaderOnly on the caller', async () => {
    const { leader, standby } = await instances(Payments);
    assert.deepEqual([await leader.guarded(), await standby.guarded()], ['covered', 'skipped']);
  });

  it('runs on the caller if the leader has only the plain handler, as one in another language has', async () => {
    const name = uniqueName();
    const old = (await bootWith({ name })).get(LeaderElectionService);
    old.handle('Payments.above', (payload) => ({ payload }));
    await old.whenLeader();
    const payments = (await bootWith({ name }, { providers: [Payments] })).get(Payments);
    assert.deepEqual([await payments.above(), payments.transactions], [{ payload: [] }, 1]);
    await assert.rejects(payments.below(), { code: 'NO_HANDLER' });
  });
});

describe("a remote method's result", () => {
  afterEach(closeAll);

  class OutOfStock extends Error {}

  @Injectable()
  class Accounts {
    @RunOnLeader({ quiet: true }) async echo<T>(value: T) {
      return value;
    }
    @RunOnLeader() async index() {
      return new Map();
    }
    @RunOnLeader() async order() {
      throw new OutOfStock();
    }
    @RunOnLeader() async file() {
      return new StreamableFile(Buffer.from('a,b'));
    }
  }

  it('loses a class that is not listed, and is refused if it is a stream', async () => {
    const { standby, logger } = await instances(Accounts);
    assert.deepEqual([await standby.index(), await standby.echo(new Map())], [{}, {}]);
    await assert.rejects(standby.order(), (error) => !(error instanceof OutOfStock));
    await assert.rejects(standby.file(), /Accounts\.file returned a file or stream/);
    assert.deepEqual(logger.lines, []);
  });

  it("does not depend on the caller's context", async () => {
    @Injectable()
    class Tenants {
      constructor(@Inject(AsyncLocalStorage) readonly context: AsyncLocalStorage<string>) {}
      @RunOnLeader() async current() {
        return this.context.getStore();
      }
    }
    const context = new AsyncLocalStorage<string>();
    const { leader } = await instances(Tenants, {
      provide: AsyncLocalStorage,
      useValue: context,
    });
    for (const tenant of ['a', 'b'])
      assert.equal(await context.run(tenant, () => leader.current()), undefined);
  });
});

describe('LeaderExceptionFilter', () => {
  it('maps our codes, hides their messages, and leaves other codes to other filters', async () => {
    @Controller()
    class Routes {
      @Get(':code')
      @RunOnLeader()
      async fail(@Param('code') code: ErrorCode) {
        throw new InterrexError('internal', code);
      }
    }
    const imports = [LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' })];
    @Module({ imports, controllers: [Routes] })
    class Shop {}
    const app = await NestFactory.create(Shop, new ExpressAdapter(), { logger: false });
    await app.useGlobalFilters(new LeaderExceptionFilter()).listen(0, '127.0.0.1');
    const statuses = {
      SKIPPED: 409,
      STOPPED: 503,
      NO_HANDLER: 503,
      TIMEOUT: 504,
      OUTCOME_UNKNOWN: 504,
      LOST: 504,
      CONFIG: 500,
    };
    try {
      for (const [code, status] of Object.entries(statuses)) {
        const answer = await fetch(`${await app.getUrl()}/${code}`);
        const body = await answer.text();
        assert.deepEqual(
          [
            answer.status,
            answer.headers.has('retry-after'),
            body.includes(code),
            body.includes('internal'),
          ],
          [status, status === 503, status !== 500, false],
        );
      }
    } finally {
      await app.close();
    }
  });
});
