/** Applications whose options have only a name and a URL, or lack the URL. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DynamicModule } from '@nestjs/common';
import { getElectionToken, LeaderElectionModule } from '@interrex/nestjs';
import { LeaderElectionModule as Replacement } from '@interrex/nestjs/compat/fxdigital';
import type { Election } from 'interrex';
import { boot, closeAll, uniqueName, until } from '../support.js';

interface Store {
  readonly url: string;
  readonly server: { readonly port: number };
  reset(): Promise<void>;
  stop(): Promise<void>;
}

const { STORES } = createRequire(__filename)('../../../tests/node/support/maintenance.js') as {
  STORES: { redis(): Promise<Store> };
};

describe('default options', () => {
  let store: Store;
  before(async () => void (store = await STORES.redis()));
  afterEach(closeAll);
  after(() => store.stop());

  const modules: Record<string, [() => DynamicModule, number]> = {
    'this module': [
      () => LeaderElectionModule.forRoot({ name: uniqueName(), url: store.url, links: 'off' }),
      15_000,
    ],
    'the module for @fxdigital/nestjs-leader-election': [
      () =>
        Replacement.forRoot({ prefix: uniqueName(), host: '127.0.0.1', port: store.server.port }),
      2000,
    ],
  };
  for (const [title, [make, leaseMs]] of Object.entries(modules)) {
    it(`keep the leader of ${title} through a reset of its connections`, async () => {
      const election = (await boot({ imports: [make()] })).get<Election>(getElectionToken());
      const leadership = await election.whenLeader();
      await store.reset();
      await until('it has reconnected', () => election.metrics().reconnects > 0);
      await sleep(500);
      assert.equal(leadership.check(), true);
      assert.ok(leadership.remaining() <= leaseMs);
    });
  }

  it('fail the startup without a URL', async () => {
    delete process.env.INTERREX_URL;
    await assert.rejects(boot({ imports: [LeaderElectionModule.forRoot({ name: 'a' })] }), {
      code: 'CONFIG',
      message: /INTERREX_URL is not set.*local:/,
    });
  });
});
