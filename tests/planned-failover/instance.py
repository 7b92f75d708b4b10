"""The same as instance.js, in Python. The worker's client is the one that the page prints."""

import asyncio
import itertools
import json
import signal
import sys

import redis.asyncio
from bullmq import Queue, Worker

from interrex.aio import Election
from interrex.bullmq import feed_queue
from interrex.sources import redis_stream

SETTINGS = json.loads(sys.argv[1])
ID = SETTINGS["id"]


def report(event, value):
    print(json.dumps([event, value]), flush=True)


def worker_client(sentinel):
    names = {"redis": redis, "sentinel": sentinel}
    exec(SETTINGS["clientCode"].replace("mymaster", "main"), names)
    return names["client"]


def to_jobs(entry):
    return [{"name": "invoice", "data": entry.fields}]


async def invoice(job, _token):
    report("ran", job.data["order"])
    await asyncio.sleep(0.2)


async def write(client, ending):
    for n in itertools.count():
        if ending.is_set():
            break
        order = f"{ID}-{n}"
        try:
            await client.xadd("orders", {"order": order})
            report("acknowledged", order)
        except redis.RedisError:
            report("refused", order)
        await asyncio.sleep(0.05)
    report("ended", ID)


async def main():
    ending = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR2, ending.set)

    async def long_run(_run):
        report("began", ID)
        try:
            await ending.wait()
        except asyncio.CancelledError:
            report("aborted", ID)
            raise

    sentinel = redis.asyncio.Sentinel([("127.0.0.1", port) for port in SETTINGS["sentinelPorts"]])
    client = sentinel.master_for("main", decode_responses=True)
    queue = Queue("invoices", {"connection": client})
    election = Election("billing", url=SETTINGS["url"], profile="steady", links="off")
    source = redis_stream(client, to_jobs, key="orders")
    feed_queue(queue, election, source, name="orders")
    worker = Worker("invoices", invoice, {"connection": worker_client(sentinel), "concurrency": 10})
    worker.on("error", lambda error, *_: print(repr(error), file=sys.stderr))
    election.every("report", 1, long_run, overlap="skip", retry=False)
    async with election:
        await write(client, ending)
        await asyncio.Future()


asyncio.run(main())
