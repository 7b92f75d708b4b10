"""Counts what became of a view's jobs, and names them in the error of a failed add."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextvars import ContextVar
from typing import Any, Self

from interrex import _interrex
from interrex._common.option_values import NOT_FOR_C
from interrex._errors import ConfigError, FencedError, NotLeaderError
from interrex._member.life import Life

_ADDED, _DUPLICATE, _FENCED, _FAILED = range(4)  # as irx_add_outcome
_IDS_SHOWN = 3
_FOR_ONE_JOB = re.compile(r"add(Standard|Delayed|Prioritized|Parent)Job$")
_STORES = re.compile(r'rcall\("HMSET", jobIdKey, "name"')  # Node.js has the same pattern
_MARKS = ("interrex:duplicate", b"interrex:duplicate")

_JOBS: ContextVar[Jobs | None] = ContextVar("interrex.bullmq.jobs", default=None)


def telling(name: str, lua: str) -> str:
    """Return BullMQ's script so that its reply tells whether it has stored the job."""
    if not _FOR_ONE_JOB.match(name) or not _STORES.search(lua):
        return lua
    marked = _STORES.sub(r"is_stored = true \g<0>", lua, count=1)
    return str(_interrex.fence("queue_duplicate")).replace("{script}", marked)


def counted(reply: Any) -> Any:
    """Return the reply of such a script as BullMQ knows it."""
    if not (isinstance(reply, list) and reply and reply[0] in _MARKS):
        return reply
    note_duplicates(1)
    return reply[1]


def note_duplicates(count: int) -> None:
    if (jobs := _JOBS.get()) is not None:
        jobs.duplicates += count


def _ids_in(entries: Sequence[Any]) -> Iterator[object]:
    """Yield one for each job, or None. The entries may be as wrong as the caller has made them."""
    for entry in entries:
        job = entry if isinstance(entry, Mapping) else {}
        opts, children = job.get("opts"), job.get("children")
        yield opts.get("jobId") if isinstance(opts, Mapping) else None
        yield from _ids_in(children if isinstance(children, Sequence) else ())


def _size(signed: Sequence[Mapping[str, Any]]) -> int:
    size = len(signed)
    for entry in signed:
        if children := entry.get("children"):
            size += _size(children)
    return size


class Jobs:
    """Those of one adding call, which is the block. It may set ``entries`` to the signed ones."""

    __slots__ = ("_before", "_life", "_queue", "are_sent", "duplicates", "entries")

    def __init__(self, life: Life, queue: str, entries: Sequence[Any]) -> None:
        self.entries = entries
        self.duplicates = 0
        self.are_sent = True
        # A partition's election has no metrics of its own.
        self._life = life if (group := life.group_election()) is None else group._life
        self._queue = queue

    def __enter__(self) -> Self:
        self._before = _JOBS.set(self)
        return self

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        _JOBS.reset(self._before)
        if error is None:
            self._count(_ADDED, _size(self.entries) - self.duplicates if self.are_sent else 0)
            if self.duplicates:
                self._count(_DUPLICATE, self.duplicates)
        elif isinstance(error, FencedError | NotLeaderError):
            self._count(_FENCED, len(list(_ids_in(self.entries))))
        else:
            ids = list(_ids_in(self.entries))
            self._count(_FAILED, len(ids))
            # That is about no job, and its message may end with a command to copy.
            if not isinstance(error, ConfigError):
                self._name_in(error, [it for it in ids if it is not None])
        del self._life, self.entries  # a task that the call has begun keeps this in its context

    def _count(self, outcome: int, count: int) -> None:
        if count > 0:
            self._life.handle.count_adds(NOT_FOR_C.sub("?", self._queue), outcome, count)

    def _name_in(self, error: BaseException, ids: list[object]) -> None:
        text = f"queue {self._queue!r}"
        if ids:
            first = ", ".join(f"{it!r:.100}" for it in ids[:_IDS_SHOWN])
            more = f" and {len(ids) - _IDS_SHOWN} more" if len(ids) > _IDS_SHOWN else ""
            text += f", job {'ids' if len(ids) > 1 else 'id'} {first}{more}"
        # A note is not part of the message that the job ledger stores.
        if isinstance(error, Exception) and error.args == (str(error),):
            error.args = (f"{error} ({text})",)
        else:
            error.add_note(text)
