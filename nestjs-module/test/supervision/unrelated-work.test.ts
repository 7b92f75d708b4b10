/** `@WhileLeader` beside a running job, and beside a leader that lacks the method. */
import assert from 'node:assert/strict';
import { Injectable, type Type } from '@nestjs/common';
import { LeaderElectionService, WhileLeader } from '@interrex/nestjs';
import { LeaderHealthIndicator } from '@interrex/nestjs/terminus';
import { bootWith, closeAll, RecordingLogger, until, uniqueName } from '../support.js';

async function instance(name: string, ...work: Type[]) {
  const logger = new RecordingLogger();
  const app = await bootWith(
    { name, heartbeat: 200, timeout: 10_000 },
    { providers: [...work, LeaderHealthIndicator] },
    logger,
  );
  const service = app.get(LeaderElectionService);
  await service.whenCaughtUp();
  return { app, service, logger };
}

describe('unrelated work', () => {
  afterEach(closeAll);

  it('restarts a failing method while a job runs, and resigns afterwards', async () => {
    let isDown = false;
    @Injectable()
    class Stream {
      @WhileLeader({ resignAfter: 1, restartDelay: 5, maxRestartDelay: 5 })
      async follow() {
        await until('the source fails', () => isDown);
        throw new Error('refused');
      }
    }
    const name = uniqueName();
    const { service } = await instance(name, Stream);
    const { draining } = await service.whenLeader();
    const { service: standby, logger } = await instance(name, Stream);
    await until('the leader knows the standby', () => service.members().length === 2);
    await service.runOnce('export', 1, async () => {
      isDown = true;
      await until('it has failed repeatedly', () => logger.lines.length > 2);
      assert.match(logger.lines[2]!, /because resigning would abort a running job/);
      assert.equal(draining.aborted, false);
    });
    await until('the standby is elected', () => standby.election.metrics().elected > 0);
  });

  it('takes over from a leader that lacks a method', async () => {
    @Injectable()
    class Producer {
      @WhileLeader()
      async produce() {}
    }
    const name = uniqueName();
    await (await instance(name)).service.whenLeader();
    await (await instance(name, Producer)).service.whenLeader();
  });

  it('names the method that the leader lacks, in the log and the health check', async () => {
    @Injectable()
    class Common {
      @WhileLeader()
      async prepare() {}
    }
    @Injectable()
    class Producer {
      @WhileLeader()
      async produce() {}
    }
    const name = uniqueName();
    await (await instance(name, Common)).service.whenLeader();
    const alike = await instance(name, Common);
    const { app, service, logger } = await instance(name, Producer);
    await until('it is logged', () => logger.lines.length > 0);
    assert.match(service.jobConflict!, /@WhileLeader on Producer\.produce.*to another election/);
    assert.deepEqual(logger.lines, [`warn ${name}: ${service.jobConflict}`]);
    const { it } = await app.get(LeaderHealthIndicator).check('it');
    assert.deepEqual(
      [it!.status, it!.jobConflict],
      ['degraded', 'The candidates have different jobs'],
    );
    assert.equal(alike.service.jobConflict, null);
  });
});
