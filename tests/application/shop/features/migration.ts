// Every replica migrates the database at its boot, under a lock.
import { setTimeout as sleep } from 'node:timers/promises';
import { Injectable, Module } from '@nestjs/common';
import { LeaderElectionService } from '@interrex/nestjs';
import { DataSource } from 'typeorm';
import { record, tracked } from '../journal.js';

@Injectable()
class Migrations {
  constructor(
    private readonly election: LeaderElectionService,
    private readonly database: DataSource,
  ) {}

  async onModuleInit() {
    const migrate = () => tracked('migration', 'schema', () => this.migrate());
    await this.election.withLock('migrations', migrate, { wait: Infinity });
  }

  onApplicationBootstrap() {
    record('bootstrapped', { isLeader: this.election.token !== null });
  }

  private async migrate() {
    const [{ found }] = await this.database.query("select to_regclass('effects') as found");
    if (found) return;
    await sleep(1000); // without the lock, the other replicas would get here too
    await this.database.query('create table effects (id serial, kind text, key text)');
  }
}

@Module({ providers: [Migrations] })
export class MigrationModule {}
