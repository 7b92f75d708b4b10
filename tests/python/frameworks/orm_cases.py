"""The program of test_django_connections.py, apart because Django's settings are per process."""

import asyncio
import contextlib
import itertools
import logging
import queue
import sys
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor

import django
import psycopg
from apscheduler.schedulers.background import BackgroundScheduler
from asgiref.sync import sync_to_async
from django.conf import settings
from django.db import Error, connections, transaction
from private_servers import LIMIT, eventually

from interrex import Election, Partitions, aio
from interrex.apscheduler import gate

URL = sys.argv[1]
OPTIONS = {"url": "memory:", "heartbeat": 0.05, "timeout": 5}


def backend(alias="default"):
    with connections[alias].cursor() as cursor:
        return cursor.execute("select pg_backend_pid()").fetchone()[0]


def terminate(pid):
    with psycopg.connect(URL) as other:
        other.execute("select pg_terminate_backend(%s, 30000)", [pid])


def drop():
    """Has the server end this thread's connection, and raises as the next query does."""
    terminate(backend())
    backend()


class Flaky:
    """Work that loses its connection at the first call."""

    def __init__(self):
        self.calls = itertools.count()
        self.recovered = threading.Event()

    def __call__(self, *_):
        if next(self.calls) == 0:
            drop()
        backend()
        self.recovered.set()
        return ["key"]


def recovers_in_group(run):
    work = Flaky()
    with Partitions("group", partitions=1, **OPTIONS) as group:
        threading.Thread(target=run, args=(group, work), daemon=True).start()
        assert work.recovered.wait(LIMIT)


def handler():
    with Election("calls", **OPTIONS) as election, transaction.atomic():
        own = backend()
        election.handle("query", lambda *_: backend("pooled"))
        assert len({election.ask("query") for _ in range(5)}) == 1
        assert backend() == own


def key_task():
    recovers_in_group(lambda group, work: group.run_keys(work, keys=lambda: ["key"]))


def partition():
    recovers_in_group(lambda group, work: group.run(work))


def listing():
    listed = queue.SimpleQueue()
    with Partitions("group", partitions=1, **OPTIONS) as group:
        keys = {"keys": lambda: [backend("pooled")]}
        task = [lambda key, _: listed.put(key)]
        threading.Thread(target=group.run_keys, args=task, kwargs=keys, daemon=True).start()
        assert listed.get(timeout=LIMIT) == backend("pooled")


def gated_job():
    work = Flaky()
    with Election("jobs", **OPTIONS) as election:
        executors = {"default": {"type": "threadpool", "max_workers": 1}}
        scheduler = gate(BackgroundScheduler(executors=executors), election)
        scheduler.add_job(work, "interval", seconds=0.1, id="work")
        scheduler.start()
        recovered = work.recovered.wait(LIMIT)
    scheduler.shutdown()
    assert recovered


def credentials():
    def ask():
        backend("pooled")
        return (GIVEN.get("password", ""),)

    with Election("login", url=URL, credentials=ask, start_timeout=LIMIT):
        backend("pooled")


def callers_thread():
    with Election("ticks", **OPTIONS) as election:
        own = election.run_once("job", 1, lambda _: backend()).value
        assert election.run(lambda _: backend()) == own == backend()
        with contextlib.suppress(Error):
            election.run_once("job", 2, lambda _: drop())
        assert election.run_once("job", 3, lambda _: backend()).value != own


def callers_transaction():
    def fail(_):
        with transaction.atomic(), connections["default"].cursor() as cursor:
            cursor.execute("select * from missing")

    with Election("ticks", **OPTIONS) as election, transaction.atomic():
        own = backend()
        with contextlib.suppress(Error):
            election.run_once("failing", 1, fail)
        assert backend() == own


async def async_handler():
    async def swallow(*_):
        with contextlib.suppress(Error):
            await sync_to_async(drop)()

    async with aio.Election("calls", **OPTIONS) as election:
        election.handle("drop", swallow)
        election.handle("query", lambda *_: sync_to_async(backend)())
        await election.ask("drop")
        assert await election.ask("query") == await election.ask("query")


async def idle_connection():
    async with aio.Election("idle", **OPTIONS) as election:
        for tick in (1, 2, 3):
            ran = await election.run_once("job", tick, lambda _: sync_to_async(backend)())
            await asyncio.to_thread(terminate, ran.value)


async def advised_job():
    from pages import BLOCKS  # needs a checkout, unlike the other cases

    (advice,) = (it.text for it in BLOCKS if "sync_to_async(send_invoices)" in it.text)
    work = Flaky()
    async with aio.Election("advised", **OPTIONS) as election:
        names = {"election": election, "sync_to_async": sync_to_async, "send_invoices": work}
        exec(advice.replace("60", "0.05"), names)
        assert await asyncio.to_thread(work.recovered.wait, LIMIT)


async def job_in_to_thread():
    """The reason for that advice: nothing replaces the connection of this thread."""
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
    work = Flaky()
    async with aio.Election("unadvised", **OPTIONS) as election:
        for tick in (1, 2, 3):
            with contextlib.suppress(Error):
                await election.run_once("job", tick, lambda _: asyncio.to_thread(work))
    assert (next(work.calls), work.recovered.is_set()) == (3, False)


async def async_key_task():
    work = Flaky()
    async with aio.Partitions("group", partitions=1, **OPTIONS) as group:
        running = asyncio.create_task(group.run_keys(sync_to_async(work), keys=lambda: ["key"]))
        await asyncio.to_thread(eventually, work.recovered.is_set)
    await running


GIVEN = psycopg.conninfo.conninfo_to_dict(URL)
PLAIN = {key.upper().removeprefix("DB"): value for key, value in GIVEN.items()}
PLAIN |= {"ENGINE": "django.db.backends.postgresql"}
POOL = {"pool": {"min_size": 1, "max_size": 1, "timeout": LIMIT}}
settings.configure(
    DATABASES={"default": {**PLAIN, "CONN_MAX_AGE": None}, "pooled": {**PLAIN, "OPTIONS": POOL}}
)
django.setup()
logging.disable()

for line in sys.stdin:
    try:
        if coroutine := globals()[line.strip()]():
            asyncio.run(coroutine)
        print("passed", flush=True)
    except Exception:
        print(repr(traceback.format_exc()), flush=True)
    connections.close_all()
    connections["pooled"].close_pool()
