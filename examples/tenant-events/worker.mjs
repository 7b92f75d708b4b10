// Turns each tenant's Redis stream into BullMQ jobs. Any number of these and of worker.py share the tenants.
// See docs/guides/partitions.md.

import { setTimeout as sleep } from 'node:timers/promises';
import { Queue } from 'bullmq';
import { Partitions } from 'interrex';
import { Redis } from 'ioredis';

const PARTITIONS = 12;
const KEEP = { age: 24 * 3600 }; // a job's id prevents a duplicate only while the job is kept

const url = process.env.REDIS_URL ?? 'redis://localhost';
const redis = new Redis(url);
const group = new Partitions({ name: 'tenants', url, partitions: PARTITIONS });
const queue = new Queue('events', { connection: redis });
const views = Array.from({ length: PARTITIONS }, (_, partition) =>
  group.election(partition).fence(queue),
);

/**
 * @param {number} partition
 * @param {import('interrex').Leadership} leadership
 */
async function feed(partition, leadership) {
  console.log('feeding partition', partition);
  const election = group.election(partition);
  // The id of the last queued event, by tenant.
  const checkpoint = new Map(Object.entries(election.value ?? {}));
  while (!leadership.draining.aborted) {
    const all = await redis.smembers('tenants');
    const tenants = all.filter((tenant) => group.partitionOf(tenant) === partition);
    /** @type {Parameters<Queue['addBulk']>[0]} */
    const jobs = [];
    for (const tenant of tenants) {
      const after = `(${checkpoint.get(tenant) ?? 0}`;
      for (const [id, fields] of await redis.xrange(`events:${tenant}`, after, '+', 'COUNT', 100)) {
        const opts = { jobId: `${tenant}-${id}`, removeOnComplete: KEEP, removeOnFail: KEEP };
        jobs.push({ name: 'event', data: { tenant, id, body: fields[1] }, opts });
        checkpoint.set(tenant, id);
      }
    }
    if (jobs.length === 0) {
      await sleep(100);
      continue;
    }
    // Add first: after a crash between these steps, the next owner repeats the batch under the same ids.
    await views[partition].addBulk(jobs);
    await election.publish(Object.fromEntries(checkpoint));
  }
}

await group.start();
await group.run(feed); // SIGTERM lets the running batches finish
