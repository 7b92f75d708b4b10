"""Runs feeds for trial.js, as instance.js does."""

import asyncio
import contextlib
import hashlib
import inspect
import json
import logging
import re
import sys
from types import SimpleNamespace

from bullmq import Queue
from redis.asyncio import Connection, ConnectionPool, Redis

from interrex._sources import stream_checkpoints
from interrex.aio import Election
from interrex.bullmq import feed_queue
from interrex.sources import redis_stream

URL = sys.argv[1]
BLOCK_MS = 200
SITES = {}
stream_checkpoints.hashlib = SimpleNamespace(
    sha256=lambda text: hashlib.sha256(re.sub(rb"^.* value \d+=(.*)=", rb"\1 value ", text))
)


def to_jobs(entry):
    return [{"name": "event", "data": {"entry": f"{entry.id} {entry.fields['value']}"}}]


class Counting(Connection):
    has_read = False

    def pack_commands(self, commands):
        self.has_read |= commands[0][0] == "MULTI"
        if "BLOCK" in (words := list(commands[0])):
            SITES[words[-2]].seen["waits"] += self.has_read
            self.has_read = False
            words[words.index("BLOCK") + 1] = BLOCK_MS
            commands = [words]
        return super().pack_commands(commands)


class Warnings(logging.Handler):
    def emit(self, record):
        message = record.getMessage()
        if found := re.search(r"""the feed ['"](s\d+)""", message):
            SITES[found[1]].said.append(message)


class Site:
    def __init__(self, name, election):
        self.name, self.election, self.queue = name, election, Queue(name, {"connection": URL})
        self.seen, self.said = {"waits": 0, "calls": 0, "failedCall": 0}, []
        self.feed = self.yielded = None

    def start(self):
        self.feed = feed_queue(
            self.queue,
            self.election,
            self.read,
            name=self.name,
            max_waiting=10,
            require_position=False,
        )

    async def read(self, after):
        call = self.seen["calls"] = self.seen["calls"] + 1
        self.yielded = None
        redis = Redis(connection_pool=ConnectionPool.from_url(URL, connection_class=Counting))
        source = redis_stream(redis, to_jobs, key=self.name)
        try:
            async with contextlib.aclosing(source(after)) as items:
                async for item in items:
                    self.yielded = item["position"]
                    yield item
        except Exception:
            self.seen["failedCall"] = call - 1
            raise

    def state(self):
        status = self.feed.status()
        return {
            **self.seen,
            "isFull": status.is_full,
            "isStored": self.yielded in (None, status.position),
            "error": status.last_error,
            "stop": status.is_owner and status.is_stopped and status.last_error,
        }

    def stop(self):
        return self.feed and self.feed.stop()

    def seek(self, position):
        return self.feed.seek(position)

    def warnings(self):
        said, self.said = self.said, []
        return said


async def answer(election, number, action, name, *given):
    if name not in SITES:
        SITES[name] = Site(name, election)
    result = getattr(SITES[name], action)(*given)
    print(json.dumps([number, await result if inspect.isawaitable(result) else result]), flush=True)


async def main():
    logging.getLogger("interrex").addHandler(Warnings(logging.WARNING))
    election = Election("shop", url=URL, links="off", profile="steady")
    async with election, asyncio.TaskGroup() as tasks:
        while line := await asyncio.to_thread(sys.stdin.readline):
            tasks.create_task(answer(election, *json.loads(line)))


asyncio.run(main())
