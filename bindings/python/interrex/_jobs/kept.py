"""The `run_once` calls that found their partition elsewhere, and have returned.

The job ledger keeps their ticks and decides which of them run. This starts those in the callers'
place, and limits how many of their functions stay in memory.
"""

from __future__ import annotations

import contextvars
import weakref
from collections import OrderedDict, deque
from collections.abc import Callable
from dataclasses import replace
from typing import Any, NamedTuple

from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._jobs.once import Call, Once
from interrex._member.group_view import GroupView
from interrex._member.requests import Pending
from interrex._once import Mode

KEPT_MAX = 100_000  # calls, of all partitions together


class Kept(NamedTuple):
    """A call that another member has to run, unless the partition comes here first."""

    once: Once
    fn: Callable[..., Any]
    context: contextvars.Context
    election: Any
    call: Call
    pending: Pending


class KeptCalls:
    """The kept calls of one group. They are guarded by the group's lock."""

    def __init__(self, group: GroupView) -> None:
        self._group: GroupView = weakref.proxy(group)  # which keeps this
        self._kept: OrderedDict[object, Kept] = OrderedDict()  # oldest first
        self._settled: deque[object] = deque()  # their keys, in the ledger's order
        self._is_full = False  # reported, and not half empty since

    def keep(self, election: Any, once: Once, fn: Callable[..., Any]) -> None:
        key, settled, handle = object(), self._settled, self._group.own._handle

        def wake() -> None:
            settled.append(key)
            handle.ring(True)

        # In an empty context, because the work around the caller does not wait for this job.
        call = contextvars.Context().run(Call, election._life, replace(once, mode=Mode.KEEP), wake)
        with self._group.lock:
            if self._group.is_running():
                pending = election._wait.ask(call.request)
                self._kept[key] = Kept(
                    once, fn, contextvars.copy_context(), election, call, pending
                )
                self._limit()

    def start_granted(self) -> None:
        with self._group.lock:
            while self._settled:
                kept = self._kept.pop(self._settled.popleft(), None)
                answer = kept.pending.settled if kept else None
                if kept and answer and (answer.token or answer.error):
                    kept.context.run(kept.election._run_kept, kept)

    def withdraw(self) -> bool:
        """Withdraw all, and return whether the ledgers have confirmed that."""
        for kept in self._kept.values():
            kept.call.end()
        return not self._kept

    def failed(self, index: int, once: Once, cause: BaseException) -> None:
        """Report the error of a kept call, which has no caller."""
        group = self._group
        name = f"{group.own.name}/{group.partitions[index]}"
        code = cause.code if isinstance(cause, InterrexError) else "STATE"
        text = f"{name}: tick {once.tick} of the job {once.job!r} failed after a move: {cause!r}"
        error = InterrexError(text, code)
        error.__cause__ = cause
        LOGGER.error("%s", error, exc_info=cause)
        group.report("error", error, index)

    def _limit(self) -> None:
        self._is_full = self._is_full and len(self._kept) > KEPT_MAX // 2
        if len(self._kept) <= KEPT_MAX:
            return
        oldest = self._kept.popitem(last=False)[1].call
        oldest.end()
        dropped = oldest.once
        if not self._is_full:
            self._is_full = True
            self._group.warn(
                f"more than {KEPT_MAX} run_once calls are kept for partitions of other members, so "
                f"tick {dropped.tick} of the job {dropped.job!r} and others will not run if their "
                "partition moves here: pass a shorter grace",
                "OVERFLOW",
            )
