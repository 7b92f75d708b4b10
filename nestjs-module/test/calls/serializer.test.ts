/** What a route with `ClassSerializerInterceptor` returns for a remote result, and which results and arguments are refused. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { inspect } from 'node:util';
import { ClassSerializerInterceptor, ConflictException } from '@nestjs/common';
import { RpcException } from '@nestjs/microservices';
import { LeaderElectionTestingModule, RunOnLeader } from '@interrex/nestjs';
import {
  Exclude,
  Expose,
  instanceToPlain,
  plainToInstance,
  Transform,
  Type,
} from 'class-transformer';
import { boot } from '../support.js';
import { type Classes, closeSites, FAILED, shopWith, startSites } from './serializer-support.js';

const { intercept, transformToPlain } = Object.getOwnPropertyDescriptors(
  ClassSerializerInterceptor.prototype,
);
const request = new AsyncLocalStorage<{ isGuest: boolean }>();

class Item {
  @Expose() id = 1;
  cost = 'cost';
  @Expose({ since: 2 }) added = 'added';
  @Expose({ groups: ['admin'] }) notes = 'notes';
}
class User {
  @Expose({ name: 'key' }) _key = 'key';
  @Exclude() password = 'secret';
  @Expose() @Transform(({ value }) => value.getTime()) at = new Date(5);
  @Expose() get title() {
    return this._key.length;
  }
  toJSON() {
    return instanceToPlain(this);
  }
}
class Account {
  id = 1;
  @Exclude() password = 'secret';
}
class Contact {
  @Transform(({ value }) => (request.getStore()?.isGuest ? undefined : value)) email = 'secret';
}
class Bare {
  field = 'field';
}
class Page {
  @Expose() @Type(() => Item) typed = [{ ...new Item() }];
  @Expose() instance = new Item();
  @Expose() bare = new Bare();
}
class Box {
  constructor(readonly content: unknown) {}
}
class Flat {
  constructor(readonly accounts: Set<Account>) {}
  toJSON() {
    return [...this.accounts].map((it) => ({ ...it }));
  }
}

const hasRun = (name: string) => ({
  code: 'CONFIG',
  message: new RegExp(`Shop.get has run, .* an instance of ${name}, .* option classes`),
});

describe('a remote result', () => {
  afterEach(closeSites);

  it('gives the response of a local one if its classes with rules are listed', async () => {
    const { leader, standby } = await startSites({ Page, Item, User });
    const make = () => [new Page(), new User(), new Bare(), { box: new Box([new User()]) }];
    leader.shop.make = make;
    for (const route of ['usual', 'admin', 'strict'])
      for (const site of [standby, leader])
        assert.deepEqual(await site.respond(route), await site.respond(route, make));
    const [status, [, user]] = (await standby.respond()) as [number, unknown[]];
    assert.deepEqual([status, user], [200, { key: 'key', at: 5, title: 3 }]);
    assert.deepEqual(standby.logger.lines, []);
    const { prototype } = ClassSerializerInterceptor;
    assert.equal(prototype.intercept, intercept.value);
    assert.equal(prototype.transformToPlain, transformToPlain.value);
  });

  it("obeys a listed class's rule that reads the caller's request", async () => {
    const { leader, standby } = await startSites({ Contact });
    leader.shop.make = () => new Contact();
    const contact = await standby.shop.get();
    assert.deepEqual(instanceToPlain(contact), { email: 'secret' });
    request.run({ isGuest: true }, () => assert.equal(instanceToPlain(contact).email, undefined));
  });

  class Inheriting extends Account {}
  @Exclude()
  class Closed {}
  class Exposing {
    @Expose() id = 1;
  }
  class Typed {
    @Type(() => Account) owner = { password: 'secret' };
  }
  class Text extends Account {
    toJSON() {
      return this.password;
    }
  }
  class Index extends Map<string, unknown> {
    toJSON() {
      return Object.fromEntries(this);
    }
  }
  const twice = new Account();
  const refused: [string, string, () => unknown][] = [
    ['it excludes a field', 'User', () => new User()],
    ['it excludes all', 'Closed', () => new Closed()],
    ['it exposes a field', 'Exposing', () => new Exposing()],
    ['it types a field', 'Typed', () => new Typed()],
    ['its rule changes nothing on the leader', 'Contact', () => new Contact()],
    ['it inherits from a listed class', 'Inheriting', () => new Inheriting()],
    ['it is in arrays and plain objects', 'Item', () => [{ all: [null, new Item()] }]],
    ['it is in a listed class', 'Item', () => new Box(new Item())],
    ['it is behind a proxy', 'Item', () => new Proxy(new Item(), {})],
    ['its toJSON gives a string', 'Text', () => new Text()],
    ['a toJSON makes it', 'Item', () => ({ toJSON: () => new Item() })],
    ['it is in a Map with toJSON', 'Item', () => new Index([['a', new Item()]])],
    ['it is listed, but a toJSON copies it', 'Account', () => [twice, new Flat(new Set([twice]))]],
  ];
  for (const [what, name, make] of refused)
    it(`is refused after one run, on every instance, for a class if ${what}`, async () => {
      const { leader, standby } = await startSites({ Account, Box });
      leader.shop.make = make;
      assert.deepEqual(await standby.respond(), FAILED);
      await assert.rejects(standby.shop.get(), hasRun(name));
      await assert.rejects(leader.shop.get(), hasRun(name));
      assert.deepEqual([leader.shop.runs, standby.shop.runs], [3, 0]);
    });

  it('is refused if only one end lists the class', async () => {
    for (const [onLeader, onStandby] of [
      [{ Account }, {}],
      [{}, { Account }],
    ]) {
      const { leader, standby } = await startSites(onLeader as never, onStandby as never);
      leader.shop.make = () => new Account();
      await assert.rejects(standby.shop.get(), hasRun('Account'));
    }
  });

  for (const leads of [true, false])
    it(`is refused in a unit test with leads: ${leads}, as is an argument`, async () => {
      const Shop = shopWith({});
      const imports = [LeaderElectionTestingModule.forRoot({ leads })];
      const shop = (await boot({ imports, providers: [Shop] })).get(Shop);
      shop.make = () => new Account();
      await assert.rejects(shop.get(), hasRun('Account'));
      await assert.rejects(shop.get(new Account()), /did not run/);
    });

  it('fails only on a route that excludes a field which toJSON has renamed', async () => {
    class Login {
      id = 1;
      _token = 'secret';
      toJSON() {
        return { id: this.id, token: this._token };
      }
    }
    class Order {
      _version = 3;
      code = 'a';
      toJSON() {
        return { name: this.code };
      }
    }
    const { leader, standby } = await startSites(undefined);
    leader.shop.make = () => ({ logins: [new Login()] });
    assert.deepEqual(await standby.respond('prefixes'), FAILED);
    assert.deepEqual(await standby.respond(), [200, { logins: [{ id: 1, token: 'secret' }] }]);
    const copy = await standby.shop.get();
    leader.shop.make = () => copy;
    assert.deepEqual(await standby.respond('prefixes'), FAILED);
    leader.shop.make = () => new Order();
    assert.deepEqual(await standby.respond('prefixes'), [200, { name: 'a' }]);
  });

  it('lacks the content of a Map or Set, and keeps the toJSON of a class without rules', async () => {
    const { leader, standby } = await startSites({ Account });
    const wrapper = { accounts: [new Account()], toJSON: () => wrapper.accounts };
    leader.shop.make = () => [new Map([['a', new User()]]), new Set([new User()]), wrapper];
    assert.deepEqual(await standby.respond(), [200, [{}, {}, [{ id: 1 }]]]);
  });

  it('of a class without rules stays empty on a strict route, also after a second call', async () => {
    const { leader, standby } = await startSites({});
    leader.shop.make = () => new Bare();
    const copy = await leader.shop.get();
    leader.shop.make = () => copy;
    assert.deepEqual(await standby.respond(), [200, { field: 'field' }]);
    assert.deepEqual(await standby.respond('strict'), [200, {}]);
  });

  it("drops a hidden field that only the leader's release of the class has", async () => {
    let calls = 0;
    class Next extends Item {
      @Exclude() code = 'secret';
      @Transform(() => '***') pin = 'secret';
      @Expose({ until: 2 }) removed = 'secret';
      @Transform(() => undefined, { groups: ['public'] }) email = 'secret';
      @Type(() => Account) owner = { password: 'secret' };
      cancel = () => calls++;
      shown = 'shown';
    }
    class Throwing extends Bare {
      @Exclude() code = 'secret';
      @Transform(({ value }) => value.split(',')) tags = ['parsed already'];
      shown = 'shown';
    }
    for (const [Known, Released] of [
      [Item, Next],
      [Bare, Throwing],
    ] as const) {
      const { leader, standby } = await startSites({ Known: Released }, { Known });
      leader.shop.make = () => new Released();
      assert.deepEqual(await standby.shop.get(), Object.assign(new Known(), { shown: 'shown' }));
    }
    assert.equal(calls, 0);
  });

  it('cannot list what is no class of fields', () => {
    for (const classes of [[Item], Item, { Item: undefined }, { Map }, { Buffer }])
      assert.throws(
        () => RunOnLeader({ classes } as never)(shopWith({}).prototype, 'get'),
        /: classes/,
      );
  });
});

describe("a remote method's argument", () => {
  afterEach(closeSites);

  it('is refused before the call if its class hides fields, listed or not', async () => {
    class Inheriting extends Account {}
    class Unset {
      @Exclude() declare token: string;
    }
    class Masked {
      @Expose({ name: 'number' }) @Transform(({ value }) => value.slice(-4)) card = 'secret-1234';
    }
    class Zeroed {
      @Transform(() => 0) salary = 5;
    }
    class ForGuests {
      @Transform(({ value }) => value, { toPlainOnly: true }) email = 'secret';
    }
    class Typed {
      @Type(() => Account) owner = { password: 'secret' };
    }
    class Selecting {
      @Expose() id = 1;
      password = 'secret';
    }
    class ByVersion {
      @Transform(({ value, options }) => (options.version === 7 ? undefined : value)) pin =
        'secret';
    }
    const { leader, standby } = await startSites({ Account });
    const refuses = (given: unknown, name: string) =>
      assert.rejects(standby.shop.get(given), {
        code: 'CONFIG',
        message: new RegExp(`Shop.get did not run: .* an instance of ${name}, .* Pass plain data`),
      });
    for (const Hiding of [Account, Inheriting, Unset, Item, Masked, Zeroed, ForGuests, Typed])
      await refuses({ all: [new Box(new Hiding())] }, Hiding.name);
    await refuses(new Selecting(), 'Selecting');
    await refuses(new ByVersion(), 'ByVersion');
    await refuses(new Flat(new Set([new Account()])), 'Account');
    await request.run({ isGuest: true }, () => refuses(new Contact(), 'Contact'));
    assert.deepEqual(await standby.respond('usual', () => standby.shop.get(new Account())), FAILED);
    await assert.rejects(leader.shop.get(new Account()), /did not run/);
    assert.equal(leader.shop.runs, 0);
  });

  it('shows no more than its original on a strict route if the method returns it', async () => {
    class Renaming {
      @Expose({ name: 'user_id' }) userId = 1;
      password = 'secret';
    }
    class Open {
      @Expose() id = 1;
    }
    const { standby } = await startSites({});
    const echo = () => standby.shop.get([new Bare(), new Renaming(), new Open(), { id: 2 }]);
    assert.deepEqual(await standby.respond('strict', echo), [200, [{}, {}, { id: 1 }, { id: 2 }]]);
  });

  it('arrives as plain data if its rules only parse a request', async () => {
    class Range {
      @Type(() => Date) from!: Date;
    }
    class Query {
      @Type(() => Number) page!: number;
      @Type(() => Range) range!: Range;
      @Transform(({ value }) => value.trim()) text!: string;
      @Transform(({ value }) => value === 'true') isOpen!: boolean;
      @Transform(({ value }) => value.split(',')) tags!: string[];
      @Transform(({ value }) => value * 100, { toClassOnly: true }) cents!: number;
      @Expose({ name: 'user_id' }) userId!: string;
      @Exclude({ toClassOnly: true }) role = 'guest';
    }
    const range = { from: new Date(0).toJSON() };
    const sent = { page: '2', text: ' a ', isOpen: 'true', tags: 'a,b', cents: '1', user_id: 'u' };
    const query = plainToInstance(Query, { ...sent, range });
    const parsed = { page: 2, text: 'a', isOpen: true, tags: ['a', 'b'], cents: 100, userId: 'u' };
    const { standby } = await startSites({});
    assert.deepEqual(await standby.respond('usual', () => standby.shop.get(query)), [
      200,
      { ...parsed, range, role: 'guest' },
    ]);
  });
});

describe('a remote error whose class hides fields', () => {
  afterEach(closeSites);

  class Declined extends ConflictException {
    reason = 'expired';
    @Exclude() card = 'secret';
    @Exclude() pin = 1234;
  }

  async function thrownWith(classes: Classes, error: object, onStandby = classes) {
    const { leader, standby } = await startSites(classes, onStandby);
    leader.shop.make = () => Promise.reject(error);
    return standby.shop.get().then(
      () => assert.fail('the call succeeded'),
      (thrown: Declined) => thrown,
    );
  }

  it('keeps its rules if its class is declared', async () => {
    const error = await thrownWith({ Declined }, new Declined('declined'));
    assert.deepEqual([error.card, instanceToPlain(error).card], ['secret', undefined]);
  });

  it('otherwise arrives with its status and message, and without its fields', async () => {
    const error = await thrownWith({}, new Declined('declined'));
    assert.deepEqual([error.getStatus(), error.message], [409, 'declined']);
    assert.deepEqual([error.card, error.pin, error.reason], [undefined, undefined, undefined]);
  });

  it('loses them also if it is too large to arrive whole', async () => {
    for (const classes of [{}, { Declined }] as Classes[]) {
      const error = await thrownWith(classes, new Declined({ text: 'x'.repeat(100_000) }));
      assert.deepEqual([error.getStatus(), error.pin], [409, undefined]);
    }
  });

  it('is treated alike if it is frozen', async () => {
    const frozen = Object.freeze(new Declined('declined'));
    const undeclared = await thrownWith({}, frozen);
    assert.deepEqual([undeclared.card, undeclared.getStatus()], [undefined, 409]);
    assert.ok((await thrownWith({ Declined }, frozen)) instanceof Declined);
  });

  it('is treated alike if it is no Error', async () => {
    class Refusal {
      reason = 'expired';
      @Exclude() card = 'secret';
    }
    assert.doesNotMatch(inspect(await thrownWith({}, new Refusal())), /secret/);
    const declared = await thrownWith({ Refusal }, new Refusal());
    assert.ok(declared instanceof Refusal);
    assert.equal(declared.reason, 'expired');
    assert.doesNotMatch(JSON.stringify(instanceToPlain(declared)), /secret/);
  });

  it('counts as undeclared while only the leader lists its class', async () => {
    const error = await thrownWith({ Declined }, new Declined('declined'), {});
    assert.deepEqual([error.getStatus(), error.card, error.reason], [409, undefined, undefined]);
  });

  it("loses a field that only the leader's release hides", async () => {
    class Earlier extends ConflictException {
      @Exclude() pin = 0;
    }
    const error = await thrownWith({ Declined }, new Declined('declined'), { Declined: Earlier });
    assert.deepEqual([error.card, error.pin, error.reason], [undefined, 1234, 'expired']);
  });

  it("keeps a hidden field of Nest's own for Nest, but not for a serializer", async () => {
    class Quiet extends ConflictException {}
    class Earlier extends ConflictException {}
    class QuietRpc extends RpcException {}
    for (const key of ['response', 'message']) Exclude()(Quiet.prototype, key);
    Exclude()(QuietRpc.prototype, 'error');
    const releases: Classes[][] = [
      [{}],
      [{ Quiet }],
      [{ Quiet }, {}],
      [{ Quiet }, { Quiet: Earlier }],
    ];
    for (const [onLeader, onStandby] of releases) {
      const thrown = new Quiet('secret');
      const error = await thrownWith(onLeader!, thrown, onStandby);
      assert.deepEqual([error.getResponse(), error.message], [thrown.getResponse(), 'secret']);
      assert.doesNotMatch(JSON.stringify(instanceToPlain(error)), /secret/);
      assert.equal(instanceToPlain(error).status, 409);
    }
    const rpc: unknown = await thrownWith({}, new QuietRpc({ card: 'secret' }));
    assert.deepEqual((rpc as RpcException).getError(), { card: 'secret' });
    assert.doesNotMatch(JSON.stringify(instanceToPlain(rpc)), /secret/);
  });

  it('arrives if a rule changes a field that JSON cannot carry', async () => {
    class Overdrawn extends ConflictException {
      @Transform(({ value }) => String(value)) cents = 10n;
    }
    for (const classes of [{}, { Overdrawn }] as Classes[]) {
      const error = await thrownWith(classes, new Overdrawn('overdrawn'));
      assert.deepEqual([error.message, error.getStatus()], ['overdrawn', 409]);
    }
  });

  it('loses the hidden fields of the instances in its body', async () => {
    class Card {
      brand = 'visa';
      @Exclude() number = 'secret';
    }
    const [body, shown] = [{ cards: [new Card()] }, { cards: [{ brand: 'visa' }] }];
    assert.deepEqual((await thrownWith({}, new ConflictException(body))).getResponse(), shown);
    const rpc: unknown = await thrownWith({}, new RpcException(new Card()));
    assert.deepEqual((rpc as RpcException).getError(), { brand: 'visa' });
  });
});
