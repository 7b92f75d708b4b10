"""Members that run a task per key, with threads or asyncio, and a record of where each key runs."""

import asyncio
import contextlib
import inspect
import threading
import time

from conftest import LASTING, LIMIT, Loop, eventually

import interrex
from interrex import _interrex, aio


def numbered(count):
    return [f"key-{number}" for number in range(count)]


class Site:
    """Hooks may return a test, which the task, listing or handler then waits for."""

    def __init__(self, surface, name):
        self.is_aio = surface == "asyncio"
        self.options = {"name": name, "url": "memory:", "partitions": 1, **LASTING}
        self.keys = []
        self.running = {}  # by key: its member's label and its leadership, once it has started
        self.starts = []
        self.doubled = []
        self.list = lambda: self.keys
        self.before = self.before_list = self.before_answer = self.linger = lambda *_: None
        self._loop = Loop() if self.is_aio else None
        self._ends = contextlib.ExitStack()
        self._is_over = False
        self._events = {}
        self._runs = {}

    def close(self):
        self._is_over = True
        self._ends.close()
        if self._loop:
            self._loop.close()
        assert self.doubled == []

    def do(self, result):
        return self._loop(result) if inspect.iscoroutine(result) else result

    def begin(self, call, *arguments, **options):
        """Make a call in the background, and return a function that waits for its result."""
        if self.is_aio:
            future = asyncio.run_coroutine_threadsafe(call(*arguments, **options), self._loop.loop)
            return lambda: future.result(LIMIT)
        results = []
        thread = threading.Thread(target=lambda: results.append(call(*arguments, **options)))
        thread.start()
        return lambda: thread.join(LIMIT) or results[0]

    def join(self, label, **settings):
        group = (aio if self.is_aio else interrex).Partitions(label=label, **self.options)
        self._events[group] = group._group.open_queue(), []
        task, keys, handler = self._async(label) if self.is_aio else self._blocking(label)
        group.handle("command", handler)
        self.do(group.start())
        settings = {"keys": keys, "refresh": 600, "start_limit": 600, **settings}
        self._runs[group] = lambda: self.begin(group.run_keys, task, **settings)
        self.run_keys(group)
        return group

    def run_keys(self, group):
        self._ends.callback(self._runs[group]())
        self._ends.callback(lambda: self.do(group.stop()))
        eventually(lambda: any(it.listing.ended for it in group._group.keys.runners))

    def problems(self, group):
        queue, found = self._events[group]
        found += [event for event in iter(queue.take, None) if event.error]
        return found

    def counts(self):
        """The keys that run and that fail."""
        ours = [row for row in _interrex.samples() if row[1] == self.options["name"]]
        return [row[-1] for row in ours if row[0].startswith("interrex_keys_")]

    def settle(self):
        eventually(lambda: set(self.running.copy()) == set(self.keys))

    @contextlib.contextmanager
    def _held(self, label, key, leadership):
        if key in self.running:
            self.doubled.append(key)
        self.starts.append(key)
        self.running[key] = label, leadership
        leadership.progress()
        try:
            yield
        finally:
            del self.running[key]

    def _answer(self, label, call):
        holder, leadership = self.running.get(call.key, (None, None))
        return [label, call.key, None if leadership is None or leadership.draining else holder]

    def _blocking(self, label):
        def wait(look):
            while look and not look() and not self._is_over:
                time.sleep(0.002)

        def task(key, leadership):
            wait(self.before(key, leadership))
            with self._held(label, key, leadership):
                leadership.draining.wait()
                wait(self.linger(key))

        def keys():
            wait(self.before_list())
            return self.list()

        def handler(payload, call):
            wait(self.before_answer(payload, call))
            return self._answer(label, call)

        return task, keys, handler

    def _async(self, label):
        async def wait(look):
            while look and not look() and not self._is_over:  # noqa: ASYNC110
                await asyncio.sleep(0.002)

        async def task(key, leadership):
            await wait(self.before(key, leadership))
            with self._held(label, key, leadership):
                try:
                    await leadership.draining.wait()
                    await wait(self.linger(key))
                except asyncio.CancelledError:
                    await wait(self.linger(key))

        async def keys():
            await wait(self.before_list())
            return self.list()

        async def handler(payload, call):
            await wait(self.before_answer(payload, call))
            return self._answer(label, call)

        return task, keys, handler
