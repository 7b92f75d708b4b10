"""fenced_add.py URL ours|theirs: adds through a view or the plain queue, for each line of input."""

from __future__ import annotations

import asyncio
import json
import sys
import time

from bullmq import Queue

from interrex.aio import Election


async def main(url: str, side: str) -> None:
    backend = {"backend": "postgres"} if url.startswith("postgres") else {}
    queue = Queue(side, {"connection": url, **backend})
    async with Election(f"bench-{side}", url=url, links="off", profile="steady") as election:
        await election.wait_leader()
        producer = election.fence(queue) if side == "ours" else queue
        while line := await asyncio.to_thread(sys.stdin.readline):
            times = []
            for n in range(json.loads(line)[1]):
                began = time.perf_counter()
                await producer.add("remind", {"customer": n})
                times.append(1e3 * (time.perf_counter() - began))
            print(json.dumps(times), flush=True)
    await queue.close()


asyncio.run(main(*sys.argv[1:]))
