"""The run of one handler, as threads and tasks share it: its work, its context and its answer."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Any, Generic, TypeVar

from interrex._common.background import LOGGER
from interrex._common.call_data import CallOutcome, encode_failure, encode_value
from interrex._errors import FencedError, InterrexError, LeadershipLost, NotLeaderError
from interrex._member.handlers import Incoming
from interrex._member.life import Life
from interrex._member.work import Work
from interrex._types import Json, Partition

W = TypeVar("W")
L = TypeVar("L")


class CallWork(Work):
    """A call on a plain election. The core counts it from its arrival until it is answered."""

    def __init__(self, life: Life, call: Incoming) -> None:
        super().__init__(life)
        self._begun = [call.ticket]

    def end(self) -> None:
        self._begun.clear()
        self.leave()


class BaseAborted(Generic[W]):
    """Whether a call was aborted: a truth value that can be waited for."""

    def __init__(self, wait: W, call: Incoming) -> None:
        self._wait = wait
        self._call = call

    def __bool__(self) -> bool:
        return self.is_set()

    def __repr__(self) -> str:
        return f"<Aborted: {self.is_set()}>"

    def is_set(self) -> bool:
        """Whether the caller has stopped waiting, or the leadership is over."""
        return self._call.reason is not None

    @property
    def reason(self) -> InterrexError | None:
        """Why, with the code ``"CANCELLED"``, ``"TIMEOUT"`` or ``"NOT_LEADER"``; else None."""
        return self._call.reason


class BaseCall(Generic[W, L]):
    """What a handler is told about its call."""

    def __init__(self, wait: W, call: Incoming, leadership: L) -> None:
        self._wait = wait
        self._call = call
        self._leadership = leadership

    def __repr__(self) -> str:
        return f"<Call {self._call.name!r} from {self.from_id}>"

    @property
    def leadership(self) -> L:
        """The leadership that the handler runs under."""
        return self._leadership

    @property
    def from_id(self) -> str:
        """The id of the member that asked."""
        return str(self._call.from_id)

    @property
    def key(self) -> Any:
        """In a group, the key: as `run_keys` has listed it, else as a str. Otherwise None."""
        return self._call.listed_key

    @property
    def partition(self) -> Partition | None:
        """In a group, the key's partition."""
        return self._call.partition


def may_start(call: Incoming, work: Work) -> bool:
    """Commit to running the handler, unless the call or its leadership has ended meanwhile."""
    call.work = work  # first, so that an end that comes after the check aborts it
    lasts = work.leadership is not None and work.leadership._lasts(0.0)
    return lasts and call.reason is None and call.claim("start", work)


def succeed(call: Incoming, value: Json) -> None:
    call.answer(CallOutcome.DONE, encode_value("answer", value))


@contextlib.contextmanager
def answering_failure(life: Life, call: Incoming) -> Iterator[None]:
    """Send the block's exception to the caller, or log it if that has stopped waiting."""
    try:
        yield
    except BaseException as error:
        call.answer(CallOutcome.FAILED, encode_failure(error, life.handle.call_max()))
        if not isinstance(error, Exception):
            raise
        is_expected = isinstance(error, LeadershipLost | NotLeaderError | FencedError)
        if call.reason is not None and call.reason is not error and not is_expected:
            life.report(error, "call", call.name)
            text = '%s: the call "%s" was aborted and then failed: %r'
            LOGGER.warning(text, life.name, call.name, error, exc_info=error)
