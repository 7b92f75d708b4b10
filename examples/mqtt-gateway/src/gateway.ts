/** Holds the connections of the tenants that this instance owns, and reaches those of the others. */
import { Injectable, NotFoundException } from '@nestjs/common';
import { ForEachKey, InjectPartitions, RunOnOwner } from '@interrex/nestjs';
import { InjectPartitionQueues, type PartitionQueues } from '@interrex/nestjs/bullmq';
import type { Leadership, Partitions } from 'interrex';
import { Connection } from './connection.js';
import { Tenants } from './tenants.js';

@Injectable()
export class Gateway {
  private readonly connections = new Map<string, Connection>();

  constructor(
    private readonly tenants: Tenants,
    @InjectPartitions('tenants') private readonly group: Partitions,
    @InjectPartitionQueues('events') private readonly queues: PartitionQueues,
  ) {}

  list(): Promise<string[]> {
    return this.tenants.list();
  }

  /** If the connection fails, this throws and is restarted. */
  @ForEachKey('tenants', { keys: 'list', concurrency: 10 })
  async hold(tenant: string, leadership: Leadership): Promise<void> {
    const queue = await this.queues.of(this.group.partitionOf(tenant));
    const connection = new Connection(tenant, leadership, (body) =>
      queue.add('event', { tenant, body }, { removeOnComplete: true }),
    );
    this.connections.set(tenant, connection);
    try {
      await connection.subscribe(`tenants/${tenant}/events`);
      leadership.progress(); // calls for this tenant have waited for this
      await connection.untilDraining();
    } finally {
      this.connections.delete(tenant); // before closing: calls for a removed tenant do not wait
    }
    await connection.close();
  }

  @RunOnOwner('tenants')
  async publish(tenant: string, body: string): Promise<void> {
    const connection = this.connections.get(tenant);
    if (connection === undefined) throw new NotFoundException(`${tenant} is not connected`);
    await connection.publish(`tenants/${tenant}/commands`, body);
  }
}
