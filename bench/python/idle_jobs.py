"""The CPU time of `every` beside idle jobs: `idle_jobs.py URL threads|asyncio period|cron JOBS S`.

The jobs are added one by one, and jitter spreads them so that about 17 are due per second, whatever
their number. Prints one line of JSON, with the whole process's milliseconds per job and per tick.
"""

import asyncio
import json
import sys
import time
from typing import Any

from interrex import Election, aio

url, surface, schedule = sys.argv[1:4]
jobs, seconds = int(sys.argv[4]), float(sys.argv[5])
period = jobs * 0.06
CRON = {250: "*/15 * * * * *", 5000: "*/5 * * * *"}
ticks: list[object] = []


async def note(run: object) -> None:
    ticks.append(run)


async def measure(election: Any) -> None:
    """The loop only waits if the election uses threads."""
    is_async = isinstance(election, aio.Election)
    when = CRON[jobs] if schedule == "cron" else period
    begun = time.process_time()
    for index in range(jobs):
        election.every(
            f"tenant:{index}", when, note if is_async else ticks.append, jitter=period, retry=False
        )
        await asyncio.sleep(0.001)  # so that the scheduler sees each one alone
    added = time.process_time() - begun
    while len(await election.jobs() if is_async else election.jobs()) < jobs:  # noqa: ASYNC110
        await asyncio.sleep(1)
    await asyncio.sleep(2)
    ticks.clear()
    begun = time.process_time()
    await asyncio.sleep(seconds)
    ticked = time.process_time() - begun
    print(json.dumps({"add": added * 1e3 / jobs, "tick": ticked * 1e3 / len(ticks)}))


async def main() -> None:
    async with aio.Election("bench", url=url, profile="steady", links="off") as election:
        await measure(election)


if surface == "asyncio":
    asyncio.run(main())
else:
    with Election("bench", url=url, profile="steady", links="off") as blocking:
        asyncio.run(measure(blocking))
