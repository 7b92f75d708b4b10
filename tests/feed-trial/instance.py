"""The same as instance.js, in Python."""

import asyncio
import contextlib
import json
import os
import signal
import sys

from bullmq import Queue
from redis.asyncio import Redis, Sentinel

from interrex.aio import Election
from interrex.bullmq import feed_queue
from interrex.sources import postgres_outbox, redis_stream

SETTINGS = json.loads(sys.argv[1])
HOST = "127.0.0.1"


def report(**line):
    print(json.dumps(line), flush=True)


class ProxiedSentinel(Sentinel):
    async def discover_master(self, service_name):
        _, port = await super().discover_master(service_name)
        return HOST, dict(SETTINGS["queuePorts"])[port]


def to_jobs(entry):
    return [{"name": "event", "data": json.loads(entry.fields["event"])}]


async def open_source():
    port = SETTINGS["sourcePort"]
    if SETTINGS["source"] == "stream":
        return redis_stream(Redis(host=HOST, port=port), to_jobs, key="events")
    from psycopg_pool import AsyncConnectionPool

    pool = AsyncConnectionPool(f"postgres://postgres@{HOST}:{port}", open=False)
    await pool.open()
    return postgres_outbox(pool, table="outbox", retention=SETTINGS["retention"] / 1000)


async def main():
    source = await open_source()

    async def with_shared_positions(after):
        previous = None
        async with contextlib.aclosing(source(after)) as items:
            async for item in items:
                shares = previous and any(job["data"].get("sharesPosition") for job in item["jobs"])
                yield {**item, "position": previous} if shares else item
                previous = item["position"]

    stopping = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    sentinel = ProxiedSentinel([(HOST, SETTINGS["sentinelPort"])])
    queue = Queue("jobs", {"connection": sentinel.master_for("main", decode_responses=True)})
    election = Election("shop", url=SETTINGS["electionUrl"], profile="fast", links="off")
    feed = feed_queue(queue, election, with_shared_positions, name="events")
    async with election:
        while not stopping.is_set():
            status = feed.status()
            report(
                isOwner=status.is_owner,
                isFailing=status.is_failing,
                isStopped=status.is_stopped,
                cause=status.last_error_cause,
                remedy=status.last_error_remedy,
            )
            await asyncio.sleep(0.05)
    os._exit(0)


asyncio.run(main())  # warnings are logged to the standard error
