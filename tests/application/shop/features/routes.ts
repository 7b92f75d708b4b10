// Remote routes that rely on what JSON does not carry: classes and streams.
import { Controller, Get, Module, Param, StreamableFile } from '@nestjs/common';
import { RunOnLeader, RunOnOwner } from '@interrex/nestjs';
import { Exclude } from 'class-transformer';
import { current } from 'interrex';
import { Traceable } from 'nestjs-otel';
import { replica } from '../journal.js';
import { until } from '../waiting.js';

class Account {
  servedBy = replica;
  @Exclude() password = 'made-up';
}

@Controller('routes')
@Traceable()
class Routes {
  @RunOnLeader({ classes: { Account } })
  @Get('above')
  async above() {
    return new Account();
  }

  @Get('below')
  @RunOnLeader({ classes: { Account } })
  async below() {
    return new Account();
  }

  @Get('nested/:tenant')
  @RunOnOwner('tenants', { classes: { Account } })
  async nested(@Param('tenant') tenant: string) {
    return { tenant, accounts: [new Account()] };
  }

  @Get('unlisted')
  @RunOnLeader()
  async unlisted() {
    return new Account();
  }

  @Get('file')
  @RunOnLeader()
  async file() {
    return new StreamableFile(Buffer.from('a,b'));
  }

  @Get('slow')
  @RunOnLeader({ timeout: 200 })
  async slow() {
    const { signal } = current()!;
    await until(() => signal.aborted);
  }
}

@Module({ controllers: [Routes] })
export class RoutesModule {}
