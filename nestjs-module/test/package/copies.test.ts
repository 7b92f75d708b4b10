/** `require` and `import` load a copy each: an application and a library it uses may each have the other. */
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { Inject, Injectable } from '@nestjs/common';
import * as required from '@interrex/nestjs';
import * as requiredCompat from '@interrex/nestjs/compat/nest-leader-election';
import type { Election, ReceivedMessage } from 'interrex';
import { boot, closeAll, uniqueName, until } from '../support.js';

/** An application by one copy, whose library knows the other. */
async function leads(
  application: Pick<typeof required, 'LeaderElectionModule'>,
  library: Pick<
    typeof required,
    | 'getElectionToken'
    | 'InjectElection'
    | 'LeaderElectionModule'
    | 'LeaderElectionService'
    | 'LeaderOnly'
    | 'OnElected'
    | 'OnLeaderMessage'
  >,
): Promise<void> {
  const further = uniqueName();
  const heard: unknown[] = [];

  @Injectable()
  class Library {
    constructor(
      @Inject(library.LeaderElectionService)
      readonly service: { isLeader(): boolean; election: Election },
      @library.InjectElection(further) readonly further: Election,
    ) {}
    @library.OnElected()
    elected() {
      heard.push('elected');
    }
    @library.OnElected(further)
    electedToo() {
      heard.push('elected further');
    }
    @library.OnLeaderMessage()
    message({ data }: ReceivedMessage) {
      heard.push(data);
    }
    @library.LeaderOnly()
    async work() {
      return 'done';
    }
  }

  const name = uniqueName();
  const booted = await boot({
    imports: [
      application.LeaderElectionModule.forRoot({ name, url: 'memory:' }),
      library.LeaderElectionModule.forFeature({ name: further }),
    ],
    providers: [Library],
  });
  const provider = booted.get(Library);
  await until('both are led', () => heard.length === 2);
  assert.deepEqual(heard.splice(0).sort(), ['elected', 'elected further']);
  assert.equal(provider.service.isLeader(), true);
  assert.equal(provider.service.election, booted.get(library.getElectionToken()));
  assert.equal(await provider.work(), 'done');
}

describe('two copies of the package', () => {
  // After a stat of a socket, as when an earlier test removes a directory of `local:`, Node takes links of packages for
  // the packages themselves (nodejs/node#51142). Any other stat ends that.
  before(() => statSync(__filename));
  afterEach(closeAll);

  it('are two', async () => {
    const imported = await import('@interrex/nestjs');
    assert.notEqual(imported.OnElected, required.OnElected);
  });

  it('export the same names, and the same classes, because classes are injection tokens', async () => {
    const copies: [object, object][] = [
      [required, await import('@interrex/nestjs')],
      [requiredCompat, await import('@interrex/nestjs/compat/nest-leader-election')],
    ];
    let classes = 0;
    for (const [one, other] of copies) {
      assert.deepEqual(Object.keys(one).sort(), Object.keys(other).sort());
      for (const [name, value] of Object.entries(one)) {
        if (!String(value).startsWith('class ')) continue;
        classes += 1;
        assert.equal((other as Record<string, unknown>)[name], value, name);
      }
    }
    assert.ok(classes >= 7, `${classes} classes`);
  });

  it('an application that imports has a library that requires', async () => {
    await leads(await import('@interrex/nestjs'), required);
  });

  it('an application that requires has a library that imports', async () => {
    await leads(required, await import('@interrex/nestjs'));
  });
});
