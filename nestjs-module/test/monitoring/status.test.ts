/** The status page at a path of an application, behind a guard. */
import assert from 'node:assert/strict';
import type { AddressInfo } from 'node:net';
import { type CanActivate, type ExecutionContext, Injectable } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { LeaderElectionModule, LeaderElectionService, LeaderStatusModule } from '@interrex/nestjs';
import { bootWith, closeAll, uniqueName } from '../support.js';

@Injectable()
class Operators implements CanActivate {
  canActivate(context: ExecutionContext): boolean {
    const request = context.switchToHttp().getRequest<{ headers: Record<string, string> }>();
    return request.headers['authorization'] === 'operator';
  }
}

describe('LeaderStatusModule', () => {
  afterEach(closeAll);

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

  it('fails the boot where there is no such election', async () => {
    const page = LeaderStatusModule.forRoot({ path: 'leader', election: 'biling' });
    await assert.rejects(
      bootWith({ name: uniqueName() }, { imports: [page] }),
      /no election.*the elections are/,
    );
  });
});
