/** A result of an undeclared class, where the response depends on the request or on what the caller adds. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import {
  ClassSerializerInterceptor,
  type ExecutionContext,
  SerializeOptions,
} from '@nestjs/common';
import { Reflector } from '@nestjs/core';
import { LeaderElectionService, RunOnLeader } from '@interrex/nestjs';
import { Exclude, Expose, instanceToPlain, Transform, Type } from 'class-transformer';
import { from, lastValueFrom } from 'rxjs';
import { bootWith, closeAll, RecordingLogger, uniqueName } from '../support.js';

class Item {
  @Expose() id = 1;
  @Expose({ since: 2, until: 3 }) during = 'during';
  @Expose({ name: 'old', until: 2 }) _old = 'old';
  @Transform(() => '***', { groups: ['public'] }) email = 'email';
  @Transform(({ value, options }) => (options.groups?.[0] === 'public' ? undefined : value))
  phone = 'phone';
  @Transform(({ value, options }) => ('isGuest' in options ? null : value)) city = 'city';
}
class Page {
  @Expose() @Type(() => Item) typed = [{ ...new Item() }];
  @Expose() item = new Item();
}

const json = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

async function respond(handler: () => Promise<unknown>, options: object, defaults = {}) {
  @SerializeOptions(options)
  class Routes {}
  const context = { getHandler: () => handler, getClass: () => Routes };
  const response = await new ClassSerializerInterceptor(new Reflector(), defaults).intercept(
    context as unknown as ExecutionContext,
    { handle: () => from(handler()) },
  );
  return json(await lastValueFrom(response));
}

async function start<T>(make: () => T, quiet = true) {
  class Shop {
    @RunOnLeader({ quiet }) async get(relays = 0): Promise<T> {
      return relays > 0 ? this.get(relays - 1) : make();
    }
  }
  const logger = new RecordingLogger();
  const app = await bootWith({ name: uniqueName() }, { providers: [Shop] }, logger);
  return { shop: app.get(Shop), service: app.get(LeaderElectionService), logger };
}

describe('a remote result without classes', () => {
  afterEach(closeAll);

  it("equals the local one under the calling route's options", async () => {
    const { shop, logger } = await start(() => new Page());
    const routes = [
      ...[1, 2, 2.5, 3].map((version) => ({ version })),
      ...['public', 'admin'].map((it) => ({ groups: [it] })),
      { isGuest: true },
      { excludePrefixes: ['_o'] },
    ];
    const defaults = [
      {},
      { version: 2 },
      { strategy: 'excludeAll' },
      { excludeExtraneousValues: true },
    ];
    for (const route of routes)
      for (const more of defaults)
        for (const relays of more === defaults[0] ? [0, 1] : [0])
          assert.deepEqual(
            [route, more, relays, await respond(() => shop.get(relays), route, more)],
            [route, more, relays, await respond(async () => new Page(), route, more)],
          );
    assert.deepEqual(logger.problems, []);
  });

  it("does not give one route's fields to another", async () => {
    const { shop, logger } = await start(() => new Page());
    let cached: Promise<Page>;
    await respond(() => (cached = shop.get()), { version: 2 });
    assert.doesNotMatch(JSON.stringify(await respond(() => cached, { version: 1 })), /during/);
    assert.match(logger.problems.join(), /during is left out.* option classes/);
  });

  it("lacks the fields that are decided by the request's context, and says so", async () => {
    const request = new AsyncLocalStorage<{ isGuest: boolean }>();
    class User {
      @Transform(({ value }) => (request.getStore()?.isGuest ? undefined : value)) email = 'secret';
      emailVerified = true;
      @Expose({ name: 'pay' }) get salary() {
        return request.getStore()?.isGuest ? 0 : 'secret';
      }
    }
    class Throwing {
      id = 1;
      @Transform(({ value }) => (request.getStore()!.isGuest ? undefined : value)) idCard =
        'secret';
    }
    class Team {
      owner = new User();
      @Type(() => User) typed = { email: 'secret' };
    }
    const { shop, logger } = await start(() => [new Team(), new Throwing()]);
    for (const route of [{}, { version: 1 }])
      assert.deepEqual(
        await request.run({ isGuest: true }, () => respond(() => shop.get(), route)),
        [{ owner: { emailVerified: true } }, { id: 1 }],
      );
    assert.match(logger.problems.join(), /field email: .* request's context.* option classes/);
  });

  it('hides an added field if its class would, and runs no excluded method', async () => {
    let calls = 0;
    class Open {
      id = 1;
      @Exclude() declare token: string;
      @Expose({ groups: ['admin'] }) declare notes: string;
      @Expose({ since: 2 }) declare added: string;
      @Exclude() remove() {
        calls++;
      }
    }
    @Exclude()
    class Closed {
      @Expose() id = 1;
      @Expose() declare extra: string;
    }
    const make = () => [new Open(), new Closed()];
    const add = (all: object[]) =>
      all.map((it) => Object.assign(it, { token: 't', notes: 'n', added: 'a', extra: 'e' }));
    const { shop } = await start(make);
    for (const route of [{}, { version: 1 }, { version: 2 }])
      for (const relays of [0, 1])
        assert.deepEqual(
          await respond(() => shop.get(relays).then(add), route),
          json(instanceToPlain(add(make()), route)),
        );
    assert.equal(calls, 0);
  });

  it("is transformed once if it has the route's type, and obeys another type of that name", async () => {
    class User {
      @Expose({ name: 'uid' }) id = 7;
      @Transform(({ value }) => value.name) role = { name: 'admin' };
    }
    class Namesake {
      @Exclude() role: unknown;
    }
    Object.defineProperty(Namesake, 'name', { value: 'User' });
    const { shop } = await start(() => new User());
    assert.deepEqual(await respond(() => shop.get(), { type: User }), { uid: 7, role: 'admin' });
    assert.deepEqual(await respond(() => shop.get(), { type: Namesake }), { id: 7 });
  });

  it('obeys a type of its name that hides fields only when an object is copied into it', async () => {
    const upper = Transform(({ value }) => value?.toUpperCase(), { toPlainOnly: true });
    class Account {
      @upper owner = 'a';
      @upper iban = 'secret';
      @upper pin = 'secret';
    }
    class Namesake {
      @upper owner: unknown;
      @upper @Exclude({ toClassOnly: true }) iban: unknown;
      @upper @Transform(() => '*', { toClassOnly: true }) pin: unknown;
    }
    Object.defineProperty(Namesake, 'name', { value: 'Account' });
    const { shop } = await start(() => new Account());
    for (const get of [async () => new Account(), () => shop.get()])
      assert.deepEqual(await respond(get, { type: Namesake }), { owner: 'A', pin: '*' });
  });

  it('names the option for every class, and for each field that a caller of 0.5 loses', async () => {
    const { service, logger } = await start(() => new Item(), false);
    await service.ask('Shop.get()', { value: [] });
    assert.match(logger.problems[0]!, /Item arrives without.*@Transform.* option classes/);
    assert.match(logger.problems[1]!, /field during: .* 0\.5.* option classes/);
  });
});
