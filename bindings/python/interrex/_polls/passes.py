"""One poll's passes. The core records them, raises the alarm and knows what operators ask for."""

from __future__ import annotations

import contextlib
import enum
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any, override

from interrex._calls.run_now import RunRequest
from interrex._common.background import LOGGER
from interrex._common.error_report import summary_of
from interrex._common.option_values import NOT_FOR_C
from interrex._errors import ElectionTimeout, InterrexError
from interrex._interrex import Handle, now
from interrex._member.process import Waiting
from interrex._supervision.supervised import Scope
from interrex._supervision.supervisor import Policy, Run, Supervisor

_FREE, _PAUSED, _UNREAD = range(3)  # as irx_poll_hold
_ASK_S = {_PAUSED: 0.25, _UNREAD: 0.002}  # the core answers from memory


class _Event(enum.IntEnum):
    """As irx_pass_event."""

    BEGAN = 0
    PROGRESSED = 1
    DONE = 2
    FAILED = 3


@dataclass(eq=False)
class Request:
    """A request for one pass, by `run_now` or by a test."""

    call: RunRequest | None = None
    is_done: bool = False
    error: BaseException | None = None


@dataclass
class Poll:
    name: str
    fn: Callable[[Any], Any]
    policy: Policy
    stops: int  # of its election, when it was added
    awaits_ledger: bool
    is_stopped: bool = False
    requests: list[Request] = field(default_factory=list)

    def is_due(self) -> bool:
        """Whether its interval or its pause ends early."""
        calls = (it.call for it in self.requests.copy())
        return self.is_stopped or any(call is None or not call.is_aborted for call in calls)

    def hold(self, handle: Handle) -> float | None:
        """Return when to ask again, in seconds, or None if a pass may begin."""
        hold = _FREE if self.is_due() else handle.poll_hold(self.name)
        return _ASK_S.get(hold) if self.awaits_ledger or hold == _PAUSED else None

    def decline_calls(self) -> None:
        """Leave them to the next leader."""
        for request in self.requests.copy():
            if request.call is not None:
                with contextlib.suppress(ValueError):  # a pass has taken it meanwhile
                    self.requests.remove(request)
                    request.call.close()

    @contextlib.contextmanager
    def answering(self, wait: Waiting) -> Iterator[None]:
        """Tell a caller that this pass has begun, and a test how it has ended."""
        requests = []
        with contextlib.suppress(IndexError):
            while True:
                requests.append(self.requests.pop())
        for call in filter(None, (it.call for it in requests)):
            if call.commit():
                call.started()
            else:
                call.close()
        try:
            yield
        except Exception as error:
            for request in requests:
                request.error = error
            raise
        finally:
            for request in requests:
                request.is_done = True
                wait.wake()


class PollScope(Scope):
    def __init__(self, wait: Waiting, poll: Poll) -> None:
        super().__init__(wait, f'poll "{poll.name}"', poll.name)

    @override
    def note_working(self, is_working: bool) -> None:
        """Do nothing: the core decides when a poll is failing."""

    @override
    def resign(self, *, after_jobs: bool = False) -> None:
        LOGGER.warning("%s: resigning so that another instance can take over", self.what)
        super().resign(after_jobs=after_jobs)


class PollSupervisor(Supervisor):
    """Tells the core of each pass, and aborts one on request."""

    __slots__ = ("_handle", "_poll", "_report")

    def __init__(self, poll: Poll, host: Any, handle: Handle) -> None:
        super().__init__(poll.policy, host)
        self._poll = poll
        self._handle = handle
        self._report: Callable[[InterrexError, None], None] = host.report

    @override
    def begin(self) -> Run:
        self._note(_Event.BEGAN)
        return super().begin()

    @override
    def end(
        self, run: Run, error: BaseException | None, *, is_cancelled: bool = False
    ) -> float | None:
        with self._lock:
            if error is None and not is_cancelled and not run.is_aborted:
                self._note(_Event.DONE)
            return super().end(run, error, is_cancelled=is_cancelled)

    @override
    def note_progress(self, run: Run) -> None:
        with self._lock:
            if run is self._run and not run.is_aborted:
                self._note(_Event.PROGRESSED)
            super().note_progress(run)

    @override
    def check(self) -> None:
        with self._lock:
            run = self._run
            is_live = run is not None and not run.is_aborted and not self._host.is_ending()
            if run and is_live and self._handle.poll_is_aborted(self._poll.name):
                self._abort(run)
            super().check()

    def _abort(self, run: Run) -> None:
        run.stalled_at, run.revoked = now(), "the pass was aborted on request"
        error = InterrexError(run.revoked, "CANCELLED")
        self._note_failure(error)
        self._count_failure(0.0)
        self._report(InterrexError(f'poll "{self._poll.name}": {error}', "CANCELLED"), None)
        self._host.abort()

    @override
    def _failed(self, run: Run, error: BaseException) -> float | None:
        self._note_failure(error)
        return super()._failed(run, error)

    @override
    def _stall(self, run: Run, timeout: float) -> None:
        text = f"the pass made no progress for {timeout:g} s, and was aborted"
        self._note_failure(ElectionTimeout(text, "TIMEOUT"))
        super()._stall(run, timeout)

    def _note_failure(self, error: BaseException) -> None:
        self._note(_Event.FAILED, type(error).__name__, NOT_FOR_C.sub("?", summary_of(error)))

    def _note(self, event: _Event, *texts: str) -> None:
        if not self._poll.is_stopped:  # another poll may have its name by now
            self._handle.poll_note(self._poll.name, event, *texts)
