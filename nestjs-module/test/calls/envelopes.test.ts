/** Calls to and from 0.10. A plain handler or `ask` stands in for that release, with envelopes that it has sent. */
import assert from 'node:assert/strict';
import { LeaderElectionService } from '@interrex/nestjs';
import { Exclude, Expose, Transform, Type } from 'class-transformer';
import { bootWith, uniqueName } from '../support.js';
import { type Classes, closeSites, startSite, startSites } from './serializer-support.js';

class Account {
  id = 1;
  @Exclude() password = 'secret';
  at = new Date(0);
}
class Bare {
  field = 'field';
}
class Page {
  items = [new Account()];
  bare = new Bare();
  @Type(() => Account) typed = { id: 1, password: 'secret' };
}
class Grouped {
  id = 1;
  @Expose({ groups: ['admin'] }) notes = 'secret';
  @Expose({ since: 2 }) added = 'new';
}

const AT = new Date(0).toJSON();
const NO_RULES = { excluded: [], exposed: [], changed: {}, hidden: {}, isUndecorated: true };
const PAGE = {
  value: {
    items: [{ id: 1, password: 'secret', at: AT }],
    bare: { field: 'field' },
    typed: { id: 1, password: 'secret' },
  },
  rules: [[NO_RULES, [3]]],
  instances: [
    [{ name: 'Page', protects: ['typed'] }, [0]],
    [{ name: 'Account', protects: ['password'] }, [2]],
  ],
  dates: [1],
};
const GROUPED = {
  value: { id: 1, notes: 'secret', added: 'new' },
  instances: [[{ name: 'Grouped', protects: ['notes', 'added'] }, [0]]],
  dates: [],
};
const unlisted = (value: object) => ({ value, rules: [[NO_RULES, [0]]] });

describe('a caller whose leader is of 0.10', () => {
  afterEach(closeSites);

  async function answeredWith(envelope: object, classes: Classes = {}) {
    const name = uniqueName();
    const leader = (await bootWith({ name })).get(LeaderElectionService);
    const requests: unknown[] = [];
    for (const call of ['Shop.get', 'Shop.get()'])
      leader.handle(call, (request) => {
        requests.push(request);
        return envelope;
      });
    await leader.whenLeader();
    return { ...(await startSite(name, classes)), requests };
  }

  it('gets the instances of listed classes whole', async () => {
    const site = await answeredWith(PAGE, { Page, Account });
    assert.deepEqual(await site.respond(), [
      200,
      { items: [{ id: 1, at: AT }], bare: { field: 'field' }, typed: { id: 1 } },
    ]);
    assert.deepEqual(site.requests, [{ value: [], classes: ['Page', 'Account'] }]);
    assert.deepEqual(await (await answeredWith(GROUPED, { Grouped })).shop.get(), new Grouped());
  });

  it('keeps the fields that 0.10 protects in a class with a rule that throws', async () => {
    class Order {
      @Transform(({ value }) => value.split(',')) tags = ['parsed already'];
      line = new Grouped();
    }
    const instances = [
      [{ name: 'Order', protects: ['tags', 'line'] }, [0]],
      [{ name: 'Grouped', protects: ['notes', 'added'] }, [2]],
    ];
    const site = await answeredWith({ value: new Order(), instances }, { Order, Grouped });
    assert.deepEqual(await site.shop.get(), new Order());
  });

  it('gets an instance without rules, which a strict route empties', async () => {
    const site = await answeredWith(unlisted({ city: 'Rome' }));
    assert.deepEqual(await site.respond(), [200, { city: 'Rome' }]);
    assert.deepEqual(await site.respond('strict'), [200, {}]);
  });

  it('gets an undecorated instance with a field that another class masks', async () => {
    class Contact {
      @Transform(() => undefined) fax!: string;
    }
    class Office {
      fax = 'public';
    }
    const { leader, standby } = await startSites({ Contact });
    leader.shop.make = () => new Office();
    assert.deepEqual(await standby.respond(), [200, { fax: 'public' }]);
  });
});

describe('a leader whose caller is of 0.10', () => {
  afterEach(closeSites);

  async function asked(classes: Classes) {
    const { leader, standby } = await startSites(classes);
    const ask = (request: object) =>
      standby.service.ask('Shop.get()', { value: [], classes: [], ...request });
    return { shop: leader.shop, ask };
  }
  const refused = (pattern: RegExp) => (error: Error & { code: string }) => {
    assert.equal(error.code, 'HANDLER_FAILED'); // after NO_HANDLER it would call the plain handler
    assert.match((error.cause as Error).message, pattern);
    return true;
  };

  it('answers for listed classes as 0.10 does', async () => {
    const { shop, ask } = await asked({ Page, Account, Grouped });
    const request = { classes: ['Page', 'Account', 'Grouped'], route: { version: 1 } };
    shop.make = () => new Page();
    assert.deepEqual(await ask(request), PAGE);
    shop.make = () => new Grouped();
    assert.deepEqual(await ask(request), GROUPED);
  });

  it('refuses a result whose class that caller does not list', async () => {
    const { shop, ask } = await asked({ Account });
    shop.make = () => new Account();
    await assert.rejects(ask({}), refused(/has run, .* Account/));
  });

  it('takes an argument without rules, and notes that again when it returns it', async () => {
    const { ask } = await asked({});
    const answer = await ask({ value: [{ id: 1 }], rules: [[NO_RULES, [1]]] });
    assert.deepEqual(answer, unlisted({ id: 1 }));
  });
});
