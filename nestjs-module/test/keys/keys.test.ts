/** `@ForEachKey` and `@RunOnOwner` in real applications. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Injectable, NotFoundException } from '@nestjs/common';
import {
  ForEachKey,
  InjectPartitions,
  LeaderElectionModule,
  LeaderElectionTestingModule,
  RunOnOwner,
} from '@interrex/nestjs';
import type { Leadership, Partitions } from 'interrex';
import { boot, bootWith, closeAll, RecordingLogger, tick, uniqueName, until } from '../support.js';

const imports = [LeaderElectionModule.forPartitions({ name: 'tenants', partitions: 4 })];
let listed: unknown;

@Injectable()
class Gateway {
  readonly held = new Set<number>();

  constructor(@InjectPartitions('tenants') readonly group: Partitions) {}

  async onApplicationBootstrap() {
    await this.group.refreshKeys();
  }

  tenants() {
    return listed;
  }

  @ForEachKey('tenants', { keys: 'tenants', concurrency: 2, restartDelay: 20 })
  async hold(tenant: number, leadership: Leadership) {
    if (tenant < 0) throw new RangeError('refused');
    await tick();
    this.held.add(tenant);
    leadership.progress();
    if (!leadership.draining.aborted) await once(leadership.draining, 'abort');
    this.held.delete(tenant);
  }

  @RunOnOwner('tenants')
  async send(tenant: number, text: string) {
    if (!this.held.has(tenant)) throw new NotFoundException(`no tenant ${tenant}`);
    return { text, by: this.group.id };
  }
}

async function instance(namespace: string) {
  const logger = new RecordingLogger();
  const root = { name: 'root', namespace, heartbeat: 50, timeout: 3000 };
  const app = await bootWith(root, { imports, providers: [Gateway] }, logger);
  return { app, logger, gateway: app.get(Gateway) };
}

describe('one owner per key', () => {
  beforeEach(() => (listed = [1, 2, 3, 4, 5, 6, 7, 8]));
  afterEach(closeAll);

  it('reaches each key from any instance, from the boot until after the shutdown', async () => {
    const namespace = uniqueName();
    const a = await instance(namespace);
    assert.deepEqual(await a.gateway.send(8, 'early'), { text: 'early', by: a.gateway.group.id });
    const b = await instance(namespace);
    const both = [a.gateway, b.gateway];
    const hasItsKeys = ({ held, group }: Gateway) =>
      group.owned().length === 2 &&
      (listed as number[]).every((it) => held.has(it) === group.owns(group.partitionOf(it)));
    await until('both hold their keys', () => both.every(hasItsKeys));
    for (const { held, group } of both)
      for (const tenant of held) assert.equal((await a.gateway.send(tenant, '')).by, group.id);
    assert.equal((await b.gateway.send('1' as never, 'as listed')).text, 'as listed');
    await assert.rejects(b.gateway.send(9, ''), NotFoundException);
    await assert.rejects(b.gateway.send(undefined as never, ''), /the key is undefined/);
    await a.app.close();
    listed = [1, 9];
    await a.gateway.group.refreshKeys();
    await until('the other has listed them', () => `${[...b.gateway.held].sort()}` === '1,9');
    assert.equal((await a.gateway.send(9, 'late')).by, b.gateway.group.id);
    assert.deepEqual([a.logger.lines, b.logger.lines], [[], []]);
  });

  it('logs a failing key and a bad listing, and keeps the other keys', async () => {
    listed = [-1, 1];
    const { gateway, logger } = await instance(uniqueName());
    await until('it fails twice', () => logger.lines.length > 1 && gateway.held.has(1));
    assert.match(
      logger.lines[1]!,
      /^error @ForEachKey on Gateway.hold \(key -1\) failed \(attempt 2\), restarting in 40 ms: RangeError/,
    );
    listed = [{ id: 1 }];
    await gateway.group.refreshKeys();
    const isListing = (line: string) =>
      /Gateway.hold: the listing of keys has .* at index 0/.test(line);
    await until('it is logged', () => logger.lines.some(isListing));
    assert.deepEqual([...gateway.held], [1]);
  });

  it('says that a group needs forRoot', () =>
    assert.rejects(boot({ imports }), /needs LeaderElectionModule.forRoot/));

  it('works with the testing module', async () => {
    const testing = LeaderElectionTestingModule.forRoot({ leads: true });
    const app = await boot({ imports: [testing, ...imports], providers: [Gateway] });
    assert.equal((await app.get(Gateway).send(3, 'hello')).text, 'hello');
  });

  const mistakes: [string, object, RegExp][] = [
    ['tenants', { keys: 'other' }, /keys is "other", but the class has no such method/],
    ['tenants', { keys: 'list', concurrency: 0 }, /Wrong.hold: concurrency is 0/],
    ['tenants', { keys: 'list', every: 1 }, /unknown option every/],
    ['tenants', { keys: () => [] }, /the name of the method that lists them/],
    ['devices', { keys: 'list' }, /names the group 'devices', which no forPartitions sets up/],
  ];
  for (const [group, options, message] of mistakes) {
    it(`refuses ${String(message)}`, async () => {
      async function start() {
        @Injectable()
        class Wrong {
          list = () => [];
          @ForEachKey(group, options as { keys: string })
          async hold() {}
        }
        await bootWith({ name: uniqueName() }, { imports, providers: [Wrong] });
      }
      await assert.rejects(start, { code: 'CONFIG', message });
      await closeAll().catch(() => {});
    });
  }
});
