/** No route shows an error message, a lock key, a label or metadata, unless the application asks for it. */
import assert from 'node:assert/strict';
import { Controller, Get, Inject, Injectable, UseGuards } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import {
  LeaderElectionModule,
  LeaderElectionService,
  LeaderGuard,
  LeaderInterval,
  LeaderPoll,
  LeaderStatusModule,
} from '@interrex/nestjs';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import { tick, uniqueName } from '../support.js';

const SECRETS = ['secret-error', 'secret-key', 'secret-label', 'secret-meta'];
const failure = new Error('secret-error at postgres://app:hunter2@db/app');

@Injectable()
class Broken {
  @LeaderPoll(10)
  async poll() {
    throw failure;
  }

  @LeaderInterval(1000, { name: 'report', retry: false })
  async report() {
    throw failure;
  }
}

@Controller()
class Routes {
  constructor(@Inject(LeaderHealthIndicator) private readonly leader: LeaderHealthIndicator) {}

  @Get('health')
  health() {
    return this.leader.check('election');
  }

  @Get('guarded')
  @UseGuards(LeaderGuard('watched'))
  guarded() {}
}

/** The body, or a stream up to its first event. */
async function answerAt(url: string): Promise<string> {
  const { body } = await fetch(url, { headers: { accept: 'text/event-stream' } });
  let text = '';
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    if (/^data: .*\n/m.test((text += chunk))) break;
  }
  return text;
}

describe('private text', () => {
  it('is only on a page that has guards or asks for details', async () => {
    const place = { namespace: uniqueName(), url: 'memory:', label: 'secret-label' };
    const guards = [{ canActivate: () => true }];
    const imports = [
      LeaderElectionModule.forRoot({ ...place, name: 'root', meta: { 'secret-meta': 1 } }),
      LeaderElectionModule.forFeature({ name: 'watched', candidate: false }),
      LeaderStatusModule.forRoot({ path: 'open' }),
      LeaderStatusModule.forRoot({ path: 'declined', guards, details: false }),
      LeaderStatusModule.forRoot({ path: 'behind-guards', guards }),
      LeaderStatusModule.forRoot({ path: 'asked', details: true }),
    ];
    const providers = [Broken, LeaderHealthIndicator];
    const app = await NestFactory.create(
      { module: class {}, imports, providers, controllers: [Routes] },
      { logger: false, forceCloseConnections: true },
    );
    const other = await NestFactory.createApplicationContext(
      LeaderElectionModule.forRoot({ ...place, name: 'watched' }),
      { logger: false },
    );
    await app.listen(0, '127.0.0.1');
    try {
      const url = await app.getUrl();
      const lock = await app.get(LeaderElectionService).election.lock('secret-key');
      const health = () => answerAt(`${url}/health`);
      while (!/"failures".*"job-failed"/.test(await health())) await tick();
      const { id } = other.get(LeaderElectionService).election;
      while (!(await answerAt(`${url}/guarded`)).includes(id!)) await tick();

      for (const path of ['open', 'declined', 'health', 'guarded']) {
        assert.doesNotMatch(await answerAt(`${url}/${path}`), /secret|hunter2/, path);
      }
      for (const path of ['behind-guards', 'asked']) {
        const text = await answerAt(`${url}/${path}`);
        assert.deepEqual(
          SECRETS.filter((secret) => text.includes(secret)),
          SECRETS,
        );
        assert.doesNotMatch(text, /hunter2/);
      }
      await lock!.release();
    } finally {
      await Promise.all([app.close(), other.close()]);
    }
  });
});
