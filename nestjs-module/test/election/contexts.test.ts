/** Applications without a web server, or with more than one server; and such as are started anew while another ends. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { NestFactory } from '@nestjs/core';
import { Transport } from '@nestjs/microservices';
import { LeaderElectionModule, LeaderElectionService } from '@interrex/nestjs';
import { Election } from 'interrex';
import { application } from '../processes.js';
import { bootWith, closeAll, until, uniqueName } from '../support.js';

describe('an application', () => {
  afterEach(closeAll);

  it('elects as a microservice and as a hybrid, and ends cleanly', async () => {
    await Promise.all(
      ['microservice', 'hybrid'].map(async (kind) => {
        const { child, exit, output } = application(kind);
        await until(
          () => `${kind} leads (${output()})`,
          () => /elected/.test(output()) && /booted/.test(output()),
        );
        child.kill('SIGTERM');
        assert.deepEqual(await exit, [null, 'SIGTERM'], kind);
        assert.equal(output().replace('booted\n', ''), 'elected\ndefeated stopped\nclosed\n', kind);
      }),
    );
  });

  it('whose microservice can not listen takes part until it is closed, which may be done twice', async () => {
    const occupied = createServer().listen(0, '127.0.0.1');
    await once(occupied, 'listening');
    const { port } = occupied.address() as AddressInfo;
    const forRoot = LeaderElectionModule.forRoot({ name: uniqueName(), url: 'memory:' });
    const app = await NestFactory.createMicroservice(forRoot, {
      transport: Transport.TCP,
      options: { host: '127.0.0.1', port },
      logger: false,
    });
    const service = app.get(LeaderElectionService);
    await assert.rejects(Promise.resolve(app.listen()), /EADDRINUSE/);
    await service.whenLeader();
    await Promise.all([app.close(), app.close()]);
    assert.equal(service.role, 'stopped');
    await app.close();
    occupied.close();

    const other = await bootWith({ name: uniqueName() });
    await other.get(LeaderElectionService).whenLeader();
    await Promise.all([other.close(), other.close()]);
    assert.equal(other.get(LeaderElectionService).role, 'stopped');
  });

  // What `nest start --watch` sends, to one without shutdown hooks; and what a supervisor sends in the end.
  it('that is reloaded leaves no member behind, however the old process ended', async () => {
    await Promise.all((['SIGTERM', 'SIGKILL'] as const).map(reload));
  });

  async function reload(signal: NodeJS.Signals) {
    const directory = mkdtempSync(path.join(os.tmpdir(), 'reload-'));
    const url = `local://${directory}`;
    const observer = new Election({ name: 'application', url, candidate: false });
    try {
      await observer.start();
      const old = application('plain', url);
      await until('the old one leads', () => /elected/.test(old.output()));
      old.child.kill(signal);
      await old.exit;
      const reloaded = application('plain', url);
      await until('the new one leads', () => /elected/.test(reloaded.output()));
      const members = () => observer.members().filter(({ candidate }) => candidate);
      await until(
        () => `it is alone: ${JSON.stringify(members())}`,
        () => members().length === 1 && members()[0]!.id === observer.leader?.id,
      );
      reloaded.child.kill('SIGTERM');
      await reloaded.exit;
    } finally {
      await observer.stop();
      rmSync(directory, { recursive: true });
    }
  }
});
