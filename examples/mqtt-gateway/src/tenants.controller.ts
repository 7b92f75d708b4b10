/** Every instance serves every route, whichever of them owns the tenant. */
import {
  BadRequestException,
  Body,
  Controller,
  Delete,
  GatewayTimeoutException,
  Get,
  HttpCode,
  Param,
  type PipeTransform,
  Post,
  Put,
  ServiceUnavailableException,
} from '@nestjs/common';
import { InjectPartitions } from '@interrex/nestjs';
import { InterrexError, type Partitions } from 'interrex';
import { Gateway } from './gateway.js';
import { Tenants } from './tenants.js';

/** The name becomes part of a topic, where `/`, `+` and `#` have a meaning. */
const tenantName: PipeTransform<string> = {
  transform(name) {
    if (/^[\w-]{1,64}$/.test(name)) return name;
    throw new BadRequestException('a tenant is named by up to 64 letters, digits, - and _');
  },
};

@Controller('tenants')
export class TenantsController {
  constructor(
    private readonly tenants: Tenants,
    private readonly gateway: Gateway,
    @InjectPartitions('tenants') private readonly group: Partitions,
  ) {}

  @Get()
  async owners(): Promise<Record<string, string | null>> {
    const tenants = await this.tenants.list();
    return Object.fromEntries(tenants.map((it) => [it, this.group.ownerOf(it)?.label ?? null]));
  }

  @Put(':tenant')
  @HttpCode(204)
  add(@Param('tenant', tenantName) tenant: string): Promise<void> {
    return this.tenants.add(tenant);
  }

  @Delete(':tenant')
  @HttpCode(204)
  remove(@Param('tenant', tenantName) tenant: string): Promise<void> {
    return this.tenants.remove(tenant);
  }

  @Post(':tenant/commands')
  @HttpCode(204)
  async publish(
    @Param('tenant', tenantName) tenant: string,
    @Body('text') text: unknown,
  ): Promise<void> {
    if (typeof text !== 'string') throw new BadRequestException('text must be a string');
    try {
      await this.gateway.publish(tenant, text);
    } catch (error) {
      if (!(error instanceof InterrexError)) throw error;
      const mayHaveRun = error.code === 'OUTCOME_UNKNOWN' || error.code === 'TIMEOUT';
      if (mayHaveRun) throw new GatewayTimeoutException(error.message);
      throw new ServiceUnavailableException(error.message);
    }
  }
}
