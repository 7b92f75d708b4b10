/** Where a decorator can't stand: the compiler says so, and whoever has none is told when the class is loaded. */
import assert from 'node:assert/strict';
import { applyDecorators, Injectable, SetMetadata } from '@nestjs/common';
import {
  LeaderElectionService,
  LeaderOnly,
  OnDefeated,
  OnElected,
  OnLeaderMessage,
} from '@interrex/nestjs';
import type { Defeat, Leadership, ReceivedMessage } from 'interrex';
import { bootWith, closeAll, until, uniqueName } from '../support.js';

describe('a decorator', () => {
  afterEach(closeAll);

  const refusals: Record<string, () => unknown> = {
    '@LeaderOnly is applied to getter': () => {
      class Refused {
        // @ts-expect-error: a getter's value
        @LeaderOnly()
        get getter() {
          return 1;
        }
      }
      return Refused;
    },
    '@LeaderOnly is applied to fixed': () => {
      class Refused {
        // @ts-expect-error: there is no instance to ask
        @LeaderOnly()
        static async fixed() {}
      }
      return Refused;
    },
    '@LeaderOnly is applied to field': () => {
      class Refused {
        @LeaderOnly()
        field = async () => {};
      }
      return Refused;
    },
    '@OnElected is applied to getter': () => {
      class Refused {
        // @ts-expect-error: a getter's value
        @OnElected()
        get getter() {
          return 1;
        }
      }
      return Refused;
    },
    '@OnDefeated is applied to fixed': () => {
      class Refused {
        // @ts-expect-error: it would never be called
        @OnDefeated()
        static fixed() {}
      }
      return Refused;
    },
    '@OnLeaderMessage is applied to field': () => {
      class Refused {
        @OnLeaderMessage()
        field = () => {};
      }
      return Refused;
    },
  };
  for (const [said, load] of Object.entries(refusals)) {
    it(`says so: ${said}`, () => {
      assert.throws(load, new TypeError(`${said}, which is not an instance method`));
    });
  }

  it('goes into one with others, and is given what its method takes', async () => {
    const calls: string[] = [];
    const Guarded = () => applyDecorators(SetMetadata('role', 'leader'), LeaderOnly());
    const Told = () => applyDecorators(OnElected(), Guarded());
    @Injectable()
    class Work {
      @Guarded()
      async guarded() {
        calls.push('guarded');
      }
      @Told()
      async told({ term }: Leadership) {
        calls.push(`told ${term > 0}`);
      }
      @OnDefeated()
      defeated({ leader }: Defeat<{ zone: string }>) {
        return leader?.meta?.zone;
      }
      @OnLeaderMessage()
      heard({ data }: ReceivedMessage<{ shard: string }>) {
        return data.shard;
      }
      // @ts-expect-error: it is called with a leadership
      @OnElected()
      other(defeat: Defeat) {
        return defeat;
      }
    }
    assert.equal(Reflect.getMetadata('role', Work.prototype.guarded), 'leader');
    const app = await bootWith({ name: uniqueName() }, { providers: [Work] });
    await app.get(LeaderElectionService).whenLeader();
    await app.get(Work).guarded();
    await until('both were called', () => calls.length === 2);
    assert.deepEqual(calls.sort(), ['guarded', 'told true']);
  });
});
