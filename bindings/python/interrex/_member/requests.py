"""What is asked of the core and takes time: a ticket goes out, and a `settled` event comes back.

A request is under way until that event, whether somebody waits for it or not. Nothing is asked
twice, and how one waits is not here.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from interrex._errors import ElectionTimeout, InterrexError, error_for
from interrex._types import LockHolder, RawEvent, Reason, Token, Version


class Settled(NamedTuple):
    """What became of a request; without an error it is done."""

    error: InterrexError | None
    version: Version
    token: Token | None  # under which a tick is to be run here,
    attempt: int  # and for which time
    reason: Reason | None  # why a lock was lost
    data: bytes = b""  # a call's answer, or its handler's failure
    holder: LockHolder | None = None


def call_ticket(ticket: int) -> int:
    """Return the ticket of a call as it is known here; the core numbers calls separately."""
    return -ticket


class Request(NamedTuple):
    """Something to ask of the core: ``ask`` does so, and returns the ticket."""

    what: str
    ask: Callable[[], int]
    wake: Callable[[], None] | None = None  # called once it is settled; it must not wait


class Pending:
    """A request that was made. It does not refer to the election, which may go before it."""

    __slots__ = ("_what", "settled", "wake")

    def __init__(self, what: str, wake: Callable[[], None] | None) -> None:
        self._what = what
        self.wake = wake
        self.settled: Settled | None = None

    def answer(self, timeout: float | None) -> Settled:
        """Return the result of what was waited for, or raise what became of it."""
        if self.settled is None:
            raise ElectionTimeout(
                f"{self._what} was not confirmed within {timeout} s; it may still complete",
                "TIMEOUT",
            )
        if self.settled.error is not None:
            raise self.settled.error
        return self.settled


class Requests:
    """The requests of one election that are under way."""

    def __init__(self) -> None:
        self._by_ticket: dict[int, Pending] = {}  # the core settles each, once

    def __len__(self) -> int:
        return len(self._by_ticket)

    def has_calls(self) -> bool:
        return any(ticket < 0 for ticket in self._by_ticket.copy())  # see `call_ticket`

    def begin(self, request: Request) -> Pending:
        """Ask; nobody may apply events before this returns, lest they know of no such request."""
        ticket = request.ask()
        # Overlapping waits to catch up share a ticket.
        return self._by_ticket.setdefault(ticket, Pending(request.what, request.wake))

    def settle_call(self, raw: RawEvent) -> None:
        """Tell who made a call, as `settle` does."""
        *_, error, (ticket, data) = raw
        pending = self._by_ticket.get(call_ticket(ticket))
        if pending is not None:
            told = error_for(*error) if error else None
            pending.settled = Settled(told, Version(0, 0), None, 0, None, data)
            self._by_ticket.pop(call_ticket(ticket), None)

    def settle(self, raw: RawEvent) -> None:
        """Tell who asked; an interrupted `begin` may have left a ticket of nobody's."""
        _, token, reason, _, _, leader, error, (ticket, version, attempt) = raw
        pending = self._by_ticket.get(ticket)
        if pending is not None:
            told = error_for(*error) if error else None
            held = token and Token(*token)
            holder = leader and LockHolder(*leader[:2])
            if holder:
                holder.since = Version(*version).index or None
            pending.settled = Settled(told, Version(*version), held, attempt, reason, b"", holder)
            if pending.wake is not None:
                pending.wake()
            self._by_ticket.pop(ticket, None)  # last: interrupted before, it is done again
