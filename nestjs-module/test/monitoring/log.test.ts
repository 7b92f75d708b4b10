/** What Nest's log says of elections: how they went, and each outage once. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { LeaderElectionService } from '@interrex/nestjs';
import { nowhere } from '../processes.js';
import { bootWith, closeAll, RecordingLogger, until, uniqueName } from '../support.js';

interface RedisServer {
  readonly url: string;
  kill(): Promise<void>;
  /** Brings it back, empty, on the same port. */
  run(): Promise<unknown>;
  stop(): Promise<void>;
}

const { startRedis } = createRequire(__filename)('../../../tests/node/support/redis.js') as {
  startRedis(): Promise<RedisServer>;
};

describe('the log', () => {
  afterEach(closeAll);

  it('tells of elections and defeats, and of all else to who debugs', async () => {
    const logger = new RecordingLogger();
    const name = uniqueName();
    const app = await bootWith({ name, label: 'the one' }, {}, logger);
    const { term } = await app.get(LeaderElectionService).whenLeader();
    await until('the leader is told', () => logger.quiet.some((line) => /the one/.test(line)));
    await app.close();
    const of = (level: string) =>
      logger.quiet.filter((line) => line.startsWith(`${level} ${name}`));
    assert.deepEqual(of('log'), [
      `log ${name}: this instance is now the leader (term ${term})`,
      `log ${name}: this instance is no longer the leader (term ${term}, stopped)`,
    ]);
    assert.ok(of('debug').includes(`debug ${name}: the one leads (term ${term})`));
    assert.ok(of('debug').some((line) => line.endsWith('becomes follower')));
    assert.deepEqual(logger.lines, []);
  });

  it('tells whom this instance replaced, and why', async () => {
    const logger = new RecordingLogger();
    const name = uniqueName();
    const first = await bootWith({ name, label: 'web-1' }, {}, logger);
    await first.get(LeaderElectionService).whenLeader();
    const second = (await bootWith({ name, label: 'web-2' }, {}, logger)).get(
      LeaderElectionService,
    );
    await second.whenCaughtUp(); // only a member that has seen a leader knows its label
    await first.get(LeaderElectionService).election.stop();
    const { term } = await second.whenLeader();
    const line = `log ${name}: this instance is now the leader (term ${term}): it replaced web-1, which shut down`;
    await until('it is logged', () => logger.quiet.includes(line));
    assert.equal(second.successions().at(-1)?.reason, 'stopped');
  });

  // Nest's log is one for all: other modules of this process write to it, too.
  const outages = (logger: RecordingLogger) =>
    logger.lines.filter((line) => line.includes(' election-') && !line.includes('hooks'));
  const foundByBoth = (election: { history(): string[] }) => () =>
    ['command', 'presence'].every((which) =>
      election.history().some((line) => line.includes(`${which} connection down`)),
    );

  it('tells an outage once, though two connections find it, and its end', async () => {
    const server = await startRedis();
    try {
      const logger = new RecordingLogger();
      const app = await bootWith({ name: uniqueName(), url: server.url }, {}, logger);
      const { election } = app.get(LeaderElectionService);
      const recoveries = () => logger.quiet.filter((line) => /is reachable again/.test(line));
      for (const outage of [1, 2]) {
        await election.whenLeader();
        await election.publish(outage).catch(() => {}); // any answer ends the outage before
        await server.kill();
        await until('both connections found it', foundByBoth(election));
        await until('it is told', () => outages(logger).length >= outage);
        assert.equal(recoveries().length, outage - 1);
        await server.run();
        await until('its end is told', () => recoveries().length >= outage);
        assert.equal(outages(logger).length, outage, outages(logger).join('\n'));
        assert.match(outages(logger).at(-1)!, /^error .*onnection/);
        assert.match(recoveries().at(-1)!, /^log /);
      }
    } finally {
      await closeAll();
      await server.stop();
    }
  });

  it('tells once of a store that was never there', async () => {
    const logger = new RecordingLogger();
    const app = await bootWith({ name: uniqueName(), url: await nowhere() }, {}, logger);
    const { election } = app.get(LeaderElectionService);
    await until('both connections found it', foundByBoth(election));
    await until('it is told', () => outages(logger).length >= 1);
    await app.close();
    assert.equal(outages(logger).length, 1, outages(logger).join('\n'));
    assert.match(outages(logger)[0]!, /^error .*refused/);
  });
});
