/** An application that has no leader work leaves the leadership to one that has. */
import assert from 'node:assert/strict';
import { Controller, Get, Injectable, Scope, UseGuards } from '@nestjs/common';
import { EventEmitter2, EventEmitterModule, OnEvent } from '@nestjs/event-emitter';
import { ScheduleModule } from '@nestjs/schedule';
import {
  LeaderElectionService,
  LeaderGuard,
  LeaderInterval,
  LeaderOnly,
  OnElected,
  OnLeaderMessage,
  RunOnLeader,
  WhileLeader,
} from '@interrex/nestjs';
import { LeaderScheduler } from '@interrex/nestjs/schedule';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import { bootWith, closeAll, until, uniqueName } from '../support.js';

type Parts = NonNullable<Parameters<typeof bootWith>[1]>;

async function instance(name: string, { providers = [], controllers = [] }: Parts) {
  const app = await bootWith(
    { name, url: 'memory:', profile: 'steady' },
    {
      imports: [EventEmitterModule.forRoot(), ScheduleModule.forRoot()],
      providers: [...providers, LeaderHealthIndicator],
      controllers,
    },
  );
  const { election } = app.get(LeaderElectionService);
  return { app, election, leads: () => election.toJSON().role === 'leader' };
}

function providerWith(decorator: unknown, scope = Scope.DEFAULT): Parts {
  @Injectable({ scope })
  class Work {
    @(decorator as MethodDecorator)
    async work() {}
  }
  return { providers: [Work] };
}

@Controller()
class Guarded {
  @Get()
  @UseGuards(LeaderGuard())
  show() {}
}

describe('an idle application', () => {
  afterEach(closeAll);

  it('hands over to one that has any kind of leader work', async () => {
    const kinds: Record<string, Parts> = {
      WhileLeader: providerWith(WhileLeader()),
      OnElected: providerWith(OnElected()),
      OnLeaderMessage: providerWith(OnLeaderMessage()),
      LeaderOnly: providerWith(LeaderOnly()),
      'a request-scoped LeaderOnly': providerWith(LeaderOnly(), Scope.REQUEST),
      LeaderInterval: providerWith(LeaderInterval(366 * 86_400_000, { name: 'a', retry: false })),
      RunOnLeader: providerWith(RunOnLeader()),
      OnEvent: providerWith(OnEvent('interrex.elected')),
      LeaderGuard: { controllers: [Guarded] },
      'a late listener': {},
    };
    const workers = new Map<string, Awaited<ReturnType<typeof instance>>>();
    for (const [kind, parts] of Object.entries(kinds)) {
      const name = uniqueName();
      const web = await instance(name, { providers: [LeaderScheduler] });
      await until('the first leads', web.leads);
      await web.election.withLock('cart', () => {});
      const { it } = await web.app.get(LeaderHealthIndicator).check('it');
      assert.equal(it!.role, 'leader');
      workers.set(kind, await instance(name, parts));
    }
    const late = workers.get('a late listener')!;
    await late.election.whenCaughtUp();
    late.app.get(EventEmitter2).on('interrex.elected', () => {});
    for (const [kind, { leads }] of workers) await until(`the one with ${kind} leads`, leads);
  });
});
