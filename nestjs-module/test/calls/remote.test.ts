/** `@RunOnLeader`: a method runs on the leader, whichever instance calls it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  Body,
  Controller,
  HttpException,
  Inject,
  Injectable,
  Module,
  NotFoundException,
  Post,
  Scope,
} from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExpressAdapter } from '@nestjs/platform-express';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  RunOnLeader,
} from '@interrex/nestjs';
import { boot, bootWith, closeAll, uniqueName, until } from '../support.js';

@Injectable()
class Stock {
  readonly signals: AbortSignal[] = [];

  constructor(@Inject(LeaderElectionService) readonly leader: LeaderElectionService) {}

  @RunOnLeader()
  async reserve(item: string, count = 1, note?: string | null) {
    if (item === 'lost') throw new NotFoundException({ item });
    if (item === 'tea') throw new HttpException('x'.repeat(100_000), 418);
    if (item === 'bug') throw Object.assign(new RangeError('a bug'), { code: 'E42' });
    return { item, count, note, on: this.leader.id };
  }

  @RunOnLeader({ name: 'wait' })
  async wait(signal: AbortSignal) {
    this.signals.push(signal);
    await once(signal, 'abort');
  }
}

async function instances(providers: (new (...args: never[]) => Stock)[] = [Stock]) {
  const name = uniqueName();
  const first = await bootWith({ name }, { providers });
  await first.get(LeaderElectionService).whenLeader();
  const second = await bootWith({ name }, { providers });
  return { first, second, leader: first.get(providers[0]!), standby: second.get(providers[0]!) };
}

describe('@RunOnLeader', () => {
  afterEach(closeAll);

  it('returns the result and throws the error, on the leader as on a standby', async () => {
    const { leader, standby } = await instances();
    const on = leader.leader.id;
    for (const stock of [standby, leader]) {
      assert.deepEqual(await stock.reserve('nail'), { item: 'nail', count: 1, on });
      const given = await stock.reserve('nail', undefined, null);
      assert.deepEqual(given, { item: 'nail', count: 1, note: null, on });
      await assert.rejects(stock.reserve('bug'), {
        name: 'RangeError',
        message: 'a bug',
        code: 'E42',
      });
      const lost: unknown = await stock.reserve('lost').catch((error: unknown) => error);
      assert.ok(lost instanceof NotFoundException);
      assert.deepEqual([lost.getStatus(), lost.getResponse()], [404, { item: 'lost' }]);
      await assert.rejects(
        stock.reserve('tea'),
        (error: HttpException) => error.getStatus() === 418,
      );
    }
    const plain = await standby.leader.ask('Stock.reserve', 'screw');
    assert.deepEqual(plain, { item: 'screw', count: 1, on });
  });

  it("passes the caller's abort to the method", async () => {
    const { leader, standby } = await instances();
    const controller = new AbortController();
    const waiting = standby.wait(controller.signal);
    await until('it runs', () => leader.signals.length === 1);
    controller.abort();
    await assert.rejects(waiting, { name: 'AbortError' });
    await until('it is aborted', () => leader.signals[0]!.aborted);
  });

  it('works in a subclass, through super, and under a decorator that hides it', async () => {
    const hiding: MethodDecorator = (_target, _key, descriptor: PropertyDescriptor) => {
      const method = descriptor.value as (...args: unknown[]) => unknown;
      descriptor.value = function (...args: unknown[]) {
        return method.apply(this, args);
      };
    };
    @Injectable()
    class Double extends Stock {
      @hiding
      @RunOnLeader()
      override async reserve(item: string) {
        return super.reserve(item, 2);
      }
    }
    const { leader, standby } = await instances([Double]);
    assert.deepEqual(await standby.reserve('nail'), {
      item: 'nail',
      count: 2,
      on: leader.leader.id,
    });
  });

  it('serves the requests of an instance that is shutting down, with their HTTP status', async () => {
    let proceed!: () => void;
    const held = new Promise<void>((resolve) => (proceed = resolve));
    let arrived = 0;
    @Controller()
    class Orders {
      constructor(@Inject(Stock) private readonly stock: Stock) {}

      @Post()
      async order(@Body('item') item: string) {
        arrived++;
        await held;
        return this.stock.reserve(item);
      }
    }
    const name = uniqueName();
    const imports = [LeaderElectionModule.forRoot({ name, url: 'memory:' })];
    @Module({ imports, providers: [Stock], controllers: [Orders] })
    class Shop {}
    const old = await NestFactory.create(Shop, new ExpressAdapter(), { logger: false });
    await old.listen(0, '127.0.0.1');
    const service = old.get(LeaderElectionService);
    await service.whenLeader();
    const successor = (await bootWith({ name }, { providers: [Stock] })).get(LeaderElectionService);
    await successor.whenCaughtUp();
    const url = await old.getUrl();
    const headers = { 'content-type': 'application/json', connection: 'close' };
    const post = (item: string) =>
      fetch(url, { method: 'POST', headers, body: JSON.stringify({ item }) });
    const responses = Promise.all([post('nail'), post('lost')]);
    await until('the requests are being served', () => arrived === 2);
    const closing = old.close();
    await until('its election has stopped', () => service.role === 'stopped');
    proceed();
    const [found, lost] = await responses;
    assert.deepEqual(
      [found.status, await found.json()],
      [201, { item: 'nail', count: 1, on: successor.id }],
    );
    assert.deepEqual([lost.status, await lost.json()], [404, { item: 'lost' }]);
    await closing;
  });

  it('runs a call from leader work on its own instance during a shutdown', async () => {
    const { first, leader } = await instances();
    const on = leader.leader.id;
    const work = leader.leader.tryLead(async ({ draining }) => {
      await once(draining, 'abort');
      await new Promise((resolve) => setImmediate(resolve)); // after the whole shutdown hook
      return leader.reserve('nail');
    });
    await first.close();
    assert.deepEqual(await work, { value: { item: 'nail', count: 1, on } });
  });

  it('rejects at once when the last instance has shut down', async () => {
    const { first, second, standby } = await instances();
    await first.close();
    await second.close();
    await assert.rejects(standby.reserve('nail'), { code: 'STOPPED' });
  });

  for (const leads of [true, false]) {
    it(`runs in a unit test with leads: ${leads}`, async () => {
      const imports = [LeaderElectionTestingModule.forRoot({ leads })];
      const stock = (await boot({ imports, providers: [Stock] })).get(Stock);
      assert.equal((await stock.reserve('nail', 3)).count, 3);
    });
  }

  it('fails the boot where it cannot work, and says why', async () => {
    @Injectable({ scope: Scope.REQUEST })
    class Scoped extends Stock {}
    const bootOf = (providers: object[]) =>
      bootWith({ name: uniqueName() }, { providers: providers as never });
    await assert.rejects(bootOf([Scoped]), /Scoped.reserve: Scoped is request-scoped/);
    await assert.rejects(
      bootOf([Stock, { provide: 'other', useClass: Stock }]),
      /another provider already handles/,
    );
    assert.throws(
      () => RunOnLeader({ timeoutMs: 1 } as never)(Stock.prototype, 'reserve'),
      /no option timeoutMs/,
    );
    await closeAll().catch(() => {}); // Nest repeats the failure of a boot when it closes
  });
});
