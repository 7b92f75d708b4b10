/** Boot and shutdown: a store that is down, the order of the hooks, signals, and their absence. */
import assert from 'node:assert/strict';
import { Inject, Injectable, Module } from '@nestjs/common';
import { LeaderElectionService, LeaderOnly, OnDefeated } from '@interrex/nestjs';
import { InterrexError } from 'interrex';
import { application, nowhere } from '../processes.js';
import { bootWith, closeAll, RecordingLogger, until, uniqueName } from '../support.js';

describe('boot', () => {
  afterEach(closeAll);

  it('is not held up by a store that is down, which is logged; the shutdown is not either', async () => {
    const logger = new RecordingLogger();
    const app = await bootWith({ name: uniqueName(), url: await nowhere() }, {}, logger);
    const service = app.get(LeaderElectionService);
    assert.equal(service.isLeader(), false);
    assert.equal(service.leader, null);
    await until('the trouble is logged', () =>
      logger.lines.some((line) => line.startsWith('error')),
    );
    await app.close();
    assert.equal(service.role, 'stopped');
  });

  it('waits where it was asked to, and fails by startTimeout', async () => {
    const app = await bootWith({ name: uniqueName(), waitForStart: true });
    assert.notEqual(app.get(LeaderElectionService).role, 'stopped');
    await assert.rejects(
      bootWith({ name: uniqueName(), url: await nowhere(), waitForStart: true, startTimeout: 200 }),
      (error: unknown) => error instanceof InterrexError,
    );
  });

  it('that does not wait logs what became of startTimeout', async () => {
    const logger = new RecordingLogger();
    await bootWith({ name: uniqueName(), url: await nowhere(), startTimeout: 200 }, {}, logger);
    await until('it is logged', () => logger.lines.some((line) => /InterrexError/.test(line)));
  });
});

describe('shutdown', () => {
  afterEach(closeAll);

  it('says no at once, drains, and only then lets other providers close', async () => {
    const order: string[] = [];
    let finish: (() => void) | undefined;
    @Injectable()
    class Work {
      constructor(@Inject(LeaderElectionService) readonly service: LeaderElectionService) {}

      @LeaderOnly()
      async slow() {
        await new Promise<void>((resolve) => (finish = resolve));
        order.push('work ends');
      }
      @OnDefeated()
      defeated({ reason }: { reason: string }) {
        order.push(`defeated ${reason}`);
      }
      onModuleDestroy() {
        order.push(`the pool closes; ${this.service.role}`);
      }
      onApplicationShutdown() {
        order.push(`the database closes; ${this.service.role}`);
      }
    }
    const app = await bootWith({ name: uniqueName() }, { providers: [Work] });
    const work = app.get(Work);
    await work.service.whenLeader();
    const running = work.slow();
    await until('it works', () => finish !== undefined);
    const closing = app.close();
    await until('it drains', () => work.service.role !== 'leader');
    order.push(`leads ${work.service.isLeader()} ${work.service.role}`);
    finish!();
    await Promise.all([closing, running]);
    assert.deepEqual(order, [
      'leads false draining',
      'work ends',
      'defeated stopped',
      'the pool closes; stopped',
      'the database closes; stopped',
    ]);
  });

  it('cuts off work that outlives drainLimit', async () => {
    let begun = false;
    @Injectable()
    class Work {
      @LeaderOnly()
      async endless() {
        begun = true;
        await new Promise(() => {});
      }
    }
    const app = await bootWith({ name: uniqueName(), drainLimit: 100 }, { providers: [Work] });
    const service = app.get(LeaderElectionService);
    const leadership = await service.whenLeader();
    void app.get(Work).endless();
    await until('it works', () => begun);
    await app.close();
    assert.equal(leadership.signal.aborted, true);
    assert.equal(service.role, 'stopped');
  });

  it('hands over: the successor leads as soon as the predecessor has stopped', async () => {
    const name = uniqueName();
    const first = await bootWith({ name });
    await first.get(LeaderElectionService).whenLeader();
    const second = (await bootWith({ name, waitForStart: true })).get(LeaderElectionService);
    const leads = second.whenLeader();
    assert.equal(second.isLeader(), false);
    await first.close();
    await leads;
    assert.equal(second.isLeader(), true);
  });

  it('says no before any other hook is called', async () => {
    const answers: boolean[] = [];
    @Injectable()
    class Watching {
      constructor(@Inject(LeaderElectionService) readonly service: LeaderElectionService) {}

      onModuleDestroy() {
        answers.push(this.service.isLeader());
      }
    }
    @Module({ providers: [Watching] })
    class Elsewhere {}
    @Module({ providers: [Watching] })
    class Global {}
    const imports = [Elsewhere, { module: Global, global: true }];
    const app = await bootWith({ name: uniqueName() }, { imports, providers: [Watching] });
    await app.get(LeaderElectionService).whenLeader();
    await app.close();
    assert.deepEqual(answers, [false, false, false]);
  });

  it('by SIGTERM runs the hooks where they are on', async () => {
    const { child, exit, output } = application('hooks');
    // It may be elected before its hooks are on.
    await until('it leads', () => /elected/.test(output()) && /booted/.test(output()));
    child.kill('SIGTERM');
    assert.deepEqual(await exit, [null, 'SIGTERM']);
    assert.match(output().replace('booted\n', ''), /elected\ndefeated stopped\nclosed\n/);
  });

  it('by SIGTERM drains the leader work, and runs no hook, where they are off', async () => {
    const { child, exit, output } = application('working');
    await until('it works', () => /working/.test(output()) && /booted/.test(output()));
    child.kill('SIGTERM');
    assert.deepEqual(await exit, [null, 'SIGTERM']);
    const lines = output().trim().split('\n');
    assert.deepEqual(lines.slice(3), ['finished', 'defeated stopped']);
  });
});
