"""feed_sources.py REDIS-URL POSTGRES-URL ours|theirs: catches up for each line of input."""

from __future__ import annotations

import asyncio
import contextlib
import json
import sys
import time
from typing import Any

from bullmq import Queue
from psycopg_pool import AsyncConnectionPool
from redis.asyncio import Redis

from interrex.aio import Election
from interrex.bullmq import feed_queue
from interrex.sources import postgres_outbox, redis_stream

Task = dict[str, Any]


async def feed(task: Task, client: Any, queue: Any, election: Election) -> None:
    source = (
        postgres_outbox(client, table=task["table"])
        if task["table"]
        else redis_stream(client, lambda it: [{"name": "order", "data": it.fields}], key="orders")
    )
    observer = feed_queue(queue, election, source, name=task["name"], candidate=False)
    await observer.seek(task["after"])
    await observer.stop()
    running = feed_queue(queue, election, source, name=task["name"])
    while not str(running.status().position).startswith(task["end"]):  # noqa: ASYNC110 - no event
        await asyncio.sleep(0.005)
    await running.stop()


async def bare_stream(task: Task, redis: Any, queue: Any) -> None:
    after = task["after"]
    while entries := await redis.xrange("orders", f"({after}", count=500):
        await queue.addBulk([{"name": "order", "data": fields} for _, fields in entries])
        after = entries[-1][0]


async def bare_outbox(task: Task, pool: Any, queue: Any) -> None:
    after = int(task["after"])
    async with pool.connection() as connection:
        while rows := await (await connection.execute(task["select"], [after])).fetchall():
            await queue.addBulk([{"name": name, "data": data} for _, name, data in rows])
            after = rows[-1][0]


async def main(url: str, database: str, side: str) -> None:
    queue: Any = Queue("events", {"connection": f"{url}/1"})
    election = Election("sources", url=url, profile="steady") if side == "ours" else None
    async with (
        Redis.from_url(url, decode_responses=True) as redis,
        AsyncConnectionPool(database, open=False) as pool,
        election or contextlib.nullcontext(),
    ):
        while line := await asyncio.to_thread(sys.stdin.readline):
            _, task = json.loads(line)
            begun = time.perf_counter()
            if election:
                await feed(task, pool if task["table"] else redis, queue, election)
            elif task["table"]:
                await bare_outbox(task, pool, queue)
            else:
                await bare_stream(task, redis, queue)
            print(time.perf_counter() - begun, flush=True)
    await queue.close()


asyncio.run(main(*sys.argv[1:]))
