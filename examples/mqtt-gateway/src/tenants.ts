/** The list of tenants, in a Redis set. A table of your database would do as well. */
import { Injectable, Logger, type OnApplicationShutdown } from '@nestjs/common';
import { InjectPartitions } from '@interrex/nestjs';
import type { Partitions } from 'interrex';
import { Redis } from 'ioredis';

@Injectable()
export class Tenants implements OnApplicationShutdown {
  constructor(
    private readonly redis: Redis,
    @InjectPartitions('tenants') private readonly group: Partitions,
  ) {}

  list(): Promise<string[]> {
    return this.redis.smembers('tenants');
  }

  async add(tenant: string): Promise<void> {
    await this.redis.sadd('tenants', tenant);
    await this.announce();
  }

  async remove(tenant: string): Promise<void> {
    await this.redis.srem('tenants', tenant);
    await this.announce();
  }

  onApplicationShutdown(): void {
    this.redis.disconnect();
  }

  /** The change is stored. If the others cannot be told now, their next listing finds it. */
  private async announce(): Promise<void> {
    await this.group.refreshKeys().catch((error: Error) => Logger.warn(error.message, 'Tenants'));
  }
}
