/** `LeaderElectionTestingModule`: elections that are decided, without a server, for unit tests. */
import assert from 'node:assert/strict';
import { Inject, Injectable, Module } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import {
  getElectionToken,
  InjectElection,
  LeaderElectionModule,
  LeaderElectionService,
  LeaderElectionTestingModule,
  LeaderOnly,
  OnDefeated,
  OnElected,
  OnLeaderMessage,
} from '@interrex/nestjs';
import { type Election, InterrexError } from 'interrex';
import type { TestElection } from 'interrex/testing';
import { application } from '../processes.js';
import { RecordingLogger, until } from '../support.js';

const calls: string[] = [];

@Injectable()
class Billing {
  constructor(
    @Inject(LeaderElectionService) readonly service: LeaderElectionService,
    @InjectElection('reports') readonly reports: Election,
  ) {}

  @LeaderOnly({ else: 'skipped' })
  async invoices(): Promise<string> {
    return 'sent';
  }
  @LeaderOnly({ election: 'reports', else: 'throw' })
  async report(): Promise<string> {
    return 'written';
  }
  @OnElected()
  elected() {
    calls.push('elected');
  }
  @OnDefeated()
  defeated({ reason }: { reason: string }) {
    calls.push(`defeated ${reason}`);
  }
  @OnLeaderMessage()
  message() {}
}

@Module({
  imports: [
    LeaderElectionModule.forFeature({
      name: 'reports',
      url: 'redis://production.example',
      candidate: false,
      label: 'the reporter',
    }),
  ],
  providers: [Billing],
  exports: [Billing],
})
class BillingModule {}

async function compile(leads: boolean, logger = new RecordingLogger()) {
  return Test.createTestingModule({
    imports: [LeaderElectionTestingModule.forRoot({ leads }), BillingModule],
  })
    .setLogger(logger)
    .compile();
}

describe('LeaderElectionTestingModule', () => {
  afterEach(() => {
    calls.length = 0;
  });

  it('leads every election once it is compiled', async () => {
    const testing = await compile(true);
    const billing = testing.get(Billing);
    assert.equal(await billing.invoices(), 'sent');
    assert.equal(await billing.report(), 'written');
    assert.equal(billing.service.isLeader(), true);
    assert.equal(billing.reports.isLeader(), true);
    assert.equal((await billing.service.whenLeader()).check(), true);
    assert.equal(await billing.service.lead(() => 42, { keep: true }), 42);
    await testing.close();
    assert.equal(billing.service.role, 'stopped');
  });

  it('leads none, and somebody else does', async () => {
    const testing = await compile(false);
    const billing = testing.get(Billing);
    assert.equal(await billing.invoices(), 'skipped');
    await assert.rejects(
      billing.report(),
      (error: unknown) => error instanceof InterrexError && error.code === 'NOT_LEADER',
    );
    assert.equal(billing.service.isLeader(), false);
    await until('the other is known', () => billing.service.leader !== null);
    assert.equal(billing.service.leader?.label, 'another');
    await testing.close();
    assert.equal(billing.service.role, 'stopped');
  });

  it('calls handlers as an application does, when it is initialized and closed', async () => {
    const logger = new RecordingLogger();
    const testing = await compile(true, logger);
    await testing.init();
    await until('it is told', () => calls.length > 0);
    await testing.close();
    assert.deepEqual(calls, ['elected', 'defeated stopped']);
    assert.deepEqual(logger.lines, []);

    const following = await compile(false, logger);
    await following.init();
    await following.close();
    assert.equal(calls.length, 2);
  });

  it('has a test elect and depose it', async () => {
    const testing = await compile(false);
    await testing.init();
    const billing = testing.get(Billing);
    const election = testing.get<TestElection>(getElectionToken());
    await election.elect();
    assert.equal(await billing.invoices(), 'sent');
    await election.depose('cut-off');
    assert.equal(await billing.invoices(), 'skipped');
    assert.deepEqual(calls, ['elected', 'defeated cut-off']);
    await (billing.reports as TestElection).elect();
    assert.equal(await billing.report(), 'written');
    await testing.close();
  });

  it('keeps tests apart, and no process alive', async () => {
    const first = await compile(true);
    const second = await compile(true);
    assert.equal(await first.get(Billing).invoices(), 'sent');
    assert.equal(await second.get(Billing).invoices(), 'sent');
    await Promise.all([first.close(), second.close()]);

    const { exit, output } = application('unit-test');
    assert.deepEqual(await exit, [0, null]);
    assert.equal(output(), 'true\n');
  });
});
