"""Notices an owner that gets no answers from the queue's Redis, however its client fails."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Awaitable, Callable
from typing import TypeVar

from interrex._errors import ElectionTimeout, InterrexError
from interrex._feed.report import Report
from interrex._feed.state import Trouble

T = TypeVar("T")

ANSWER_S = 30.0  # a client may wait for minutes, and another instance may reach the server
_SLOW_S = 5.0  # from then on the status shows it


def silence(seconds: float = ANSWER_S) -> ElectionTimeout:
    return ElectionTimeout(f"the queue's server did not answer for {seconds:g} s", "TIMEOUT")


def is_outage(error: BaseException | None) -> bool:
    """Tell whether a server could not be reached, to which a traceback would add nothing."""
    if type(error) is InterrexError:  # the stream's source wraps its client's error
        error = error.__cause__
    clients = (("redis.exceptions", "ConnectionError"), ("psycopg", "OperationalError"))
    return any(isinstance(error, getattr(sys.modules.get(it), name, ())) for it, name in clients)


class Reach:
    def __init__(self, report: Report, on_unreachable: Callable[[Exception], None]) -> None:
        # Of the last request that added no job. The next answer makes up for it.
        self.read_error: Exception | None = None
        self._report = report
        self._on_unreachable = on_unreachable
        self._timer: asyncio.Handle | None = None  # from the first request after the last answer

    async def answer(self, request: Awaitable[T], *, is_write: bool = False) -> T:
        if self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(_SLOW_S, self._show)
        try:
            answer = await request
        except Exception as error:
            if not is_write:
                self.read_error = error
            raise
        self.reset()
        return answer

    def reset(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = None

    def _show(self) -> None:
        if not self._report.state.is_failing:
            self._report.note_error(Trouble(str(silence(_SLOW_S))), needs_progress=False)
        self._timer = asyncio.get_running_loop().call_later(ANSWER_S - _SLOW_S, self._expire)

    def _expire(self) -> None:
        self.reset()
        self._on_unreachable(silence())
