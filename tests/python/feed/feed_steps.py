"""Runs the steps that tests/feed/README.md explains.

It imports only public API, because the table of effects also runs on the previous release.
"""

import asyncio
import contextlib
import inspect
import itertools
import json
import math
import os
import re
import time
import uuid
from subprocess import PIPE

from bullmq import Queue, Worker
from conftest import ROOT
from feeds import until
from private_servers import PostgresServer, RedisServer
from relay import Relay

import interrex
from interrex import aio
from interrex.bullmq import feed_queue

TIMES = {"progress_timeout", "restart_delay", "max_restart_delay", "reset_after", "timeout"}
FIELDS = {"errorPosition": "last_error_position", "remedy": "last_error_remedy"}


def snake(name):
    return re.sub("[A-Z]", lambda it: f"_{it[0].lower()}", name)


def keywords(options):
    """The cases spell options as Node.js does."""
    found = {snake(key): None if value == "Infinity" else value for key, value in options.items()}
    if options.get("maxWaiting") == "Infinity":
        found["max_waiting"] = math.inf
    return {key: value / 1000 if key in TIMES else value for key, value in found.items()}


async def shell(line):
    env = {**os.environ, "PATH": f"{ROOT / 'build'}:{os.environ['PATH']}"}
    process = await asyncio.create_subprocess_shell(line, env=env, stdout=PIPE)
    output, _ = await process.communicate()
    return process.returncode, output


async def misbehave(entry):
    if "fail" in entry:
        raise OSError(entry["fail"])
    if "hang" in entry:
        await asyncio.Event().wait()


def source_of(log, inclusive, reports, stop_error):
    async def source(after):
        backlog = 0 if after is None else len(log)
        for index in itertools.count():
            while index >= len(log):
                if reports:
                    interrex.current().leadership.progress()
                await asyncio.sleep(0.02)
            entry = log[index]
            if gap := entry.get("gap"):
                if type(after) is not type(gap) or after < gap:
                    hides = "hides" in entry
                    raise stop_error("events are gone", gap, "To skip them", may_be_hidden=hides)
            elif (position := entry.get("position")) is None:
                log[index] = {}
                if "end" in entry:
                    return
                await misbehave(entry)
            elif index >= backlog or position > after or (inclusive and position == after):
                data = {"data": entry.get("data", position)}
                jobs = entry.get(
                    "jobs", [{"name": "event", "data": data, "opts": entry.get("opts")}]
                )
                at = time.time() - entry["age"] if "age" in entry else entry.get("at")
                yield {"position": position, "jobs": jobs, "at": at}

    return source


def matches(status, key, value):
    if key == "cause":
        return re.search(value, status.last_error_cause or "")
    if key == "lag" and value:
        return value <= (status.lag or 0) + 0.001 < value + 600
    return getattr(status, FIELDS.get(key, snake(key))) == value


class Steps:
    def __init__(self, server, directory, stack, defaults, stop_error):
        self.defaults, self.stop_error = defaults, stop_error
        self.server, self.directory, self.stack = server, directory, stack
        self.name = f"test-{uuid.uuid4().hex}"
        self.key = f"bull:{self.name}:interrex:feed:orders:position"
        self.log, self.elections, self.feeds, self.warnings = [], {}, {}, {}
        self.elsewhere, self.seen_onsets = {}, set()

    def queue_at(self, port):
        queue = Queue(self.name, {"connection": f"redis://127.0.0.1:{port}"})
        self.stack.push_async_callback(queue.close)
        return queue

    def join(self, who, name, **options):
        usual = {"namespace": "my shop", "links": "off", "timeout": 3, "drain_limit": 1}
        election = self.elections[who] = aio.Election(name, **usual | options)
        self.stack.push_async_callback(election.stop)
        return election

    async def start(self, who, given=None):
        options = keywords({"name": "orders"} | self.defaults | (given or {}))
        inclusive, reports, store, relayed, steady = (
            options.pop(key, None) for key in ("inclusive", "reports", "store", "relayed", "steady")
        )
        ports = {"queue": self.server.port, "election": self.server.port}
        if relayed:
            self.relay = Relay(self.server.port)
            ports[relayed] = self.relay.port
        queue = self.queue_at(ports["queue"])
        url = f"redis://127.0.0.1:{ports['election']}/{1 if store else 0}"
        pace = {"profile": "steady", "timeout": 600} if steady else {}
        if options.pop("drains", None):
            pace["drain_limit"] = 30
        settings = {"url": url} | pace | self.elsewhere | keywords(options.pop("inherits", {}))
        election = self.join(who, options.pop("election", self.name), **settings)
        if relayed:  # before the stop, which would wait for a silent store
            self.stack.callback(self.cut)
        events, warnings = election.events(), []

        async def listen():
            async for event in events:
                if event.kind == "warning" and "the feed" in str(event.error):
                    warnings.append(str(event.error))

        source = source_of(self.log, inclusive, reports, self.stop_error)
        self.feeds[who], self.warnings[who] = (
            feed_queue(queue, election, source, **options),
            warnings,
        )
        await election.start()
        self.stack.callback(asyncio.create_task(listen()).cancel)

    async def rival(self):
        election = self.join(
            "rival", f"{self.name}.feed.orders", url=self.server.url, protocol="quorum"
        )
        await election.start()
        await election.wait_leader()

    def report(self, expected):
        place = f"--name {self.name}.feed.orders --namespace 'my shop' -u {self.server.url}"

        async def read():
            value = json.loads((await shell(f"interrex value {place}"))[1] or "{}")
            return {key: value.get(key) for key in expected}

        return until(read, expected)

    def reported05(self, position):
        return self.inherit({"position": position})

    async def inherit(self, fields):
        async with self.join("old", f"{self.name}.feed.orders", url=self.server.url) as election:
            await election.wait_leader()
            await election.publish({"feed": 1, "key": self.key, **fields})

    async def digest(self, expected):
        assert expected in await self.queue_at(self.server.port).client.hget(self.key, "digest")

    def elect_on(self, kind):
        if kind == "pooler":
            servers = [PostgresServer("--pgbouncer")]
            url = servers[0].pooler_url
        else:
            for folder in "abc":
                (self.directory / folder).mkdir()
            servers = [RedisServer(self.directory / folder) for folder in "abc"]
            url = "redis+quorum://" + ",".join(f"127.0.0.1:{it.port}" for it in servers)
        for server in servers:
            self.stack.callback(server.end)
        self.elsewhere = {"url": url, "namespace": "shop"}

    def own_redis(self):
        (self.directory / self.name).mkdir()
        self.server = RedisServer(self.directory / self.name)
        self.stack.callback(self.server.end)

    async def jobs(self, *expected):
        queue = self.queue_at(self.server.port)

        async def read():
            jobs = sorted(await queue.getWaiting(), key=lambda job: int(job.id))
            return tuple(job.data["data"] for job in jobs)

        await until(read, expected)

    def status(self, who, expected):
        return until(lambda: all(matches(self.feeds[who].status(), *it) for it in expected.items()))

    def stored05(self, position):
        fields = f"format 1 election {self.name}.feed.orders stamp old seek 0 added 0"
        self.redis(
            "HSET", self.key, *fields.split(), "position", str(position), "refused", "", "cause", ""
        )

    async def field(self, key):
        place = f"--name {self.name} --namespace 'my shop' -ju {self.server.url}"
        return json.loads((await shell(f"interrex feeds orders {place}"))[1] or "{}").get(key)

    def shown(self, state):
        return until(lambda: self.field("state"), state)

    def published(self):
        return until(lambda: self.field("events"), len(self.log))

    def stop(self, who):
        return self.elections[who].stop()

    def append(self, *entries):
        self.log += entries

    def truncate(self):
        self.log.clear()

    def warned(self, who, pattern):
        return until(lambda: any(re.search(pattern, text) for text in self.warnings[who]))

    def quiet(self, who, pattern=""):
        assert [text for text in self.warnings[who] if re.search(pattern, text)] == []

    def forget(self, who):
        self.warnings[who].clear()

    async def remedy(self, who):
        assert (await shell(self.feeds[who].status().last_error_remedy))[0] == 0

    async def stopped06(self):
        stop = json.dumps({"cause": "replaced", "resumeAt": None})
        election = f"{self.name}.feed.orders (stopped until a seek)"
        self.server.call("HSET", self.key, "election", election, "stop", stop)

    async def copy(self, who):
        self.copied = self.feeds[who].status().last_error_remedy

    async def paste(self, succeeds):
        assert ((await shell(self.copied))[0] == 0) == succeeds

    def seek(self, who, position):
        return self.feeds[who].seek(position)

    async def onsets(self, count):
        place = f"--name {self.name}.feed.orders --namespace 'my shop' -u {self.server.url}"
        self.seen_onsets.add(json.loads((await shell(f"interrex value {place}"))[1])["failingAt"])
        assert len(self.seen_onsets) == count

    def lose(self):
        self.redis("DEL", self.key)

    def snapshot(self):
        self.redis("COPY", self.key, f"{self.key}:copy")

    def restore(self):
        self.redis("RENAME", f"{self.key}:copy", self.key)

    def redis(self, *words):
        assert not self.server.call(*words).startswith("-")

    def restart(self):
        self.server.kill()
        self.server.restart()

    def delay(self, seconds):
        self.relay.delay_s = seconds

    def silence(self):
        self.delay(600)

    def cut(self):
        if self.relay:
            self.relay.end()
        self.relay = None

    def delays(self, who, *expected):
        def read():
            found = re.findall(r"restarts in ([\d.]+) s", "\n".join(self.warnings[who]))
            return tuple(round(1000 * float(seconds)) for seconds in found)

        return until(read, expected)

    async def backdate(self):
        client = self.queue_at(self.server.port).client

        async def is_dated():
            return bool(await client.hget(self.key, "untakenAt"))

        await until(is_dated)
        await client.hincrby(self.key, "untakenAt", -300_000)

    def problem(self, pattern):
        place = f"--name {self.name} --namespace 'my shop' -u {self.server.url}"

        async def is_found():
            code, output = await shell(f"interrex check orders {place}")
            return bool(re.search(pattern, output.decode() if code else "none", re.DOTALL))

        return until(is_found)

    def worker(self):
        ended = asyncio.Event()
        worker = Worker(self.name, lambda *_: ended.wait(), {"connection": self.server.url})
        self.stack.push_async_callback(worker.close)
        self.stack.callback(ended.set)

    def take(self):
        self.redis("RPOP", f"bull:{self.name}:wait")

    def wait(self, seconds):
        return asyncio.sleep(seconds)


async def run_steps(case, server, directory, defaults=None, stop_error=None):
    """Every feed gets the `defaults`. An entry with a `gap` raises the private `stop_error`."""
    title, lines = case
    async with contextlib.AsyncExitStack() as stack:
        steps = Steps(server, directory, stack, defaults or {}, stop_error)
        for step, *given in lines:
            try:
                if inspect.isawaitable(result := getattr(steps, snake(step))(*given)):
                    await result
            except Exception as error:
                statuses = [it.status() for it in steps.feeds.values()]
                error.add_note(f"{title}: {step} {given}: {statuses} {steps.warnings}")
                raise
