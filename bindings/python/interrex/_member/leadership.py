"""A leadership as the application holds it: a token, and questions that the core answers each time.

It never remembers an answer: what was true a moment ago says nothing about now.
"""

from __future__ import annotations

from typing import Any, Generic, TypeVar, cast

from interrex._errors import InterrexError
from interrex._member.author import Author
from interrex._member.job_abort import JobAbort
from interrex._member.process import Waiting
from interrex._member.scopes import HeldLock, OwnedKey, SupervisedCall
from interrex._member.work import note_watching_drain, running_here
from interrex._types import Token

W = TypeVar("W", bound=Waiting)


class BaseDraining(Generic[W]):
    """Whether a leadership is draining: a truth value that can be waited for."""

    def __init__(
        self,
        wait: W,
        token: Token,
        lock: HeldLock | None = None,
        of: BaseLeadership[W] | None = None,
    ) -> None:
        self._wait = wait
        self._token = token
        self._lock = lock
        self._of = of

    def __bool__(self) -> bool:
        return self.is_set()

    def __repr__(self) -> str:
        return f"<Draining: {self.is_set()}>"

    def is_set(self) -> bool:
        """Whether the leadership is draining, or over."""
        if self._lock is not None:
            return self._lock.is_draining()
        if self._of is not None and self._of._task is not None:
            return self._of._task.is_draining or not self._of._lasts(0.0)
        is_aborted = self._of is not None and self._of._is_aborted()
        return is_aborted or self._wait.life.handle.leads() != self._token

    def _bell(self) -> W:
        """Return what to wait on: a key has its own, so that its changes wake no other."""
        task = None if self._of is None else self._of._task
        return self._wait if task is None else cast(W, task.bell)


class BaseLeadership(Generic[W]):
    """One leadership of one member, from `elected` to `defeated`; or of the key of a lock."""

    _was_consulted = False  # so work that returns may have done so because it saw the end
    _watches_drain = False  # or because it saw a drain
    _run: SupervisedCall | None = None  # the supervised call that it was given to
    _job: JobAbort | None = None  # of the job's run that it was given to
    _task: OwnedKey | None = None  # the key that this call is for

    def __init__(self, wait: W, token: Token, lock: HeldLock | None = None) -> None:
        self._wait = wait
        self._token = token
        self._lock = lock

    def __repr__(self) -> str:
        state = "over"
        if self._lasts(0.0):
            is_draining = BaseDraining(self._wait, self._token, self._lock, self)
            state = "in force, draining" if is_draining else "in force"
        lock = "" if self._lock is None else f", lock {self._lock.key!r}"
        return f"<Leadership of {self._wait.life.name!r}{lock}, term {self._token.term}, {state}>"

    @property
    def token(self) -> Token:
        """The fencing token."""
        self._was_consulted = True
        return self._token

    @property
    def term(self) -> int:
        """The token's term; it increases whenever any member acquires leadership."""
        return self.token.term

    def check(self, need: float = 0.0) -> bool:
        """Whether this leadership, draining included, lasts at least ``need`` seconds more.

        Parameters
        ----------
        need : float, default 0.0
            Seconds that must be left before the deadline.

        Returns
        -------
        bool
        """
        lasts = self._lasts(need)
        if not lasts:
            self._was_consulted = True
        return lasts

    def remaining(self) -> float:
        """Return the seconds until the deadline; 0.0 once over, `math.inf` where none applies."""
        self._was_consulted = True
        if not self._lasts(0.0):
            return 0.0
        if self._lock is not None:
            return self._lock.remaining()
        status = self._wait.life.status()
        return status.remaining if status.token == self._token else 0.0

    def progress(self) -> None:
        """Note that the work is advancing, for ``progress_timeout``; any thread may.

        A confirmed publish and a fenced add count too. Outside supervised work it does nothing.
        """
        # A lock or a job inside a handler has a leadership of its own.
        given = [self] if self._run else [work.leadership for work in running_here()]
        for leadership in given:
            if leadership is not None and leadership._run is not None:
                leadership._run.note_report()

    def _watched_token(self) -> Token:
        """Return the token for `draining`, which any thread may read."""
        self._watches_drain = True
        note_watching_drain()
        return self.token

    def _author(self) -> Author:
        """Return it as the author of a publish."""
        life = self._wait.life
        if self._lock is not None:
            text = f"{life.name}: the lock {self._lock.key!r} has no published value"
            raise InterrexError(f"{text}: call the election's publish()", "STATE")
        self._was_consulted = True
        return Author(life, self)

    def _is_aborted(self) -> bool:
        if self._job is not None and self._job.reason():
            return True
        return self._run is not None and self._run.is_aborted

    def _lasts(self, need: float) -> bool:
        # Also for a lock: the core refuses a bad need, and warns of one that no lease can meet.
        token = self._wait.life.handle.check(need)
        if self._lock is None:
            return token == self._token and not self._is_aborted()
        remaining = self._lock.remaining()
        return remaining > 0.0 and remaining >= need

    def _is_same(self, other: BaseLeadership[Any]) -> bool:
        if self._run is not None:
            return self is other
        return (self._wait, self._token, self._lock) == (other._wait, other._token, other._lock)
