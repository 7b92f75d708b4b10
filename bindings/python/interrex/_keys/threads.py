"""Keys for programs with threads: one thread per key, one for the agenda, and one that lists."""

from __future__ import annotations

import inspect
import itertools
import queue
import threading
from collections.abc import Callable
from typing import Any

from interrex._common import db_connections
from interrex._common.background import Guard, pass_on_signal, spawn
from interrex._common.option_values import check_timeout
from interrex._common.wrappers import refuse_unstarted
from interrex._keys.calls import OwnerWork
from interrex._keys.listing import Done, iterate
from interrex._keys.runner import Runner
from interrex._keys.task import KeyTask
from interrex._member.lead import Leadership
from interrex._member.threads import Threads
from interrex._supervision.supervisor import Run
from interrex._supervision.threads import supervise

_BETWEEN_SLICES_S = 0.0002  # lets others have the lock, also under gevent


class _Bell:
    def __init__(self) -> None:
        self._changed = threading.Condition()

    def ring(self) -> None:
        with self._changed:
            self._changed.notify_all()

    def until(self, look: Callable[[], bool], timeout: float | None = None) -> bool:
        check_timeout(timeout)
        limit = None if timeout is None else min(timeout, threading.TIMEOUT_MAX)
        with self._changed:
            return self._changed.wait_for(look, limit)


class _KeyThread(KeyTask[Threads]):
    bell: _Bell
    bell_class = _Bell

    def spawn(self) -> None:
        spawn(f"interrex-key-{self._wait.life.name}", self._supervise)

    def call(self, run: Run) -> None:
        leadership = Leadership(self._wait, self._shard.token)
        self.attach(run, leadership)
        with db_connections.released():
            refuse_unstarted(self._runner.fn, self._runner.fn(self.key, leadership))
        self._returned(run)

    def pause(self, seconds: float) -> None:
        self.queue_after(seconds)
        self.bell.until(self.may_restart)

    def _supervise(self) -> None:
        try:
            Guard(f"{self.scope.what}: calling it").run(supervise, self.supervisor, self)
        finally:
            self.exited()


class ThreadRunner(Runner):
    # For the whole listing, since a failover may leave one member with all keys. Twice as many
    # threads need about the default drain_limit just to wake and return.
    keys_max = 5000
    task_class = _KeyThread

    def __init__(self, *settings: Any) -> None:
        self._bell = _Bell()
        self._fetches: queue.SimpleQueue[Done | None] | None = None
        super().__init__(self._bell, *settings)
        if inspect.iscoroutinefunction(self.fn) or inspect.iscoroutinefunction(self.keys):
            text = "run_keys() cannot await a coroutine function: use interrex.aio.Partitions"
            raise TypeError(text)

    def run(self, wait: Threads) -> None:
        """Leave the agenda to another thread, since a signal handler may wait here for a drain."""
        try:
            self._start_serving()
            self.open()
            wait.until(self.has_outlived_group)
        finally:
            self.close()

    def describe_limit(self) -> str:
        return f"{super().describe_limit()} with a thread per key: use interrex.aio.Partitions"

    def fetch(self, done: Done) -> None:
        """Keep the thread until a listing fails, for it may own a database connection."""
        if self._fetches is None:
            fetches: queue.SimpleQueue[Done | None] = queue.SimpleQueue()
            try:
                spawn(f"interrex-listing-{self.group.own.name}", self._fetch_all, fetches)
            except RuntimeError as error:
                done(error)
                return
            self._fetches = fetches
        self._fetches.put(done)

    def abandon_fetch(self) -> None:
        if self._fetches is not None:
            self._fetches.put(None)
            self._fetches = None

    def _fetch_all(self, fetches: queue.SimpleQueue[Done | None]) -> None:
        while done := fetches.get():
            try:
                with db_connections.released():
                    keys = list(itertools.islice(iterate(self.keys()), self.keys_max + 1))
                done(keys)
            except BaseException as error:  # SystemExit would end this thread silently
                done(error)
                pass_on_signal(error)

    def _start_serving(self) -> None:
        try:
            spawn(f"interrex-keys-{self.group.own.name}", self._serve)
        except RuntimeError:  # no thread can be started
            self.group.keys.last_life = self._life
            self.leave()
            raise

    def _serve(self) -> None:
        try:
            Guard(f"{self.group.own.name}: running its keys").run(self._step_all)
        finally:
            self.leave()

    def _step_all(self) -> None:
        while (pause := self.step()) is not None:
            self._bell.until(lambda: self.agenda.is_due, pause or _BETWEEN_SLICES_S)


def admit(wait: Threads, work: OwnerWork) -> OwnerWork | None:
    try:
        wait.until(work.decide)
    finally:
        if not work.is_admitted:
            work.end()
    return work if work.is_admitted else None
