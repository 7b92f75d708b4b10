/** `LeaderElectionService` against the Node.js API, and in the moment after the boot, when its election has yet to start. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { getElectionToken, LeaderElectionModule, LeaderElectionService } from '@interrex/nestjs';
import { Queue } from 'bullmq';
import { Election } from 'interrex';
import { boot, bootWith, closeAll, uniqueName, until } from '../support.js';

const { freePort, startRedis } = createRequire(__filename)(
  '../../../tests/node/support/redis.js',
) as {
  freePort(): Promise<number>;
  startRedis(): Promise<{ url: string; stop(): Promise<void> }>;
};

/** What is left to `service.election`. */
const LEFT_OUT = [
  ...['start', 'stop', 'ref', 'unref'], // the module owns the life cycle
  ...['receive', 'setVoters', 'addVoter', 'removeVoter'], // for the transport of host:
  'toJSON',
];

const membersOf = ({ prototype }: { prototype: object }) =>
  Object.entries(Object.getOwnPropertyDescriptors(prototype)).filter(
    ([name]) => name !== 'constructor' && !LEFT_OUT.includes(name),
  );

describe('LeaderElectionService', () => {
  let server: Awaited<ReturnType<typeof startRedis>>;
  before(async () => (server = await startRedis()));
  after(() => server.stop());
  afterEach(closeAll);

  const booted = async (name = uniqueName(), url = server.url) =>
    (await bootWith({ name, url, timeout: 20_000 })).get<LeaderElectionService>(
      LeaderElectionService,
    );

  it('passes every method and property of an Election on, with all arguments', () => {
    const namesOf = (type: { prototype: object }) => membersOf(type).map(([name]) => name);
    assert.deepEqual(namesOf(LeaderElectionService).sort(), namesOf(Election).sort());
    for (const [name, { get }] of membersOf(Election)) {
      const election = { [name]: get ? name : (...args: unknown[]) => [name, ...args] };
      const service = new LeaderElectionService(election as unknown as Election);
      const member = Reflect.get(service, name) as (...args: unknown[]) => unknown;
      if (get) {
        assert.equal(member, name);
        continue;
      }
      const required = (Reflect.get(Election.prototype, name) as () => void).length;
      const args = [1, 2, 3, 4].slice(0, Math.max(required, member.length));
      assert.deepEqual(member.apply(service, name === 'isLeader' ? [1] : args), [
        name,
        ...(name === 'isLeader' ? [1] : args),
      ]);
    }
  });

  it('runs tryLead on the leader only', async () => {
    const name = uniqueName();
    const leader = await booted(name);
    const { term } = await leader.whenLeader();
    const standby = await booted(name);
    await standby.whenCaughtUp();
    assert.deepEqual(await leader.tryLead((leadership) => leadership.term), { value: term });
    assert.equal(await standby.tryLead(() => assert.fail('it ran on a standby')), null);
  });

  describe('right after the boot', () => {
    type Call = (service: LeaderElectionService) => unknown;
    const NOT_LEADER = 'NOT_LEADER';
    const CALLS: Record<string, [Call, unknown]> = {
      isLeader: [(it) => it.isLeader(), false],
      fence: [
        (it) => {
          const queue = new Queue('emails', { connection: { url: server.url } });
          return it
            .fence(queue)
            .add('remind', {})
            .finally(() => queue.waitUntilReady().then(() => queue.close()));
        },
        NOT_LEADER,
      ],
      isCaughtUp: [(it) => it.isCaughtUp(), false],
      whenCaughtUp: [(it) => it.whenCaughtUp().then(() => it.isCaughtUp()), true],
      whenLeader: [async (it) => (await it.whenLeader()).check(), true],
      lead: [(it) => it.lead(() => 'ran'), 'ran'],
      tryLead: [(it) => it.tryLead(() => 'ran'), null],
      runOnce: [(it) => it.runOnce('job', 1, () => 'ran'), { value: 'ran' }],
      every: [
        (it) =>
          new Promise((ran) => it.every('job', 20, (run) => ran(run.attempt), { retry: false })),
        1,
      ],
      poll: [(it) => new Promise((ran) => it.poll('poll', 20, () => ran('ran'))), 'ran'],
      withLock: [(it) => it.withLock('key', () => 'ran'), { value: 'ran' }],
      lock: [async (it) => (await it.lock('key'))!.release(), undefined],
      lockHolder: [(it) => it.lockHolder('key'), null],
      jobs: [(it) => it.jobs(), []],
      problems: [(it) => it.problems(), []],
      resetJob: [(it) => it.resetJob('job'), undefined],
      runNow: [(it) => it.runNow('job').catch(({ code }) => code), 'NO_HANDLER'],
      pauseJob: [(it) => it.pauseJob('job').catch(({ code }) => code), 'STATE'],
      abortJob: [(it) => it.abortJob('job').catch(({ code }) => code), 'STATE'],
      resumeJob: [(it) => it.resumeJob('job').catch(({ code }) => code), 'STATE'],
      ask: [(it) => it.ask('none').catch(({ code }) => code), 'NO_HANDLER'],
      handle: [(it) => (it.handle('double', (n: number) => 2 * n), it.ask('double', 2)), 4],
      successions: [(it) => it.successions(), []],
      resign: [(it) => it.resign(), NOT_LEADER],
      transfer: [(it) => it.transfer('0'.repeat(32)), NOT_LEADER],
      publish: [(it) => it.publish(1), NOT_LEADER],
      send: [(it) => it.send('all', 1), undefined],
      members: [(it) => it.members(), []],
      metrics: [(it) => it.metrics().elected, 0],
      history: [(it) => Array.isArray(it.history()), true],
      setPriority: [(it) => it.setPriority(3), undefined],
      setEligible: [
        async (it) => {
          await it.setEligible(false);
          await until('it is a member', () => it.members().length === 1);
          return it.members()[0]!.candidate;
        },
        false,
      ],
      setMeta: [
        async (it) => {
          await it.setMeta('mine');
          await it.whenLeader();
          return it.leader?.meta;
        },
        'mine',
      ],
    };

    for (const [name, { get }] of membersOf(Election)) {
      if (get) continue;
      it(name, async () => {
        const [call, expected] = CALLS[name] ?? assert.fail(`add ${name} to CALLS`);
        const service = await booted();
        assert.equal(service.role, 'stopped');
        const result = (async () => call(service))();
        assert.deepEqual(await result.catch(({ code }: { code: string }) => code), expected);
      });
    }

    it('reads the published value, and reaches the leader in order', async () => {
      const name = uniqueName();
      const leader = await booted(name);
      await leader.whenLeader();
      await leader.publish('checkpoint');
      const received: unknown[] = [];
      leader.election.on('message', ({ data }) => received.push(data));

      const standby = await booted(name);
      const message = { n: 1 };
      void standby.send('leader', message);
      message.n = 2;
      void standby.send('leader', message);
      await standby.whenCaughtUp();
      assert.equal(standby.value, 'checkpoint');
      await until('both messages', () => received.length === 2);
      assert.deepEqual(received, [{ n: 1 }, { n: 2 }]);
    });

    it('does not hold a message while the store is down, and ends a wait by its signal or the shutdown', async () => {
      const service = await booted(uniqueName(), `redis://127.0.0.1:${await freePort()}`);
      void service.send('all', 1); // no unhandled rejection
      const sent = service.send('all', 1);
      const waiting = assert.rejects(service.whenCaughtUp(), { code: 'STOPPED' });
      await assert.rejects(service.whenCaughtUp({ signal: AbortSignal.abort('no') }), /^no$/);
      await assert.rejects(sent, { code: 'UNREACHABLE' });
      await closeAll();
      await waiting;
    });

    it('also catches up a further election', async () => {
      const name = uniqueName();
      const app = await boot({
        imports: [
          LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' }),
          LeaderElectionModule.forFeature({ name }),
        ],
      });
      const election = app.get<Election>(getElectionToken(name));
      await election.whenCaughtUp();
      assert.equal(election.isCaughtUp(), true);
    });
  });
});
