"""fenced_add.py URL ours|theirs: adds through a view or the plain queue, for each line of input."""

from __future__ import annotations

import asyncio
import json
import sys
import time
from collections.abc import Callable
from typing import Any

from bullmq import Queue

from interrex.aio import Election


async def times_of(fence: Callable[[], Any], shape: dict[str, int]) -> list[float]:
    """Return the milliseconds of each step."""
    kept, text, times = fence(), "x" * shape["size"], []
    for customer in range(shape["steps"]):
        data = {"customer": customer, "text": text} if text else {"customer": customer}
        jobs = [{"name": "remind", "data": data} for _ in range(shape["bulk"])]
        began = time.perf_counter()
        queue = fence() if shape["is_new_view"] else kept
        if jobs:
            await queue.addBulk(jobs)
        elif shape["at_once"] == 1:
            await queue.add("remind", data)
        else:
            await asyncio.gather(*(queue.add("remind", data) for _ in range(shape["at_once"])))
        times.append(1e3 * (time.perf_counter() - began))
    return times


async def main(url: str, side: str) -> None:
    backend = {"backend": "postgres"} if url.startswith("postgres") else {}
    queue = Queue(side, {"connection": url, **backend})
    async with Election(f"bench-{side}", url=url, links="off") as election:
        await election.wait_leader()
        fence = (lambda: election.fence(queue)) if side == "ours" else (lambda: queue)
        while line := await asyncio.to_thread(sys.stdin.readline):
            times = await times_of(fence, json.loads(line)[1])
            await queue.drain()
            print(json.dumps(times), flush=True)
    await queue.close()


asyncio.run(main(*sys.argv[1:]))
