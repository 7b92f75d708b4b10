"""Keeps the `run_once` calls for partitions that are elsewhere, and repeats them on assignment.

Such a call returns at once, so it cannot wait as a standby's does. Repeating it is safe: the ledger
drops a tick that has run, and retries an interrupted one if the call asks for that.
"""

from __future__ import annotations

import contextvars
import functools
import weakref
from collections import OrderedDict
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._jobs.once import Call, Once
from interrex._member.requests import Pending

if TYPE_CHECKING:
    from interrex._partitions.group import Group

KEPT_MAX = 100_000  # calls, of all partitions together
_SWEEP_S = 1.0


class Kept(NamedTuple):
    """A call that another member has to run, unless the partition comes here first."""

    once: Once
    fn: Callable[..., Any]
    context: contextvars.Context
    expires_at: float


class Asked(NamedTuple):
    """A kept call that the ledger has been asked about."""

    kept: Kept
    election: Any
    call: Call
    pending: Pending


class Replays:
    """The kept calls of one group. They are guarded by the group's lock."""

    def __init__(self, group: Group[Any]) -> None:
        self._group: Group[Any] = weakref.proxy(group)  # which keeps this
        self._kept: dict[int, OrderedDict[tuple[str, int], Kept]] = {}  # by index, job and tick
        self._asked: dict[int, list[Asked]] = {}
        self._count = 0  # of `_kept`
        self._is_full = False  # reported, and not half empty since
        self._sweep_at = 0.0

    def ask(self, index: int, election: Any, call: Call) -> Pending:
        """Begin a call of the application behind the kept ones, which a later tick would cover."""
        election._life.refuse_fork()
        with self._group.lock:
            self._ask_kept(index, election)
            pending: Pending = election._wait.ask(call.request)
            return pending

    def start_earlier(self, index: int) -> None:
        """Start the kept calls that the ledger granted before a call of the application."""
        with self._group.lock:
            if index in self._asked:
                self._start_granted(index)

    def keep(self, index: int, once: Once, fn: Callable[..., Any]) -> None:
        with self._group.lock:
            self._add(index, Kept(once, fn, contextvars.copy_context(), now() + once.grace))
            if index in self._group.elections:
                self._group.ring()  # it may have been assigned meanwhile

    def advance(self) -> None:
        """Ask about the calls of the partitions that are here, and start the granted ones."""
        group = self._group
        if not group.is_running():
            self._kept.clear()
            self._count = 0
        for index in list(self._asked):
            self._start_granted(index)
        for index in self._kept.keys() & group.elections.keys():
            self._ask_kept(index, group.elections[index])
        if now() >= self._sweep_at:
            self._sweep()

    def failed(self, index: int, once: Once, cause: BaseException) -> None:
        """Report the error of a repeated call, which has no caller."""
        group = self._group
        name = f"{group.own.name}/{group.partitions[index]}"
        code = cause.code if isinstance(cause, InterrexError) else "STATE"
        text = f"{name}: tick {once.tick} of the job {once.job!r} failed after a move: {cause!r}"
        error = InterrexError(text, code)
        error.__cause__ = cause
        LOGGER.error("%s", error, exc_info=cause)
        group.report("error", error, index)

    def _add(self, index: int, kept: Kept) -> None:
        calls, key = self._kept.setdefault(index, OrderedDict()), (kept.once.job, kept.once.tick)
        self._count += key not in calls
        calls[key] = kept
        if self._count <= KEPT_MAX:
            return
        dropped = calls.popitem(last=False)[1].once
        self._count -= 1
        if not self._is_full:
            self._is_full = True
            self._group.warn(
                f"more than {KEPT_MAX} run_once calls are kept for partitions of other members, so "
                f"tick {dropped.tick} of the job {dropped.job!r} and others will not run if their "
                "partition moves here: pass a shorter grace",
                "OVERFLOW",
            )

    def _sweep(self) -> None:
        moment = now()
        self._sweep_at = moment + _SWEEP_S
        for index, calls in list(self._kept.items()):
            for key in [key for key, kept in calls.items() if kept.expires_at <= moment]:
                del calls[key]
            if not calls:
                del self._kept[index]
        self._count = sum(map(len, self._kept.values()))
        self._is_full = self._is_full and self._count > KEPT_MAX // 2

    def _ask_kept(self, index: int, election: Any) -> None:
        if index not in self._kept or election._life.is_ending():
            return
        calls = self._kept.pop(index)
        self._count -= len(calls)
        ring = functools.partial(self._group.own._handle.ring, True)
        # Each gets its whole grace again: with the rest of it, a tick that has long run could time
        # out while the ledger opens.
        for kept in sorted(calls.values(), key=lambda kept: kept.once.tick):
            if kept.expires_at <= now():
                continue
            call = Call(election._life, kept.once, ring)
            try:
                asked = Asked(kept, election, call, election._wait.ask(call.request))
            except (InterrexError, ValueError) as error:
                self._refused(index, kept, error)
            else:
                self._asked.setdefault(index, []).append(asked)

    def _start_granted(self, index: int) -> None:
        waiting = []
        for asked in self._asked.pop(index):
            settled = asked.pending.settled
            if settled is None:
                waiting.append(asked)
            elif settled.token is not None:
                asked.kept.context.run(asked.election._replay, asked)
            else:
                asked.call.end()
                if settled.error is not None:
                    self._refused(index, asked.kept, settled.error)
        if waiting:
            self._asked[index] = waiting

    def _refused(self, index: int, kept: Kept, error: Exception) -> None:
        if not isinstance(error, InterrexError) or error.code != "STOPPED":
            self.failed(index, kept.once, error)
        elif self._group.is_running():  # the partition has left again
            self._add(index, kept)
