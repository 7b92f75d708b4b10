/** A route's response for a remote result, compared with that for the local one under each combination of its options. */
import assert from 'node:assert/strict';
import { ClassSerializerInterceptor, Injectable } from '@nestjs/common';
import { Reflector } from '@nestjs/core';
import { LeaderElectionService, RunOnLeader } from '@interrex/nestjs';
import {
  type ClassTransformOptions,
  Exclude,
  Expose,
  instanceToPlain,
  Transform,
  Type,
} from 'class-transformer';
import * as transformerPackage from 'class-transformer';
import { bootWith, closeAll, RecordingLogger, uniqueName } from '../support.js';

class Item {
  @Expose() id = 1;
  cost = 'cost';
  @Expose({ since: 2 }) added = 'added';
  @Expose({ until: 2 }) removed = 'removed';
  @Expose({ groups: ['admin'] }) notes = 'notes';
  @Expose() @Transform(() => undefined, { groups: ['public'] }) email = 'email';
}
class Bare {
  field = 'field';
}
class User {
  @Expose({ name: 'key' }) _key = 'key';
  @Exclude() password = 'password';
  @Expose() @Transform(({ value }) => value.getTime()) at = new Date(5);
  @Expose() get title() {
    return this._key.length;
  }
  toJSON() {
    return instanceToPlain(this);
  }
}
class Tag {
  @Expose({ name: 'key' }) _key = 'key';
}
class Page {
  @Expose() @Type(() => Item) items = [{ id: 1, cost: 'cost', added: 'added', email: 'email' }];
  @Expose() @Type(() => Item) first = { ...new Item() };
  @Expose() @Type(() => Tag) tag = { _key: 'key' };
  @Expose() instance = new Item();
  @Expose() bare = new Bare();
  @Expose() plain = { field: 'field' };
}
class Special extends Item {
  @Exclude() code = 'code';
}
const values = () => [new Page(), new User(), new Tag(), new Bare(), { item: new Item() }];

@Injectable()
class Shop {
  value: unknown;
  @RunOnLeader({ quiet: true }) async given(relays = 0): Promise<object> {
    return relays > 0 ? this.given(relays - 1) : Object(this.value);
  }
  @RunOnLeader({ quiet: true }) async undeclared() {
    return values();
  }
  @RunOnLeader({ classes: { Page, Item, Bare, User, Tag } }) async declared() {
    return values();
  }
  @RunOnLeader({ classes: { Page } }) async partly() {
    return values();
  }
  @RunOnLeader() async warning() {}
  @RunOnLeader({ quiet: true }) async relayed() {
    return this.undeclared();
  }
  @RunOnLeader({ classes: { Item } }) async special() {
    return new Special();
  }
}

const CHOICES: ClassTransformOptions[][] = [
  [{ excludeExtraneousValues: true }],
  [{ strategy: 'excludeAll' }],
  [{ version: 1 }, { version: 2 }],
  [{ groups: ['admin'] }, { groups: ['public'] }],
  [{ excludePrefixes: ['_'] }],
];
const ROUTES = CHOICES.reduce(
  (all, choices) => all.flatMap((it) => [it, ...choices.map((more) => ({ ...it, ...more }))]),
  [{}],
);

function shown(value: unknown, options: ClassTransformOptions): string[] {
  const leaves = (it: unknown, path: string): string[] =>
    typeof it === 'object' && it
      ? Object.entries(it).flatMap(([key, field]) => leaves(field, `${path}/${key}`))
      : [`${path}=${String(it)}`];
  return leaves(JSON.parse(JSON.stringify(instanceToPlain(value, options))), '').sort();
}

function assertNoLeak(remote: unknown, local: unknown) {
  for (const route of ROUTES) {
    const allowed = shown(local, route);
    const leaked = shown(remote, route).filter((it) => !allowed.includes(it));
    assert.deepEqual({ route, leaked }, { route, leaked: [] });
  }
}

async function start(name = uniqueName()) {
  const logger = new RecordingLogger();
  const app = await bootWith({ name }, { providers: [Shop] }, logger);
  return { shop: app.get(Shop), service: app.get(LeaderElectionService), logger };
}

async function answeredWith(method: string, envelope: object) {
  const name = uniqueName();
  const leader = (await bootWith({ name })).get(LeaderElectionService);
  leader.handle(`Shop.${method}()`, () => envelope);
  await leader.whenLeader();
  return (await start(name)).shop;
}

describe("a remote result under a route's serializer options", () => {
  afterEach(closeAll);

  it('equals the local one if its classes are declared', async () => {
    const { shop, logger } = await start();
    const result = await shop.declared();
    assert.deepEqual(result, values());
    for (const route of ROUTES) assert.deepEqual(shown(result, route), shown(values(), route));
    assert.deepEqual(logger.problems, []);
  });

  for (const method of ['undeclared', 'partly', 'relayed'] as const) {
    it(`shows nothing that the local one hides: ${method}`, async () => {
      const result = await (await start()).shop[method]();
      assertNoLeak(result, values());
      for (const route of ROUTES.filter((it) => !it.version && !it.groups))
        assert.deepEqual([route, shown(result, route)], [route, shown(values(), route)]);
    });
  }

  it("keeps an undeclared subclass's rules and its ordinary fields, and names the option", async () => {
    const { shop, logger } = await start();
    const result = await shop.special();
    assertNoLeak(result, new Special());
    assert.deepEqual(shown(result, { version: 2, groups: ['admin'] }), ['/cost=cost', '/id=1']);
    assert.match(logger.problems[0]!, /Special arrives without its class.* option classes/);
    assert.match(logger.problems.join(), /the field added is left out.* option classes/);
  });

  it("drops a hidden field that only the leader's release of the class has", async () => {
    @Injectable()
    class Next {
      @RunOnLeader({ name: 'Shop.special', classes: { Item: Special } }) async special() {
        return new Special();
      }
    }
    const name = uniqueName();
    await (await bootWith({ name }, { providers: [Next] })).get(LeaderElectionService).whenLeader();
    assert.deepEqual(await (await start(name)).shop.special(), new Item());
  });

  it('hides what a leader of 0.5 does not describe', async () => {
    const { items, instance } = new Page();
    const rules = [
      [{ excluded: [], exposed: ['items', 'instance'], changed: {} }, [0]],
      [{ excluded: ['notes'], exposed: ['id', 'added', 'removed', 'email'], changed: {} }, [3]],
    ];
    const shop = await answeredWith('declared', { value: { items, instance }, rules });
    const result = await shop.declared();
    assertNoLeak(result, new Page());
    assert.deepEqual(shown(result, {}), shown({ items, instance }, {}));
  });

  it('names a leader of 0.5 as the reason for a missing field', async () => {
    const rules = [[{ excluded: ['pin'], exposed: [], changed: {} }, [0]]];
    const shop = await answeredWith('declared', { value: { city: 'Rome', pin: 1 }, rules });
    const { logger } = await start();
    shown(await shop.declared(), { groups: ['admin'] });
    assert.match(logger.problems.join(), /city is left out.* 0\.5/);
  });

  it('keeps the responses of a program for 0.5 while that version leads', async () => {
    const rules = [[{ excluded: ['pin'], exposed: ['city'], changed: {} }, [0]]];
    const shop = await answeredWith('undeclared', { value: { city: 'Rome', pin: 1 }, rules });
    const result = await shop.undeclared();
    for (const route of ROUTES) assert.deepEqual(shown(result, route), ['/city=Rome']);
  });

  it('warns that a leader of 0.5 can show a hidden field', async () => {
    const rules = [[{ excluded: [], exposed: ['city'], changed: {} }, [0]]];
    const shop = await answeredWith('warning', { value: { city: 'Rome' }, rules });
    const { logger } = await start();
    await shop.warning();
    assert.match(logger.problems.join(), /0\.5 has answered.* option classes/);
  });

  it('gives a caller of 0.5 rules that are safe on every route', async () => {
    const { service } = await start();
    type Answer = { rules: [{ excluded: string[] }][] };
    const { rules } = await service.ask<Answer>('Shop.special()', { value: [] });
    assert.deepEqual(rules[0]![0].excluded.sort(), ['added', 'code', 'email', 'notes', 'removed']);
  });

  it('hides a renamed field under any prefix of its original name', async () => {
    const [page, , tag] = await (await start()).shop.undeclared();
    assert.doesNotMatch(shown([page, tag], { excludePrefixes: ['_k'] }).join(), /key/);
  });

  it('hides under a prefix what toJSON has renamed, and a renamed getter', async () => {
    class Order {
      id = 1;
      tags = [new Tag()];
      @Expose({ name: 'margin' }) get _kept() {
        return 5;
      }
    }
    class Flat extends Order {
      toJSON() {
        return instanceToPlain(this);
      }
    }
    const { shop } = await start();
    shop.value = [new User(), new Order(), new Flat()];
    for (const result of [await shop.given(), await shop.given(1)]) {
      assertNoLeak(result, shop.value);
      assert.deepEqual(shown(result, { excludePrefixes: ['_k'] }), [
        '/0/at=5',
        '/0/title=3',
        '/1/id=1',
        '/2/id=1',
      ]);
      for (const route of [{}, { excludePrefixes: ['$'] }])
        assert.deepEqual(shown(result, route), shown(shop.value, route));
    }
  });

  it("hides what a subclass of the route's type hides, and leaves other types alone", async () => {
    class Person {
      id = 1;
      @Expose() phone = 'secret';
    }
    class Admin extends Person {
      @Exclude() token = 'secret';
      @Transform(() => '***') override phone = 'secret';
    }
    class Unrelated {}
    const { shop, logger } = await start();
    const serializer = new ClassSerializerInterceptor(new Reflector(), { transformerPackage });
    const local = (shop.value = [new Admin()]);
    for (const result of [await shop.given(), await shop.given(1)]) {
      assert.deepEqual(serializer.serialize(result, { type: Person }), [{ id: 1 }]);
      for (const route of [{}, { type: Unrelated }])
        assert.deepEqual(serializer.serialize(result, route), serializer.serialize(local, route));
    }
    assert.match(logger.problems.join(), /subclass of Person.* option classes/);
  });

  it('refuses a list of classes that cannot work', () => {
    for (const classes of [[Item], Item, { Item: undefined }, { Map }, { Buffer }])
      assert.throws(
        () => RunOnLeader({ classes } as never)(Shop.prototype, 'special'),
        /: classes/,
      );
  });
});
