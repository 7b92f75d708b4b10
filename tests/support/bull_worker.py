"""Processes a known number of queue jobs with BullMQ's Python worker.

The worker's own loop is not started. If `close()` meets that loop while it fetches a job, it can
wait forever, and it ignores cancellation, so not even the test's time limit would end it.
"""

import asyncio

from bullmq import Worker


async def process_jobs(queue_name, connection, handler, count, **options):
    worker = Worker(queue_name, handler, {"connection": connection, "autorun": False, **options})
    try:
        for _ in range(count):
            while not (job := await worker.moveToActive(worker.id)):
                await asyncio.sleep(0.02)
            await worker.processJob(job, worker.id)
    finally:
        await worker.close()
