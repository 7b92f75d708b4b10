// Remote routes that rely on what JSON does not carry: classes, streams and the request's context.
import {
  type ArgumentsHost,
  Catch,
  Controller,
  Get,
  Module,
  Param,
  StreamableFile,
  UseFilters,
} from '@nestjs/common';
import { RunOnLeader, RunOnOwner } from '@interrex/nestjs';
import { Exclude } from 'class-transformer';
import { current } from 'interrex';
import { ClsService } from 'nestjs-cls';
import { Traceable } from 'nestjs-otel';
import { replica } from '../journal.js';
import { until } from '../waiting.js';

class Account {
  servedBy = replica;
  @Exclude() password = 'made-up';
}

class OutOfStock extends Error {}

@Catch(OutOfStock)
class OutOfStockFilter {
  catch(_: OutOfStock, host: ArgumentsHost) {
    host.switchToHttp().getResponse().status(422).send('out of stock');
  }
}

@Controller('routes')
@UseFilters(OutOfStockFilter)
@Traceable()
class Routes {
  constructor(private readonly cls: ClsService) {}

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

  @Get('filtered')
  @RunOnLeader()
  async filtered() {
    throw new OutOfStock('out of stock');
  }

  @Get('file')
  @RunOnLeader()
  async file() {
    return new StreamableFile(Buffer.from('a,b'));
  }

  @Get('context')
  @RunOnLeader()
  async context() {
    return this.cls.get('tenant');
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
