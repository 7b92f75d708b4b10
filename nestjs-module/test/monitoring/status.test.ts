/** The status page at a path of an application, behind a guard. */
import assert from 'node:assert/strict';
import type { AddressInfo } from 'node:net';
import { type CanActivate, type ExecutionContext, Injectable } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Interval, ScheduleModule } from '@nestjs/schedule';
import {
  ForEachKey,
  LeaderInterval,
  LeaderOnly,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderStatusModule,
} from '@interrex/nestjs';
import type { Problem } from 'interrex';
import { bootWith, closeAll, tick, uniqueName } from '../support.js';

@Injectable()
class Operators implements CanActivate {
  canActivate(context: ExecutionContext): boolean {
    const request = context.switchToHttp().getRequest<{ headers: Record<string, string> }>();
    return request.headers['authorization'] === 'operator';
  }
}

@Injectable()
class Broken {
  @Interval(50)
  @LeaderOnly()
  async poll() {
    throw new Error('refused');
  }

  @LeaderOnly()
  async requested() {
    throw new Error('refused');
  }

  @LeaderInterval(1000, { name: 'Broken.report', election: 'reports', retry: false })
  async report() {
    throw new Error('refused');
  }

  list() {
    throw new Error('refused');
  }

  @ForEachKey('tenants', { keys: 'list', refresh: 100 })
  async hold() {}
}

interface State {
  problemCount: number;
  problems: (Problem & { election?: string })[];
  others?: { name: string; jobs: { job: string }[] }[];
}

async function stateAt(url: string): Promise<State> {
  const { body } = await fetch(url, { headers: { accept: 'text/event-stream' } });
  let text = '';
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    const event = /^data: (.*)\n/m.exec((text += chunk));
    if (event) return JSON.parse(event[1]!);
  }
  throw new Error(`no event in ${text}`);
}

describe('LeaderStatusModule', () => {
  afterEach(closeAll);

  it('refuses a path whose quotes would become part of the route', () => {
    for (const path of ['`ops`', `'"ops"'`, '\\"ops\\"'])
      assert.throws(() => LeaderStatusModule.forRoot({ path }), /write it without quotes/);
  });

  it('serves the page and what changes, to whom the guard lets in', async () => {
    const name = uniqueName();
    const election = LeaderElectionModule.forRoot({ name, url: 'memory:', label: 'the one' });
    const page = LeaderStatusModule.forRoot({ path: 'ops/leader', guards: [Operators] });
    const app = await NestFactory.create(
      { module: class {}, imports: [election, page] },
      { logger: false },
    );
    await app.listen(0, '127.0.0.1');
    const { port } = app.getHttpServer().address() as AddressInfo;
    const ask = (headers: Record<string, string>) =>
      fetch(`http://127.0.0.1:${port}/ops/leader`, { headers });
    await app.get(LeaderElectionService).whenLeader();

    assert.equal((await ask({})).status, 403);
    const html = await ask({ authorization: 'operator' });
    assert.match(await html.text(), /^<!doctype html>/);
    const live = await ask({ authorization: 'operator', accept: 'text/event-stream' });
    const closed = app.close(); // the stream ends by itself, so that this does
    const [first] = (await live.text()).match(/^data: .*$/m)!;
    assert.equal(JSON.parse(first.slice(6)).name, name);
    await closed;
  });

  it('has the failing work of all elections and groups, unless it names one', async () => {
    const imports = [
      ScheduleModule.forRoot(),
      LeaderElectionModule.forRoot({ name: 'root', namespace: uniqueName(), url: 'memory:' }),
      LeaderElectionModule.forFeature({ name: 'reports' }),
      LeaderElectionModule.forPartitions({ name: 'tenants', partitions: 1 }),
      LeaderStatusModule.forRoot({ path: 'all' }),
      LeaderStatusModule.forRoot({ path: 'root', election: 'root' }),
    ];
    const module = { module: class {}, imports, providers: [Broken] };
    const app = await NestFactory.create(module, { logger: false, forceCloseConnections: true });
    await app.listen(0, '127.0.0.1');
    try {
      await app.get(LeaderElectionService).whenLeader();
      for (let call = 0; call < 3; call++) await assert.rejects(app.get(Broken).requested());
      const url = await app.getUrl();
      let all;
      while ((all = await stateAt(`${url}/all`)).problemCount < 3) await tick();
      assert.deepEqual(
        all.problems.map(({ kind, name, election }) => [kind, name, election]),
        [
          ['work-failing', 'Broken.poll', undefined],
          ['job-failed', 'Broken.report', 'reports'],
          ['work-failing', 'tenants', 'tenants'],
        ],
      );
      assert.deepEqual(
        all.others!.map(({ name }) => name),
        ['reports', 'tenants'],
      );
      const found = async (part: string) =>
        (await stateAt(`${url}/all?job=${part}`)).others![0]!.jobs.map(({ job }) => job);
      assert.deepEqual([await found('REPORT'), await found('other')], [['Broken.report'], []]);
      const { problemCount, others } = await stateAt(`${url}/root`);
      assert.deepEqual([problemCount, others], [1, undefined]);
    } finally {
      await app.close();
    }
  });

  it('fails the boot where there is no such election', async () => {
    const page = LeaderStatusModule.forRoot({ path: 'leader', election: 'biling' });
    await assert.rejects(
      bootWith({ name: uniqueName() }, { imports: [page] }),
      /no election.*the elections are/,
    );
  });
});
