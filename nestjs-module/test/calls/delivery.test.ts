/** Which method a call reaches, from when on, and as what its error comes back. */
import assert from 'node:assert/strict';
import { Inject, Injectable, Module, NotFoundException } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import {
  GrpcNotFoundException,
  KafkaRetriableException,
  RpcException,
} from '@nestjs/microservices';
import { Test } from '@nestjs/testing';
import { LeaderElectionModule, LeaderElectionService, RunOnLeader } from '@interrex/nestjs';
import { bootWith, closeAll, RecordingLogger, uniqueName, until } from '../support.js';

function finder(className: string, answer: string, name?: string) {
  @Injectable()
  class Finder {
    @RunOnLeader({ name }) async find() {
      return answer;
    }
  }
  return Object.defineProperty(Finder, 'name', { value: className });
}

describe('a remote method of a minified class', () => {
  afterEach(closeAll);

  async function build(name: string, ...classNames: string[]) {
    const providers = classNames.map((it, at) => finder(it, ['prices', 'users'][at]!));
    const app = await bootWith({ name }, { providers });
    const find = () =>
      Promise.all(
        providers.map((it) =>
          app
            .get(it)
            .find()
            .catch(({ code }) => code),
        ),
      );
    return { find, service: app.get(LeaderElectionService) };
  }

  it('works within one build, and is refused where the names have moved', async () => {
    const name = uniqueName();
    const { service } = await build(name, 'a', 'b');
    await service.whenLeader();
    assert.deepEqual(await (await build(name, 'a', 'b')).find(), ['prices', 'users']);
    for (const names of [['b', 'c'], ['b', 'a'], ['b']])
      assert.deepEqual(
        await (await build(name, ...names)).find(),
        names.map(() => 'NO_HANDLER'),
      );
    await assert.rejects(service.ask('b.find()', { value: [] }), /did not run/); // without a digest
  });

  it('calls a leader that cannot compare classes only if no other class has such a method', async () => {
    const name = uniqueName();
    const { service } = await build(name);
    service.handle('a.find', () => 'old');
    service.handle('a.find()', () => ({ value: 'old' }));
    await service.whenLeader();
    assert.deepEqual(await (await build(name, 'a', 'b')).find(), ['NO_HANDLER', 'NO_HANDLER']);
    assert.deepEqual(await (await build(name, 'a')).find(), ['old']);
  });

  it('works beside another build in both directions if name keeps the names of that build', async () => {
    const providers = [finder('b', 'prices', 'a.find'), finder('c', 'users', 'b.find')];
    const name = uniqueName();
    const { service } = await build(name);
    service.handle('a.find()', () => ({ value: 'old prices' }));
    await service.whenLeader();
    const standby = await bootWith({ name }, { providers });
    assert.equal(await standby.get(providers[0]!).find(), 'old prices');
    const leader = (await bootWith({ name: uniqueName() }, { providers })).get(
      LeaderElectionService,
    );
    assert.deepEqual(await leader.ask('b.find()', { value: [] }), { value: 'users' });
  });

  it('takes three letters for a real name, as a caller and as a leader', async () => {
    const name = uniqueName();
    const { service } = await build(name, 'Btc', 'Eth');
    for (const it of ['Api', 'Sms']) service.handle(`${it}.find()`, () => ({ value: it }));
    await service.whenLeader();
    assert.deepEqual(await service.ask('Eth.find()', { value: [] }), { value: 'users' });
    assert.deepEqual(await (await build(name, 'Api', 'Sms')).find(), ['Api', 'Sms']);
  });

  it("takes three letters for minified if a module's name is as short", async () => {
    @Module({ providers: [finder('Ate', 'prices'), finder('Bte', 'users')] })
    class Cte {}
    const app = await bootWith({ name: uniqueName() }, { imports: [Cte] }, new RecordingLogger());
    const call = app.get(LeaderElectionService).ask('Ate.find()', { value: [] });
    await assert.rejects(call, /did not run/);
  });
});

describe('a remote call', () => {
  afterEach(closeAll);

  it('throws the nearest class that is declared or that Nest has', async () => {
    class NoOrder extends NotFoundException {}
    class OutOfStock extends Error {
      item = 'nail';
    }
    @Injectable()
    class Orders {
      error: unknown;
      @RunOnLeader({ classes: { OutOfStock } }) async fail(): Promise<never> {
        throw this.error;
      }
    }
    const logger = new RecordingLogger();
    const orders = (await bootWith({ name: uniqueName() }, { providers: [Orders] }, logger)).get(
      Orders,
    );
    const sent = <T>(error: T) =>
      Object.assign(orders, { error })
        .fail()
        .catch((it: T) => it);
    const rpc = new RpcException({ code: 5, message: 'none' });
    for (const error of [rpc, new KafkaRetriableException('later'), new GrpcNotFoundException()])
      assert.equal((await sent(error)).constructor, error.constructor);
    for (const error of [rpc, new RpcException('text'), new GrpcNotFoundException()])
      assert.deepEqual((await sent(error)).getError(), error.getError());
    assert.deepEqual(await sent(new OutOfStock('none')), new OutOfStock('none'));
    assert.deepEqual(logger.lines, []);
    assert.equal((await sent(new NoOrder())).constructor, NotFoundException);
    assert.equal((await sent(new RpcException(new Error('internal')))).constructor, Error);
  });

  it('waits for an application whose hooks have not begun, as a hybrid one needs', async () => {
    const Prices = finder('Prices', 'prices');
    const imports = [LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' })];
    const app = await Test.createTestingModule({ imports, providers: [Prices] }).compile();
    try {
      assert.equal((await Promise.all([app.get(Prices).find(), app.init()]))[0], 'prices');
    } finally {
      await app.close();
    }
  });

  it('reaches the constructed providers of lazy modules that load at once', async () => {
    let connect: ((client: string) => void) | undefined;
    const useFactory = () => new Promise((resolve) => (connect = resolve));
    @Injectable()
    class Reports {
      constructor(@Inject('client') private readonly client: string) {}
      @RunOnLeader() async read() {
        return this.client;
      }
    }
    @Module({ providers: [Reports, { provide: 'client', useFactory }] })
    class Slow {}
    const Prices = finder('Prices', 'prices');
    @Module({ providers: [Prices] })
    class Quick {}
    const loader = (await bootWith({ name: uniqueName() })).get(LazyModuleLoader);
    const slow = loader.load(() => Slow);
    await until('it connects', () => connect !== undefined);
    assert.equal(await (await loader.load(() => Quick)).get(Prices).find(), 'prices');
    connect!('open');
    assert.equal(await (await slow).get(Reports).read(), 'open');
  });
});
