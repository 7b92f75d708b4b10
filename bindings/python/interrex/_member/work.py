"""A piece of leader work: what the core counts, and which contexts are inside of it."""

from __future__ import annotations

import contextlib
import weakref
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from interrex._common.weak import weak_ref
from interrex._errors import LeadershipLost, NotLeaderError
from interrex._interrex import Handle
from interrex._member.job_abort import JobAbort
from interrex._member.life import Life
from interrex._types import Partition, RawToken

if TYPE_CHECKING:
    from interrex._member import lead, lead_aio

# Weakly: a context may last for long, and must not keep an election open.
_at_work: ContextVar[tuple[weakref.ref[Work], ...]] = ContextVar("interrex_at_work", default=())


@dataclass(frozen=True, slots=True)
class CurrentWork:
    """What `current` returns; fields that do not apply to the work are None."""

    leadership: lead.Leadership | lead_aio.Leadership
    """The member's or the partition's leadership; in the block of a lock, that lock."""
    tick: int | None = None
    attempt: int | None = None
    partition: Partition | None = None
    key: str | None = None
    """The key of the lock that ``leadership`` is; or the text of a task's or a call's key."""
    last_success: int | None = None
    """In a job, the latest tick whose run was done."""
    job: str | None = field(default=None, compare=False)  # as in JobRun
    """In a job, its name in the ledger. In a pass, the poll's name."""


def current() -> CurrentWork | None:
    """Return the leader work or the lock that the calling code runs in, at any depth, or None.

    It follows `contextvars`: into new tasks and `asyncio.to_thread`, but not into other threads.
    """
    found = None
    for work in running_here():
        if work.leadership is not None:
            found = work.describe(found)
    return found


class Work:
    """A piece of leader work, from `begin` to `end`; it is known where it runs.

    `stop`, `resign` and `transfer` wait for all work to end, so inside of it they must not.

    A signal handler may raise at any call. So whoever is interrupted in `begin` has to end the
    work, too; and what nobody ended ends with this object.
    """

    is_leader_work = True
    is_complete = False  # it has finished, although its leadership may be over
    key: str | None = None  # of the lock that it holds
    leadership: lead.Leadership | lead_aio.Leadership | None = None  # as `current` gives it
    abort: JobAbort | None = None  # of a job's run
    job_name: str | None = None  # of the poll whose pass it is
    _jobs: tuple[weakref.ref[Work], ...] = ()  # that were requested inside of it

    def __init__(self, life: Life) -> None:
        self._life = life
        self._begun: list[Any] = []  # empty, or what the core counts until it is let go

    def begin(self, joins_drain: bool = False) -> RawToken | None:
        """Begin if this member leads, and return the token of its leadership."""
        token = self._life.handle.work_begin(self._begun, joins_drain)
        if token is not None:
            self.enter()
        else:
            note_watching_drain()
        return token

    def enter(self) -> None:
        """Run in this context, and in the tasks that it creates."""
        _at_work.set((*self._others_here(), weak_ref(self)))

    def leave(self) -> None:
        """Go on in other contexts alone."""
        _at_work.set(tuple(self._others_here()))

    def _others_here(self) -> list[weakref.ref[Work]]:
        return [it for it in _at_work.get() if (work := it()) and work._begun and work is not self]

    def end(self) -> None:
        """Tell the core that it has ended, once; who comes later finds it done."""
        if self._begun:
            self._life.handle.work_end(self._begun)
            self.leave()

    def release(self) -> None:
        """Let no drain wait for it any more. Its code is still inside of it, until `end`."""
        release(self._life.handle, self._begun)

    def check_abort(self, cause: BaseException | None = None) -> None:
        if self.abort is not None:
            self.abort.check(cause)

    def run_ticket(self) -> int:
        """Return the ticket by which a job's run shares the lock of ``key``; 0 for other work."""
        return 0

    def note_job(self) -> None:
        """Tell the work around the caller that this is a job of its own."""
        for outer in running_here():
            outer._jobs = (*(job for job in outer._jobs if job()), weak_ref(self))

    def is_inside_job(self) -> bool:
        jobs = (job() for job in self._jobs)
        return any(job and job._begun and job._life is self._life for job in jobs)

    def note_end_seen(self) -> None:
        """Note that it was told of the end other than by its leadership, and may return early."""
        if self.leadership is not None:
            self.leadership._was_consulted = True

    def describe(self, outer: CurrentWork | None) -> CurrentWork:
        """Return what `current` gives here. Work that a run calls keeps that run's tick."""
        assert self.leadership is not None
        if outer is not None and self.leadership._is_same(outer.leadership):
            return outer
        key = None if self.is_leader_work else self.key
        found = replace(outer or CurrentWork(self.leadership), leadership=self.leadership, key=key)
        if self.job_name is not None:
            found = replace(found, job=self.job_name)
        partition = self._life.partition
        return found if partition is None else replace(found, partition=partition)

    @staticmethod
    def here(life: Life) -> bool:
        return any(work._life is life and work.is_leader_work for work in running_here())

    @staticmethod
    def keys_here(life: Life) -> set[str | None]:
        return {work.key for work in running_here() if work._life is life}

    @staticmethod
    def tickets_here(life: Life, key: str) -> list[int]:
        """Return the `run_ticket` of each piece of work around the caller that holds this key."""
        return [it.run_ticket() for it in running_here() if it._life is life and it.key == key]

    @staticmethod
    def locks_elsewhere(life: Life) -> bool:
        """Whether other code holds a lock, which `stop` can wait for."""
        keys = Work.keys_here(life)
        return any(lock.key not in keys for lock in life.locks.copy())


class Declared:
    """Declares work that the leader should have too, so that a standby reports if it has not.

    It is no generator: one that Ctrl-C abandons is finalized later, and swallows a Ctrl-C there.
    """

    def __init__(self, life: Life, name: str = "", *, only_on_success: bool = False) -> None:
        self._handle, self._name, self._only_on_success = life.handle, name, only_on_success

    def __enter__(self) -> None:
        if not self._only_on_success:
            self._handle.work_declare(self._name, True)

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if self._only_on_success:
            if kind is not None:
                return
            self._handle.work_declare(self._name, True)
        self._handle.work_declare(self._name, False)


def awaiting_leadership(life: Life, timeout: float | None) -> Declared:
    """Declare work around the wait for its leadership; the core lists it until that one ends.

    A wait with a timeout reports its own failure, so it declares the work only on success.
    """
    return Declared(life, only_on_success=timeout is not None)


def give_up(life: Life, *, after_jobs: bool) -> None:
    """End the leadership of work that is over. Work that has failed lets running jobs finish."""
    with contextlib.suppress(NotLeaderError):  # given up already, by someone else
        if after_jobs:
            life.handle.resign_after_jobs()
        else:
            life.handle.resign()


def release(handle: Handle, begun: list[Any]) -> None:
    """End what the core counts, and leave a placeholder in ``begun``."""
    with contextlib.suppress(IndexError):  # it has ended
        counted, begun[0] = begun[0], None
        handle.work_end([counted])


def running_here() -> Iterator[Work]:
    for known in _at_work.get():
        work = known()
        if work is not None and work._begun:
            yield work


def note_watching_drain() -> None:
    """Note that the caller watches for a drain, or has met one, so that it may return early."""
    for work in running_here():
        if work.leadership is not None:
            work.leadership._was_consulted = work.leadership._watches_drain = True


def chain(error: BaseException, loss: LeadershipLost) -> None:
    """Let an exception of the body tell, at the end of its chain, that the leadership was lost."""
    seen = {id(error), id(loss)}
    while error.__context__ is not None and id(error.__context__) not in seen:
        error = error.__context__
        seen.add(id(error))
    if error.__context__ is None:
        error.__context__ = loss
