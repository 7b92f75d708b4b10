"""A service is upgraded from the previous release and rolled back, one instance at a time."""

import json
import threading

import pytest

from . import previous
from .processes import PROGRAMS, Program, until
from .releases import ROOT
from .stores import STORES, Redis

REPLICAS = 2
JOBS = ("repeated", "unrepeated")


class Shop:
    """Instances of programs/shop.js, under a steady flow of rows and events."""

    def __init__(self, store, redis):
        self._store, self._redis, self._client = store, redis, redis.client
        self.instances, self.written = [], 0
        self._is_closed = threading.Event()
        self._writer = threading.Thread(target=self._write)
        store.stack.callback(self.close)

    def _write(self):
        while not self._is_closed.wait(0.03):
            self._client.zadd("due", {self.written: self.written})
            self._client.xadd("events", {"n": self.written})
            self.written += 1

    def open(self):
        self._writer.start()

    def close(self):
        self._is_closed.set()
        if self._writer.is_alive():
            self._writer.join()

    def start(self, tree, label):
        command = ["node", PROGRAMS / "shop.js", tree, label, self._store.url, self._redis.url]
        self.instances.append(Program(self._store.stack, command, tree))
        self.instances[-1].expect("started")

    def stop_oldest(self):
        assert self.instances.pop(0).stop() == 0

    def _list(self, key):
        return [json.loads(it) for it in self._client.lrange(key, 0, -1)]

    def _queue(self, name):
        reads = self._client.pipeline()
        for job in reversed(self._client.lrange(f"bull:{name}:wait", 0, -1)):
            reads.hget(f"bull:{name}:{job}", "data")
        return [json.loads(it) for it in reads.execute()]

    def work(self):
        return {
            "producer": self._queue("rows"),
            "feed": self._queue("events"),
            **{key: self._list(key) for job in JOBS for key in (job, f"{job} begun")},
            "lock": self._list("counts"),
        }

    def expect_work(self, label=None):
        """Waits until each kind of work has advanced, on an instance with this label if given."""
        done = {kind: len(items) for kind, items in self.work().items()}

        def idle():
            return [
                kind
                for kind, items in self.work().items()
                if not any(label in (None, it["by"]) for it in items[done[kind] :])
            ]

        until(lambda: not idle(), idle)


@pytest.mark.parametrize(
    "backend",
    ["redis", *(pytest.param(it, marks=pytest.mark.long) for it in ("postgres", "etcd"))],
)
def test_an_upgrade_and_a_rollback_lose_and_double_nothing(backend, stack, tmp_path):
    old_tree = previous.build_addon()
    redis = Redis(stack, tmp_path / "queues")
    shop = Shop(redis if backend == "redis" else STORES[backend](stack, tmp_path), redis)
    for _ in range(REPLICAS):
        shop.start(old_tree, "old")
    shop.open()
    shop.expect_work("old")
    for tree, label in ((ROOT, "upgraded"), (old_tree, "rolled back")):
        for _ in range(REPLICAS):
            shop.start(tree, label)
            shop.expect_work()
            shop.stop_oldest()
            shop.expect_work()
        shop.expect_work(label)
    shop.close()

    def has_last(kind):
        return shop.written - 1 in (it["n"] for it in shop.work()[kind])

    until(lambda: has_last("producer") and has_last("feed"))
    while shop.instances:
        shop.stop_oldest()

    done = {kind: [it["n"] for it in items] for kind, items in shop.work().items()}
    assert done["producer"] == done["feed"] == list(range(shop.written))
    for job in JOBS:
        ticks = list(range(min(done[job]), max(done[job]) + 1))
        assert done[f"{job} begun"] == done[job] == ticks, job
    assert done["lock"] == list(range(len(done["lock"])))
