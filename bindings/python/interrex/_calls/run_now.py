"""The leader's side of `run_now`: calls that schedulers take in their own threads.

No thread of ours serves them, since it would hide a scheduler's stall from ``stall_limit``.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator
from datetime import datetime
from typing import Any, Generic, TypeVar

from interrex._common.call_data import RUN_NOW, CallOutcome, decode_value, encode_failure
from interrex._common.option_values import check_text
from interrex._common.weak import weak_ref
from interrex._errors import InterrexError, error_for
from interrex._member.handlers import Incoming
from interrex._member.life import Life
from interrex._types import Json

J = TypeVar("J")
# From 2001 to 2286. Smaller ticks are common under a test's fake clock.
_UNIX_SECONDS = range(10**9, 10**10)


def run_data(job: str, tick: object) -> Json:
    """Return the call's data: the job's name, or an object with that and the tick."""
    check_text("job name", job)
    if tick is None:
        return job
    rule = f"tick is {tick!r}: it must be a datetime or Unix milliseconds, in the past"
    ms = round(tick.timestamp() * 1000) if isinstance(tick, datetime) else tick
    if not isinstance(ms, int) or isinstance(ms, bool):
        raise TypeError(rule)
    if not 0 <= ms < 2**53:
        raise ValueError(rule)
    if not isinstance(tick, datetime) and int(ms) in _UNIX_SECONDS:
        raise ValueError(f"tick is {tick!r}: it must be in Unix milliseconds, not seconds")
    return {"job": job, "tick": ms}


def _job_and_tick(data: Json) -> tuple[Json, int | None]:
    if not isinstance(data, dict):
        return data, None
    job, tick = data.get("job"), data.get("tick")
    if type(tick) is not int or not 0 <= tick <= time.time() * 1000:
        why = f"tick is {tick!r}: it must be in the past"
        raise error_for("CONFIG", f'job "{str(job)[:100]}" was not started: {why}')
    return job, tick


def _not_scheduled(job: Json) -> InterrexError:
    why = "the leader does not schedule it; use a name that the job ledger lists"
    return error_for("NO_HANDLER", f'job "{str(job)[:100]}" was not started: {why}')


class RunRequest:
    """A call that one scheduler has taken. It must end in `started`, `fail` or `close`."""

    def __init__(self, life: Life, call: Incoming) -> None:
        self._life = life
        self._call = call
        self.tick: int | None = None  # a past one, which the caller has named

    @property
    def is_aborted(self) -> bool:
        return self._call.reason is not None

    def commit(self) -> bool:
        """Whether the job may start. From then on, the call never goes to another leader."""
        return self._call.claim("start", self)

    def started(self) -> None:
        self._call.answer(CallOutcome.DONE)
        self.close()

    def fail(self, error: Exception) -> None:
        """Tell the caller why not, unless it is for the next leader to answer."""
        if not (isinstance(error, InterrexError) and error.code in ("NOT_LEADER", "STOPPED")):
            data = encode_failure(error, self._life.handle.call_max())
            self._call.answer(CallOutcome.FAILED, data)
        self.close()

    def close(self) -> None:
        """Leave it to the next leader, if it was neither answered nor committed."""
        self._life.handlers.close(self._call)


class _Offers:
    """The open offers of one election. Each is shown every call."""

    def __init__(self, life: Life) -> None:
        self.open: set[Offer[Any]] = set()
        self.suspended: set[Offer[Any]] = set()
        # Gives a call to the poll that it names, if there is one. A job of that name goes first.
        self.to_poll: Callable[[RunRequest, str], bool] | None = None
        self._life = weak_ref(life)
        self._close = life.handlers.close

    def __call__(self, call: Incoming) -> None:
        for offer in self.open.copy():
            offer.waiting[call.ticket] = call
            offer.wake()
        if not self.is_left(call):
            return
        if (life := self._life()) is None or self.to_poll is None:
            self._close(call)
            return
        request = RunRequest(life, call)
        try:
            name, request.tick = _job_and_tick(decode_value("the job name", call.data))
        except InterrexError as error:
            request.fail(error)
        else:
            self.answer_for_polls(request, name)

    def answer_for_polls(self, request: RunRequest, name: Json) -> None:
        """Settle a call that no open scheduler has taken."""
        if self.to_poll and isinstance(name, str) and self.to_poll(request, name):
            return
        if self.suspended and not self.open:
            request.close()
        else:
            request.fail(_not_scheduled(name))

    def is_left(self, call: Incoming) -> bool:
        """Whether no scheduler has taken it or still may; true for only one who asks."""
        is_waiting = any(call.ticket in offer.waiting for offer in self.open.copy())
        return not is_waiting and call.claim("run", object())

    def decline_if_left(self, call: Incoming) -> None:
        if self.is_left(call):
            self._close(call)


def _offers_of(life: Life) -> _Offers:
    offers = life.handlers.routes.setdefault(RUN_NOW, _Offers(life))
    assert isinstance(offers, _Offers)
    return offers


def offer_polls(life: Life, to_poll: Callable[[RunRequest, str], bool]) -> None:
    """Have the calls that no scheduler takes shown to ``to_poll``, which must not wait."""
    _offers_of(life).to_poll = to_poll
    with contextlib.suppress(InterrexError):  # a backend without calls still polls
        life.handle.set_handled(RUN_NOW, True)


def check_offered(life: Life, data: Json) -> None:
    """Raise what a caller gets if no scheduler of this election has the job."""
    job, _ = _job_and_tick(data)
    if all(offer.find(str(job)) is None for offer in _offers_of(life).open.copy()):
        raise _not_scheduled(job)


class Offer(Generic[J]):
    """The jobs of one scheduler. ``find`` takes a name in the ledger; ``wake`` must not wait."""

    def __init__(
        self, life: Life, find: Callable[[str], J | None], wake: Callable[[], object] = bool
    ) -> None:
        self.find = find
        self.wake = wake
        self.waiting: dict[int, Incoming] = {}  # by ticket
        self._life = life
        self._offers = _offers_of(life)

    def open(self) -> None:
        self._offers.open.add(self)
        self._offers.suspended.discard(self)
        with contextlib.suppress(InterrexError):  # closed or forked, which its runs report
            self._life.handle.set_handled(RUN_NOW, True)

    def suspend(self) -> None:
        """Leave calls to the next leader, until it is opened again."""
        self._offers.suspended.add(self)
        self._offers.open.discard(self)
        while self.waiting:
            self._offers.decline_if_left(self.waiting.popitem()[1])

    def close(self) -> None:
        """Let the core refuse calls, unless another scheduler or a poll takes them."""
        if self._offers.open == {self} and self._offers.to_poll is None:
            self._life.handle.set_handled(RUN_NOW, False)
        self.suspend()
        self._offers.suspended.discard(self)

    def take(self) -> Iterator[tuple[RunRequest, J]]:
        """Yield the waiting calls for this scheduler's jobs, and refuse those for nobody's."""
        for call in self.waiting.copy().values():
            request, found, name = RunRequest(self._life, call), None, None
            error: Exception | None = None
            try:
                name, request.tick = _job_and_tick(decode_value("the job name", call.data))
                found = self.find(name) if isinstance(name, str) else None
            except Exception as raised:  # of whatever job store
                error = raised
            is_mine = found is not None and call.claim("run", request)
            self.waiting.pop(call.ticket, None)
            if found is not None and is_mine:
                yield request, found
            elif not self._offers.is_left(call):
                continue
            elif error:
                request.fail(error)
            else:
                self._offers.answer_for_polls(request, name)
