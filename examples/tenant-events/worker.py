"""Turns each tenant's Redis stream into BullMQ jobs, in one group with worker.mjs.

See docs/guides/partitions.md.
"""

import asyncio
import os
from typing import Any

from bullmq import Queue
from redis.asyncio import Redis

from interrex import aio
from interrex.bullmq import during

PARTITIONS = 12
KEEP = {"age": 24 * 3600}  # a job's id prevents a duplicate only while the job is kept


async def main() -> None:
    url = os.environ.get("REDIS_URL", "redis://localhost")
    redis: Any = Redis.from_url(url, decode_responses=True)
    group = aio.Partitions("tenants", url=url, partitions=PARTITIONS)
    queue = Queue("events", {"connection": redis})
    views = [group.election(partition).fence(queue) for partition in range(PARTITIONS)]

    async def feed(partition: int, leadership: aio.Leadership) -> None:
        print("feeding partition", partition)
        election = group.election(partition)
        checkpoint = dict(election.value or {})  # the id of the last queued event, by tenant
        while not leadership.draining:
            everyone = await redis.smembers("tenants")
            jobs = []
            for tenant in (it for it in everyone if group.partition_of(it) == partition):
                after = f"({checkpoint.get(tenant, 0)}"
                for id, fields in await redis.xrange(f"events:{tenant}", after, "+", count=100):
                    data = {"tenant": tenant, "id": id, "body": fields["body"]}
                    opts = {
                        "jobId": f"{tenant}-{id}",
                        "removeOnComplete": KEEP,
                        "removeOnFail": KEEP,
                    }
                    jobs.append({"name": "event", "data": data, "opts": opts})
                    checkpoint[tenant] = id
            if not jobs:
                await asyncio.sleep(0.1)
                continue
            # Add first: after a crash between these steps, the next owner repeats the batch under
            # the same ids.
            with during(leadership):
                await views[partition].addBulk(jobs)
            if leadership.check():
                await election.publish(checkpoint)

    async with redis, group:
        await group.run(feed)  # SIGTERM lets the running batches finish


asyncio.run(main())
