/** Modules that are loaded lazily, when the application has long been up. */
import assert from 'node:assert/strict';
import { Injectable, Module } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderOnly,
  OnElected,
} from '@interrex/nestjs';
import { type ErrorCode, InterrexError } from 'interrex';
import { bootWith, closeAll, until, uniqueName } from '../support.js';

const refused = (code: ErrorCode, rule: RegExp) => (error: unknown) =>
  error instanceof InterrexError && error.code === code && rule.test(error.message);

@Injectable()
class Work {
  @LeaderOnly({ else: 'elsewhere' })
  async method(): Promise<string> {
    return 'here';
  }
}

describe('the methods of lazily loaded modules', () => {
  afterEach(closeAll);

  it('are tied, once', async () => {
    const calls: string[] = [];
    const other = uniqueName();
    @Injectable()
    class Handler {
      @OnElected()
      elected() {
        calls.push('root');
      }
      @OnElected(other)
      otherElected() {
        calls.push('other');
      }
    }
    @Module({
      imports: [LeaderElectionModule.forFeature({ name: other })],
      providers: [Work, Handler],
    })
    class Lazy {}
    const application = await bootWith({ name: uniqueName() });
    await application.get(LeaderElectionService).whenLeader();
    const loader = application.get(LazyModuleLoader);
    const loaded = await loader.load(() => Lazy);
    await loader.load(() => Lazy);
    assert.equal(await loaded.get(Work).method(), 'here');
    await until('both are called', () => calls.length >= 2);
    assert.deepEqual(calls, ['root', 'other']);

    class Wrong {
      @OnElected('nobody')
      elected() {}
    }
    @Module({ providers: [Wrong] })
    class Mistaken {}
    await assert.rejects(
      loader.load(() => Mistaken),
      refused('CONFIG', /@OnElected on Wrong\.elected names the election 'nobody'/),
    );
  });
});
