/** `@LeaderOnly` on whatever an application has: how its election is found, and what is said where there is none. */
import assert from 'node:assert/strict';
import { Injectable, Module, Scope } from '@nestjs/common';
import { ModuleRef } from '@nestjs/core';
import { Test } from '@nestjs/testing';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderInterval,
  LeaderOnly,
} from '@interrex/nestjs';
import { LeaderCron } from '@interrex/nestjs/schedule';
import { type ErrorCode, InterrexError } from 'interrex';
import { boot, bootWith, closeAll, RecordingLogger, until, uniqueName } from '../support.js';

const refused = (code: ErrorCode, rule: RegExp) => (error: unknown) =>
  error instanceof InterrexError && error.code === code && rule.test(error.message);

@Injectable()
class Work {
  @LeaderOnly({ else: 'elsewhere' })
  async method(): Promise<string> {
    return 'here';
  }
}

@Injectable({ scope: Scope.REQUEST })
class PerRequest extends Work {}

@Injectable({ scope: Scope.TRANSIENT })
class Transient extends Work {}

@Injectable()
class Overriding extends Work {
  override async method(): Promise<string> {
    return `over ${await super.method()}`;
  }
}

describe('@LeaderOnly finds the election', () => {
  afterEach(closeAll);

  async function leading(metadata = {}) {
    const application = await bootWith({ name: uniqueName() }, metadata);
    await application.get(LeaderElectionService).whenLeader();
    return application;
  }

  it('of request-scoped and transient providers', async () => {
    const providers = [PerRequest, Transient];
    const first = await leading({ providers });
    const second = await bootWith({ name: uniqueName(), candidate: false }, { providers });
    for (const type of [PerRequest, Transient]) {
      assert.equal(await (await first.resolve(type)).method(), 'here');
      assert.equal(await (await second.resolve(type)).method(), 'elsewhere', 'each has its own');
    }
  });

  it('of a method that an override calls, whoever made the instance', async () => {
    const application = await leading({
      providers: [
        Overriding,
        { provide: 'value', useValue: new Overriding() },
        { provide: 'factory', useFactory: () => new Overriding() },
      ],
    });
    for (const token of [Overriding, 'value', 'factory']) {
      assert.equal(await application.get<Overriding>(token).method(), 'over here');
    }
  });

  it('of what is made later, and leaves nothing to see on it', async () => {
    const application = await leading();
    const work = await application.get(ModuleRef).create(Work);
    assert.equal(await work.method(), 'here');
    assert.deepEqual(Reflect.ownKeys({ ...work }), []);
    assert.deepEqual(work, new Work());
  });

  it('of an instance that takes no property', async () => {
    @Injectable()
    class Frozen extends Work {
      constructor() {
        super();
        Object.freeze(this);
      }
    }
    const application = await leading({ providers: [Frozen] });
    assert.equal(await application.get(Frozen).method(), 'here');
    assert.equal(await (await application.get(ModuleRef).create(Frozen)).method(), 'here');
  });

  it('of a module that is not global, from wherever it is called', async () => {
    @Module({ providers: [Work] })
    class Elsewhere {}
    const name = uniqueName();
    const forRoot = LeaderElectionModule.forRoot({ name, url: 'memory:', isGlobal: false });
    const application = await boot({ imports: [forRoot, Elsewhere] });
    await application.get(LeaderElectionService).whenLeader();
    assert.equal(await application.get(Work, { strict: false }).method(), 'here');
  });
});

describe('@LeaderOnly says what is missing', () => {
  afterEach(closeAll);

  const compile = (metadata: object) =>
    Test.createTestingModule(metadata).setLogger(new RecordingLogger()).compile();

  it('where an instance was made by new', async () => {
    await assert.rejects(
      new Work().method(),
      refused('STATE', /Work\.method is @LeaderOnly, and this instance was created with new/),
    );
  });

  for (const [name, decorator] of [
    ['@LeaderCron', LeaderCron('0 3 * * *', { name: 'job', timeZone: 'UTC', retry: false })],
    ['@LeaderInterval', LeaderInterval(60_000, { name: 'job', retry: false })],
  ] as const) {
    it(`and so does ${name}, under its own name`, async () => {
      @Injectable()
      class Job {
        @decorator
        async run() {}
      }
      const named = new RegExp(`Job\\.run is ${name}, and `);
      await assert.rejects(new Job().run(), refused('STATE', named));
      const withoutModule = await compile({ providers: [Job] });
      await assert.rejects(withoutModule.get(Job).run(), refused('CONFIG', named));
      const imports = [LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' })];
      const uninitialized = await compile({ imports, providers: [Job] });
      await assert.rejects(uninitialized.get(Job).run(), refused('STATE', named));
    });
  }

  it('where the application has no module', async () => {
    const application = await compile({ providers: [Work] });
    await assert.rejects(
      application.get(Work).method(),
      refused('CONFIG', /no LeaderElectionModule is part of its application/),
    );
  });

  it('where the application is compiled and not initialized', async () => {
    const imports = [LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' })];
    const application = await compile({ imports, providers: [Work] });
    await assert.rejects(
      application.get(Work).method(),
      refused('STATE', /has not been initialized: await init\(\)/),
    );
    await application.init();
    await application.get(LeaderElectionService).whenLeader();
    assert.equal(await application.get(Work).method(), 'here');
    await application.close();
  });

  it('where the method has lost its instance', async () => {
    const { method } = new Work();
    await assert.rejects(method.call(undefined as never), refused('STATE', /bind it/));
  });

  it('where nobody set up the election that it names, hidden from the boot by an override', async () => {
    class Hidden {
      @LeaderOnly({ election: 'nobody' })
      async method() {}
    }
    @Injectable()
    class Over extends Hidden {
      override async method() {
        return super.method();
      }
    }
    const application = await bootWith({ name: uniqueName() }, { providers: [Over] });
    await assert.rejects(
      application.get(Over).method(),
      refused('CONFIG', /names the election 'nobody'/),
    );
  });
});

describe('@LeaderOnly guards the work', () => {
  afterEach(closeAll);

  it('of a thenable until it has ended', async () => {
    let finish: ((value: string) => void) | undefined;
    const thenable = () => ({ then: (done: (value: string) => void) => void (finish = done) });
    @Injectable()
    class Thenable {
      @LeaderOnly()
      work(): Promise<string> {
        return thenable() as never;
      }
    }
    const application = await bootWith({ name: uniqueName() }, { providers: [Thenable] });
    const service = application.get(LeaderElectionService);
    const leadership = await service.whenLeader();
    const running = application.get(Thenable).work();
    await until('it works', () => finish !== undefined);
    const resigning = service.resign();
    assert.equal(leadership.draining.aborted, true);
    assert.equal(leadership.check(), true, 'the leadership goes on under the work');
    finish?.('done');
    assert.equal(await running, 'done');
    await resigning;
    assert.equal(leadership.check(), false);
  });

  it('and refuses generators, whose work begins after the call', async () => {
    assert.throws(() => {
      class Generating {
        // @ts-expect-error: it returns no promise
        @LeaderOnly()
        async *work() {}
      }
      return Generating;
    }, /@LeaderOnly is applied to work, a generator/);

    async function* later() {
      yield 1;
    }
    @Injectable()
    class Returning {
      @LeaderOnly()
      work(): Promise<void> {
        return later() as never;
      }
    }
    const application = await bootWith({ name: uniqueName() }, { providers: [Returning] });
    await application.get(LeaderElectionService).whenLeader();
    await assert.rejects(application.get(Returning).work(), /returned an async iterator/);
  });
});
