"""What an exit of the interpreter and a fork mean for all elections of this process."""

from __future__ import annotations

import atexit
import os
import weakref
from typing import TYPE_CHECKING, Any, Protocol

from interrex._common.weak import those_alive
from interrex._interrex import is_terminating
from interrex._member import termination
from interrex._member.closing import close_or_drain
from interrex._member.halting import await_termination
from interrex._member.life import Life
from interrex._member.requests import Pending, Request
from interrex._types import Event, Token

if TYPE_CHECKING:
    from interrex._member import lead, lead_aio


class Waiting(Protocol):
    """A way to wait for an election: that of threads, or that of an asyncio loop."""

    @property
    def life(self) -> Life: ...

    def reset(self) -> None:
        """Make what waiting needs; after a fork anew, for another thread may have held it."""

    def ask(self, request: Request) -> Pending:
        """Begin a request."""

    def leadership(self, token: Token) -> lead.Leadership | lead_aio.Leadership:
        """Return that leadership, with this way to wait for its end."""

    def start_now(self) -> None:
        """Start a partition's election, without waiting."""

    def ask_to_stop(self, *, is_move: bool = False) -> None:
        """Begin to stop, without waiting. A move keeps the lease for aborted work."""

    def until_over(self, token: Token | None) -> Any:
        """Wait for the end of a leadership; a task awaits the result."""

    def take_ready(self) -> None:
        """Take the events that have come."""

    def take_over(self) -> None:
        """Take the events from now on, because its group has stopped or is closed."""

    def wake(self) -> None:
        """Make everyone who waits look again."""

    def emit(self, event: Event) -> None:
        """Hand the iterators an event that does not come from the core."""

    def bind(self) -> None:
        """Refuse to wait where the election can't be waited for."""


class Exit:
    """Whether the interpreter is ending. Daemon threads run until its last exit handler returns."""

    begun = False


_known: weakref.WeakSet[Waiting] = weakref.WeakSet()


def register(waiting: Waiting) -> None:
    _known.add(waiting)


def _end_all() -> None:
    termination.forget_all()
    if is_terminating():
        await_termination()  # a program that ends during the drain must not report success
    Exit.begun = True
    together: dict[Life, list[Life]] = {}
    for life in [waiting.life for waiting in those_alive(_known)]:
        group = life.group_election()
        together.setdefault(life if group is None else group._life, []).append(life)
        life.is_exiting = not life.is_unused()
        life.handle.close_after_exit()  # first, since Ctrl-C may end this function
        for lock in life.locks.copy():
            lock.note_exit()
    close_or_drain(*together.values())


def _after_fork_in_child() -> None:
    termination.forget_all()
    for waiting in those_alive(_known):
        waiting.reset()


atexit.register(_end_all)
if hasattr(os, "register_at_fork"):  # Windows has no fork
    os.register_at_fork(after_in_child=_after_fork_in_child)
