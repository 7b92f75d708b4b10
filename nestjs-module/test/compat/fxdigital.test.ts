/** `@fxdigital/nestjs-leader-election`: its names over this library, and each fault of it turned round, on a real Redis. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { createRequire } from 'node:module';
import { Global, Module } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { LeaderElectionTestingModule } from '@interrex/nestjs';
import {
  LeaderElectionHelper,
  LeaderElectionModule,
  type LeaderElectionOptions,
  LeaderElectionService,
} from '@interrex/nestjs/compat/fxdigital';
import { talk } from '../processes.js';
import { boot, closeAll, RecordingLogger, uniqueName, until } from '../support.js';

interface RedisServer {
  readonly port: number;
  run(): Promise<RedisServer>;
  kill(): Promise<void>;
  stop(): Promise<void>;
}
interface Proxy {
  readonly port: number;
  silence(): void;
}

const load = createRequire(__filename);
const { startRedis } = load('../../../tests/node/support/redis.js') as {
  startRedis(options?: { password?: string }): Promise<RedisServer>;
};
const { startProxy } = load('../../../tests/node/support/proxy.js') as {
  startProxy(test: { after(cleanup: () => unknown): void }, port: number): Promise<Proxy>;
};

const cleanups: (() => unknown)[] = [];
const later = (cleanup: () => unknown) => cleanups.push(cleanup);

/** An application of these options: what it injects. */
async function instance(options: LeaderElectionOptions, logger?: RecordingLogger) {
  const application = await boot({ imports: [LeaderElectionModule.forRoot(options)] }, logger);
  return application.get(LeaderElectionService);
}

function elsewhere(options: LeaderElectionOptions) {
  const child = talk('instance.js', JSON.stringify(options));
  later(child.end);
  return child;
}

/** Resolves when one of them leads, and says which. */
async function leaderOf(...instances: LeaderElectionHelper[]): Promise<LeaderElectionHelper> {
  const leads = ({ election }: LeaderElectionHelper) => election.isLeader();
  await until('one leads', () => instances.some(leads));
  return instances.find(leads)!;
}

describe('@fxdigital/nestjs-leader-election', () => {
  let server: RedisServer;
  const place = () => ({ host: '127.0.0.1', port: server.port, db: 0, prefix: uniqueName() });
  before(async () => {
    server = await startRedis();
  });
  after(() => server.stop());
  afterEach(async () => {
    await closeAll();
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });

  // An election called before anybody listens would leave a single instance without a leader for ever.
  it('has a single instance lead, and tells its status', async () => {
    const options = place();
    const one = await instance(options);
    assert.equal(await one.isLeader(), false);
    await leaderOf(one);
    assert.equal(await one.isLeader(), true);
    assert.equal(await one.isInElection(), false);
    assert.equal(await one.hasLeader(), true);
    const { id, network, ...rest } = await one.status();
    assert.match(id, /^[0-9a-f]{32}$/);
    assert.deepEqual(rest, { election: { active: false }, leader: { id, exists: true } });
    assert.deepEqual(Object.keys(network.nodes), [id]);
    assert.ok(network.nodes[id]! <= new Date());
    assert.equal(network.size, 1);
    await closeAll();
    assert.equal(await one.isLeader(), false);
    assert.equal(await one.isInElection(), false);
  });

  // Whoever joins must not take what another holds; and when that one is killed, there must be a next.
  it('keeps its leader when others join, and has a new one when that is killed', async () => {
    const options = place();
    const first = elsewhere(options);
    await first.line('leads');
    const others: LeaderElectionService[] = [];
    for (let i = 0; i < 3; i++) {
      const other = await instance(options);
      await until('it follows', () => other.election.leader !== null);
      others.push(other);
    }
    const { leader } = await others[0]!.status();
    assert.equal(leader.exists, true);
    first.process.stdin.write('do you lead?\n');
    await first.line('answer true');
    for (const other of others) {
      assert.equal((await other.status()).leader.id, leader.id);
      const { elected, messagesSent } = other.election.metrics();
      assert.deepEqual({ elected, messagesSent }, { elected: 0, messagesSent: 0 });
    }
    first.process.kill('SIGKILL');
    const next = await leaderOf(...others);
    await until('all know it', () =>
      others.every(({ election }) => election.leader?.id === next.election.id),
    );
    assert.equal(others.filter(({ election }) => election.isLeader()).length, 1);
  });

  // A leadership that only messages can end would come back with the process.
  it('deposes a leader that is stopped, and it stays down when it goes on', async () => {
    const options = place();
    const first = elsewhere(options);
    await first.line('leads');
    const second = await instance(options);
    await until('it follows', () => second.election.leader !== null);
    first.process.kill('SIGSTOP');
    await leaderOf(second);
    first.process.stdin.write('do you lead?\n');
    first.process.kill('SIGCONT');
    await first.line('answer');
    assert.deepEqual(first.lines, ['leads', 'answer false']);
    assert.equal(await second.isLeader(), true);
  });

  it('has a leader that is cut off stop before the next one begins', async () => {
    const options = place();
    const proxy = await startProxy({ after: later }, server.port);
    const first = await instance({ ...options, port: proxy.port });
    await leaderOf(first);
    const second = await instance(options);
    await until('it follows', () => second.election.leader !== null);
    proxy.silence();
    let both = 0;
    await until('the second leads', () => {
      if (second.election.isLeader() && first.election.isLeader()) both += 1;
      return second.election.isLeader();
    });
    assert.equal(await first.isLeader(), false);
    assert.equal(both, 0);
  });

  it('boots without Redis, and leads when it is there', async () => {
    const later = await startRedis({ password: 'a:b@c' });
    try {
      await later.kill();
      const logger = new RecordingLogger();
      const options = { ...place(), port: later.port, password: 'a:b@c' };
      const one = await instance(options, logger);
      await until('it is said', () => logger.lines.some((line) => line.startsWith('error')));
      assert.deepEqual([await one.isLeader(), await one.hasLeader()], [false, false]);
      await later.run();
      await leaderOf(one);
      await closeAll();
      assert.doesNotMatch(logger.lines.join(), /a:b@c/);
    } finally {
      await later.stop();
    }
  });

  it('stands by while the old package, or a fork of it, is in use', async () => {
    async function subscribe({ prefix }: LeaderElectionOptions, channel: string) {
      const listener = connect(server.port, '127.0.0.1');
      later(() => listener.destroy());
      listener.write(`SUBSCRIBE "nestjs-leader-election-${prefix}:${channel}"\r\n`);
      await new Promise((resolve) => listener.once('data', resolve));
      return listener;
    }
    const options = place();
    await subscribe(options, 'of nobody');
    const old = await subscribe(options, '-heartbeat');
    const logger = new RecordingLogger();
    const one = await instance(options, logger);
    await until('it warns', () => logger.lines.length > 0);
    assert.match(logger.lines.join(), /warn .*:-heartbeat has subscribers, .*does not lead until/);
    assert.equal(one.election.term, 0);
    old.destroy();
    await leaderOf(one);
    await subscribe(options, 'heartbeat');
    await until('it steps down', () => !one.election.isLeader());
  });

  it('takes options from a factory, and refuses those that name no place', async () => {
    const options = place();
    @Global()
    @Module({ providers: [{ provide: 'config', useValue: options }], exports: ['config'] })
    class Config {}
    const forRoot = LeaderElectionModule.forRootAsync({
      imports: [Config],
      inject: ['config'],
      useFactory: (config: LeaderElectionOptions) => Promise.resolve(config),
    });
    const application = await boot({ imports: [forRoot] });
    await leaderOf(application.get(LeaderElectionHelper));
    for (const [wrong, message] of [
      [{ ...options, prefix: undefined }, /prefix is undefined/],
      [{ ...options, host: undefined }, /host is undefined/],
      [{ ...options, hots: 'redis' }, /hots/],
    ] as const) {
      const given = wrong as unknown as LeaderElectionOptions;
      await assert.rejects(instance(given), { code: 'CONFIG', message });
    }
  });

  it('looks for no old instance in an application whose election is a test double', async () => {
    const builder = Test.createTestingModule({ imports: [LeaderElectionModule.forRoot(place())] });
    const application = await LeaderElectionTestingModule.override(builder, {
      leads: true,
    }).compile();
    later(() => application.close());
    await application.init();
    assert.equal(await application.get(LeaderElectionHelper).isLeader(), true);
  });

  it('has its helper in a unit test without a server', async () => {
    const application = await boot({
      imports: [LeaderElectionTestingModule.forRoot({ leads: true })],
      providers: [LeaderElectionHelper],
    });
    assert.equal(await application.get(LeaderElectionHelper).isLeader(), true);
  });
});
