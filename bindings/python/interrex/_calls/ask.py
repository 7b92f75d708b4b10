"""One call to the leader, from its checked arguments to its answer.

Where it goes, whether it is sent again and when it times out is the core's to decide.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from interrex._common.call_data import decode_failure, decode_value, encode_value
from interrex._common.option_values import check_text, checked_number, with_value_errors
from interrex._errors import HandlerError
from interrex._member.author import Author
from interrex._member.life import Life
from interrex._member.requests import Pending, Request, call_ticket
from interrex._types import Json

if TYPE_CHECKING:
    from interrex._member.tasks import Tasks
    from interrex._member.threads import Threads

_TIMEOUT_MAX_MS = 2**31 - 1


def _milliseconds(timeout: float) -> int:
    rule = f"timeout is {timeout!r}: it must be a number of seconds above 0"
    checked_number(timeout, lambda it: it > 0, rule)
    return math.ceil(min(timeout * 1000, _TIMEOUT_MAX_MS))


class Outgoing:
    """A call that this member makes. In a group, ``key`` selects the owner that it goes to."""

    def __init__(
        self, life: Life, name: str, payload: Json, timeout: float, key: str | None = None
    ) -> None:
        check_text("call's name", name)
        self._life = life
        self._name = name
        self._key = key
        self._timeout_ms = _milliseconds(timeout)
        self._data = encode_value("payload", payload)
        self._tickets: list[int] = []
        token = Author(life).token
        # Of the work that makes the call: its term, or in a group 1 + the index of its partition.
        self.within = token.term if token else 0

    def in_thread(self, wait: Threads) -> Json:
        """Make the call, and block until it has ended."""
        try:
            pending = wait.ask(Request(self._name, self._begin))
            wait.until(lambda: pending.settled)
        except BaseException:
            self._cancel()
            raise
        return self._answer(pending)

    async def in_task(self, wait: Tasks) -> Json:
        """Make the call, and wait until it has ended."""
        wait.bind()
        await wait.join_on_demand()
        try:
            pending = wait.ask(Request(self._name, self._begin))
            await wait.until(lambda: pending.settled)
        except BaseException:
            self._cancel()
            raise
        return self._answer(pending)

    def _begin(self) -> int:
        call = self._name, self._data, self._timeout_ms, self._key, self.within
        with_value_errors(self._life.handle.ask, *call, self._tickets)
        return call_ticket(self._tickets[0])

    def _cancel(self) -> None:
        for ticket in self._tickets:
            self._life.handle.cancel(ticket)

    def _answer(self, pending: Pending) -> Json:
        assert pending.settled is not None
        if isinstance(pending.settled.error, HandlerError):
            raise decode_failure(self._name, pending.settled.data)
        return decode_value("the answer", pending.answer(None).data)
