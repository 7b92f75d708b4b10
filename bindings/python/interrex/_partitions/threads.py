"""Partitions for programs with threads: one thread for all events, and one per running handler."""

from __future__ import annotations

import functools
import inspect
import selectors
import threading
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Self, overload

from interrex._calls.methods import T, ThreadHandler
from interrex._common import db_connections, option_values
from interrex._common.background import Guard, spawn
from interrex._common.wrappers import refuse_unstarted
from interrex._election import Election, Events
from interrex._keys.calls import outgoing
from interrex._keys.runner import REFRESH
from interrex._keys.threads import ThreadRunner, admit
from interrex._member.halting import halting, halting_outermost
from interrex._member.lead import Leadership
from interrex._partitions.base import BasePartitions, Calls, refuse_own_life, wanted_login
from interrex._partitions.group import TICK_S, Group
from interrex._supervision.supervisor import Supervisor
from interrex._supervision.threads import ThreadHost, supervise
from interrex._types import Json, Key

Handler = Callable[[Any, Leadership], object]

_AGAIN_S = 0.002  # another thread was taking an election's events


class PartitionElection(Election):
    """The election of one partition."""

    _begins_idle = False

    def start(self, *, wait: bool = True) -> None:
        raise refuse_own_life(self)

    def stop(self) -> None:
        raise refuse_own_life(self)


def _serve(group: Group[Election], life: int, has_begun: threading.Event) -> None:
    has_begun.wait()
    Guard(f"{group.own.name}: the group").run(_step_all, group, life)


def _step_all(group: Group[Election], life: int) -> None:
    """Step until the group has stopped."""
    with selectors.DefaultSelector() as selector:
        selector.register(group.own._handle.bell_fd(), selectors.EVENT_READ)
        while True:
            group.step()
            if not group.is_active or life != group.lives:
                return
            if login := wanted_login(group):
                login.answer_in_thread(f"interrex-credentials-{group.own.name}")
            is_behind = any(wait.life.handle.has_events() for wait in group.waits())
            selector.select(_AGAIN_S if is_behind else TICK_S)


def _call_handler(fn: Handler, partition: object, leadership: Leadership) -> None:
    with db_connections.released():
        refuse_unstarted(fn, fn(partition, leadership))


class Partitions(BasePartitions[Election]):
    """One member of a group that shares partitions, each of which is an election of its own.

    Parameters
    ----------
    name : str
        Members with the same URL, namespace and name share the partitions.
    partitions : int or list of str
        Their number, up to 4096, or their names; the same on every member.
    weight : int, default 1
        This member's share is proportional to it; from 1 to 1000.
    **options
        As for `interrex.Election`, except ``hidden``, ``ephemeral``, ``priority``, ``preempt``
        and ``stall_limit``.

    Raises
    ------
    ConfigError
        An option is invalid, or the backend does not support partitions.

    Notes
    -----
    Every method may be called from any thread. A group that is no longer referenced is closed.
    """

    __module__ = "interrex"
    _own_class = Election
    _partition_class = PartitionElection

    def __init__(
        self, name: str, *, partitions: int | Sequence[str], weight: int = 1, **options: Any
    ) -> None:
        if limit := option_values.converted(options)["stall_limit"]:
            rule = "the group's event thread hides stalls: use interrex.aio, or remove stall_limit"
            raise option_values.refusal("stall_limit", limit, rule)
        super().__init__(name, partitions=partitions, weight=weight, **options)
        self._wait = self._group.own._wait

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if not self._wait.life.is_forked():
            self.stop()

    @halting
    def start(self, *, wait: bool = True) -> None:
        """Join the group, as `Election.start` joins an election; partitions are assigned later.

        Parameters
        ----------
        wait : bool, default True
            False: return at once and join in the background.

        Raises
        ------
        ConfigError
            The running members have other partitions (code ``"MISMATCH"``).
        ElectionTimeout
            It took longer than ``start_timeout``.
        """
        group, life = self._group, self._wait.life
        life.refuse_fork()
        self._wait.until(lambda: group.is_running() or not group.is_active)
        try:
            self._wait.amidst(self._start)
            if not wait:
                return
            self._wait.until(lambda: life.phase == "started" or not group.is_active)
        except BaseException:
            group.ask_to_stop()
            raise
        if life.phase != "started":
            raise life.why_stopped()

    @halting_outermost
    def stop(self) -> None:
        """Drain all partitions, leave, and return once that is done; inside a handler, at once."""
        self._wait.life.refuse_fork()
        self._group.ask_to_stop()
        self._until_ended(lambda: not self._group.is_active)

    @halting
    def set_eligible(self, eligible: bool, timeout: float | None = None) -> None:
        """With False, give up all partitions but remain a member; return once they have drained."""
        option_values.check_timeout(timeout)
        pending = self._wait.ask(self._wait.life.conversation.set_eligible(eligible))
        self._wait.amidst(lambda: self._group.follow_now(rebalances=eligible))
        self._wait.until(lambda: pending.settled, timeout)
        pending.answer(timeout)
        if not eligible:
            self._until_ended(self._drained())

    def events(self, timeout: float | None = None) -> Events:
        """Iterate over events, as `Election.events` does.

        Their kinds are ``"started"``, ``"assigned"`` (partition, token), ``"revoked"`` (partition,
        token, reason), ``"members"``, ``"connected"``, ``"warning"``, ``"error"`` and
        ``"stopped"``.
        """
        option_values.check_timeout(timeout)
        self._wait.life.refuse_fork()
        return Events(self._wait, self._wait.amidst(self._group.open_queue), timeout)

    @halting_outermost
    def run(self, fn: Handler, *, progress_timeout: float | None = None) -> None:
        """Call ``fn(partition, leadership)`` in a thread at each assignment, until the group stops.

        Each call is leader work, and should return once ``leadership.draining`` is true. If it
        returns earlier, the partition stays owned. If it raises, the error is reported and it is
        called again after a pause that grows from 0.1 to 30 s. Calls for one partition never
        overlap in this process. A partition that keeps failing is offered to other members.

        Parameters
        ----------
        progress_timeout : float, optional
            Seconds without `Leadership.progress`, a publish or a fenced add after which a call is
            aborted as in `Election.run`. If it does not return, its partition is offered too.

        Raises
        ------
        ConfigError
            At once: this member only observes (``candidate=False``).
        InterrexError
            The group was never started (code ``"STOPPED"``), or an error has stopped it.
        """
        self._check_run(fn)
        if inspect.iscoroutinefunction(fn):
            raise TypeError("run() cannot await a coroutine function: use interrex.aio.Partitions")
        group, calls = self._group, Calls(self._group, progress_timeout)
        guard = Guard(f"{self.name}: starting a partition's handler")

        def handle(index: int, supervisor: Supervisor, host: ThreadHost[object]) -> None:
            try:
                Guard(f"{host.scope.what}: calling it").run(supervise, supervisor, host)
            finally:
                calls.end(index)

        while group.is_active:
            self._wait.until(calls.is_due)
            pause = 0.0
            for index, election, token in calls.take():
                work = functools.partial(_call_handler, fn, group.partitions[index])
                host = ThreadHost(election._wait, calls.scope(index, election), work, token)
                supervisor = calls.begin(index, host)
                try:
                    spawn(f"interrex-{election.name}", handle, index, supervisor, host)
                except RuntimeError as error:  # the process is out of threads
                    calls.postpone(index)
                    pause = guard.failed(error)
            if pause:
                self._wait.until(lambda: not group.is_active, pause)
        self._raise_failure()

    @halting_outermost
    def run_keys(
        self,
        fn: Handler,
        *,
        keys: Callable[[], Iterable[Key]],
        refresh: float = 10.0,
        concurrency: int | None = None,
        start_limit: float = 5.0,
        progress_timeout: float | None = None,
    ) -> None:
        """Call ``fn(key, leadership)`` in a thread for each key owned here, until the group stops.

        A call reports its start by `Leadership.progress`, and should return once
        ``leadership.draining`` is true: the key was removed, or its partition moves. If it raises,
        its leadership ends, the error is reported and it is called again after a growing pause.
        Other keys and the partition stay. Calls for one key never overlap.

        Once its last `run_keys` has ended, a member leaves its partitions and their calls to the
        others, until it calls `run_keys` or `run` again.

        Parameters
        ----------
        keys : callable
            Returns all keys of the group, as an iterable of up to 5,000 str or int. A listing that
            raises, hangs or is invalid is reported, and the last one stays.
        refresh : float, default 10
            Seconds between listings. A new partition and `refresh_keys` cause one too.
        concurrency : int, optional
            How many calls may be starting or restarting at once in this member.
        start_limit : float, default 5
            Seconds after which a call that has not reported its start counts as started.
        progress_timeout : float, optional
            Seconds without progress after which a call is aborted and restarted.

        Raises
        ------
        ConfigError
            At once: an option is invalid, or this member only observes (``candidate=False``).
        InterrexError
            The group was never started (code ``"STOPPED"``), or an error has stopped it.
        """
        self._check_run(fn, "run_keys")
        settings = fn, keys, refresh, concurrency, start_limit, progress_timeout
        runner = ThreadRunner(self._group, *settings)
        if self._group.is_active:
            runner.run(self._wait)
        self._raise_failure()

    @halting
    def refresh_keys(self) -> None:
        """Have every member list its keys; return once this one has applied or reported its own."""
        self._wait.life.refuse_fork()
        has_listed = self._group.keys.refresh()
        self._group.own.send("all", REFRESH)
        self._wait.until(has_listed)

    @halting
    def ask(self, key: Key, name: str, payload: Json = None, timeout: float = 30.0) -> Json:
        """Run a handler on the owner of ``key``, at most once; see `Election.ask`.

        The call waits while the key's partition moves, and until the key's task has started.
        """
        return outgoing(self._group, key, name, payload, timeout).in_thread(self._wait)

    @overload
    def handle(self, name: str) -> Callable[[T], T]: ...

    @overload
    def handle(self, name: str, fn: ThreadHandler) -> Callable[[], None]: ...

    def handle(self, name: str, fn: ThreadHandler | None = None) -> Any:
        """Answer `ask` for the keys that this member owns; see `Election.handle`.

        Each call is work of its key's partition, and its `Call` has ``key`` and ``partition``.
        """
        return self._add_handler(name, fn, admit)

    def _start(self) -> None:
        group, has_begun = self._group, threading.Event()
        with group.lock:
            if not group.is_active:
                # The thread comes first, because a group without one could never stop.
                try:
                    name = f"interrex-partitions-{self.name}"
                    spawn(name, _serve, group, group.lives + 1, has_begun)
                    group.start()
                finally:
                    has_begun.set()

    def _lend(self, index: int) -> Election:
        return self._wait.amidst(lambda: self._group.lend(index))

    def _until_ended(self, look: Callable[[], bool]) -> None:
        """Wait, unless inside a handler, or in a signal handler that interrupted a call."""
        is_amidst = any(election._wait.is_amidst() for election in self._group.all())
        if not is_amidst and not self._is_inside_work():
            self._wait.until(look)
