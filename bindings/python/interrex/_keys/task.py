"""One key under one leadership of its partition, until it is removed: its supervisor's `Host`.

It decides when the key's function may be called and when it has to end. Subclasses make the calls,
in a thread or a task. All state is guarded by the lock of `Keys`, which the supervisor shares.
"""

from __future__ import annotations

import contextlib
import reprlib
from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Literal, TypeVar

from interrex._errors import InterrexError
from interrex._keys.agenda import Bell
from interrex._keys.open_calls import CALLS_SHARE, OpenCalls
from interrex._member.life import Life
from interrex._member.process import Waiting
from interrex._member.work import CurrentWork, Work
from interrex._supervision.supervised import ElectionHost, Scope
from interrex._supervision.supervisor import Cause, Move, Run, Supervisor
from interrex._types import Key

if TYPE_CHECKING:
    from interrex._keys.runner import Runner, Shard

W = TypeVar("W", bound=Waiting)
Count = Literal["running", "failing"]
_FAILURES_MAX = 3  # without a start; calls then no longer wait for it
_HUNG = "has not returned after its abort"


def _failing(error: InterrexError) -> str:
    return f"keeps failing: {repr(error.__cause__) if error.__cause__ else error}"


class KeyWork(Work):
    """Work of a partition for one of its keys."""

    def __init__(self, life: Life, text: str) -> None:
        super().__init__(life)
        self._text = text

    def describe(self, outer: CurrentWork | None) -> CurrentWork:
        return replace(super().describe(outer), key=self._text)


class _KeyScope(Scope):
    def __init__(self, runner: Runner, shard: Shard, key: Key, text: str) -> None:
        super().__init__(shard.election._wait, f"the task of key {reprlib.repr(key)}", text, "key")
        self._runner = runner
        self._index = shard.index
        self._key = key

    def emit(self, error: InterrexError) -> None:
        self._runner.group.report("error", error, self._index, self._key)

    def note_failing(self, is_failing: bool) -> None:
        self._runner.group.note_failing(is_failing)

    def warn_once(self, story: str, code: str) -> None:
        if code not in self._runner.warned:
            self._runner.warned.add(code)
            text = f"the task of key {reprlib.repr(self._key)} {story}"
            self._runner.group.warn(text, code, self._index, self._key)

    def note_early_return(self) -> None:
        self.warn_once(
            "has returned while the key is still owned, and is not called again until the key "
            "moves: wait for leadership.draining before returning, or raise to be restarted",
            "STATE",
        )

    def judge(self, *, is_hung: bool) -> Move:
        """One key never moves its partition."""
        return Move.NO_RIVAL


class _KeySupervisor(Supervisor):
    __slots__ = ()
    _host: KeyTask[Any]

    def note_report(self, run: Run) -> None:
        with self._lock:
            self.note_progress(run)
            if run is self._run and not run.is_aborted:
                self._host.started()


class KeyTask(ElectionHost[W]):
    """The states are: wanted, waiting for calls of `handle`, draining, and over."""

    scope: _KeyScope
    bell_class: type[Bell]
    is_wanted = True
    is_draining = False
    has_started = False
    is_awaited_by_call = False
    refusal: str | None = None  # why calls do not wait for its start
    _failures = 0  # since it last started
    _is_over = False
    _is_called = False
    _has_exited = False
    _is_parked = False  # its turn came during the drain, so it starts only if a call needs it
    _needed_by: OpenCalls | None = None  # during the drain
    _is_working = True
    _calls = 0  # of `handle`, in progress
    _counted: Count | None = None
    _run: Run | None = None  # the latest
    _cancel_timer: Callable[[], None] | None = None  # of its back-off, start, calls or drain

    def __init__(self, runner: Runner, shard: Shard, text: str, key: Key) -> None:
        wait: Any = shard.election._wait
        super().__init__(wait, _KeyScope(runner, shard, key, text), shard.token)
        self.key = key
        self.bell = self.bell_class()  # rung at each change that its function or restart waits for
        self._text = text
        self._runner = runner
        self._shard = shard
        self._lock = runner.lock
        self.supervisor = _KeySupervisor(runner.policy, self, runner.lock)

    def spawn(self) -> None:
        """Begin to supervise in a thread or task, which calls `exited` last."""
        raise NotImplementedError

    # For the runner, the pacer and calls, which hold the lock.

    def start(self) -> None:
        if previous := self._runner.spawned.get(self._text):
            previous.supervisor.check()  # its exit starts this one
        else:
            self.note_working(True)
            self._runner.pacer.enter(self)

    def take_turn(self) -> None:
        spawned = self._runner.spawned
        if self._text in spawned:
            self.bell.ring()
            return
        try:
            self.spawn()
            spawned[self._text] = self
        except RuntimeError as error:  # no thread can be started
            self.queue_after(self.supervisor.end(self.supervisor.begin(), error))

    def drain(self) -> None:
        """Tell it to return, but only after the calls in progress, which use what it holds."""
        if self.is_wanted:
            self._unwant()
            if self._calls:
                self._after(CALLS_SHARE * self._runner.policy.drain_limit, self._drain)
            else:
                self._drain()

    def drain_now(self) -> None:
        self.drain()
        self._drain()

    def end(self) -> None:
        """Abort it, and let no drain wait for it any more."""
        if self.is_wanted:
            self._unwant()
        self.is_draining = self._is_over = True
        self._after(None)
        self._shard.leaving.discard(self)
        self._work.release()
        self._revoke("the task of its key has ended")
        self.abort()

    def hurry(self) -> None:
        self.is_awaited_by_call = True
        self._runner.pacer.hurry(self)

    def can_start(self, calls: OpenCalls) -> bool:
        return calls.token == self.token and (self._is_parked or not self._has_exited)

    def start_in_drain(self, calls: OpenCalls) -> None:
        self._needed_by = calls
        self.hurry()
        if self._has_exited:
            self._has_exited = False
            self.start()

    def add_calls(self, count: int) -> None:
        self._calls += count
        if not self._calls and not self.is_wanted:
            self._drain()

    # For the thread or task.

    def begin(self) -> bool:
        with self._lock:
            work = self._work = KeyWork(self._wait.life, self._text)
            if not self.is_wanted:
                return False
            is_needed = self._needed_by is not None and self._needed_by.is_open
            self._is_parked = work.begin(joins_drain=is_needed) != self.token
            return not self._is_parked

    def attach(self, run: Run, leadership: Any) -> None:
        """Make that leadership this call's own."""
        with self._lock:
            self._work.leadership, leadership._run, leadership._task = leadership, run, self
            self._run, self._is_called = run, True
            if self._is_over:
                self.end()
            elif self.is_wanted:
                self._after(self._runner.start_limit, self._started_late)
            self._count()

    def finish(self) -> None:
        with self._lock:
            super().finish()
            self._is_called = False
            self._count()

    def queue_after(self, seconds: float | None) -> None:
        with self._lock:
            if self.is_wanted:
                self._after(seconds, lambda: self._runner.pacer.enter(self))

    def may_restart(self) -> bool:
        """Whether the pause before a restart is over, or has lost its purpose."""
        return not self.is_wanted or self in self._runner.pacer.starting

    def exited(self) -> None:
        runner = self._runner
        with self._lock:
            del runner.spawned[self._text]
            self._has_exited = True
            if self.is_wanted:
                self.has_started = False
                with contextlib.suppress(InterrexError):  # closed
                    if not self.is_ending():  # it has returned early, or was cancelled
                        self.started()
                        self.note_working(False)
                self._end_start()
                self._tell_calls()
            elif self.is_draining:
                self.end()
            if successor := self._successor():
                successor.start()
            if runner.is_closed:
                runner.agenda.wake()

    # For the supervisor.

    def started(self) -> None:
        if self.is_wanted and not self.has_started:
            self.has_started, self._failures, self.refusal = True, 0, None
            self._end_start()
            self._tell_calls()

    def is_ending(self) -> bool:
        return not self.is_wanted or super().is_ending()

    def is_awaited(self) -> bool:
        return self._successor() is not None

    def later(self, seconds: float, call: Callable[[], None]) -> Callable[[], None]:
        return self._runner.agenda.later(seconds, call)

    def abort(self) -> None:
        self.bell.ring()

    def note_working(self, is_working: bool) -> None:
        self._is_working = is_working
        self._count()

    def report_overdue(self) -> None:
        text = f"{self.scope.what} cannot start, because its previous call has not returned"
        error = InterrexError(text, "STATE")
        if successor := self._successor():
            successor._refuse_calls(_failing(error))
        self.report(error, None)

    def give_up(self, cause: Cause) -> None:
        self._refuse_calls(_HUNG)
        super().give_up(cause)

    def keep_away(self) -> None:
        """Keep the partition, and count the key as failing until this call has returned."""
        if successor := self._successor():
            successor.note_working(False)
            if successor.refusal is None:
                self.report_overdue()
                successor._refuse_calls(_HUNG)

    def report(self, error: InterrexError, delay: float | None) -> None:
        self.has_started = False
        # What an aborted call goes on to raise is no further failure.
        if delay is not None or self._run is None or self._run.revoked is None:
            self._failures += 1
        if self._failures >= _FAILURES_MAX or (delay or 0) > self._runner.start_limit:
            self._refuse_calls(_failing(error))
        if self.is_wanted:
            self._end_start()
        self._revoke("this call of its key's task has failed")
        self.bell.ring()
        super().report(error, delay)

    # Changes of state.

    def _successor(self) -> KeyTask[Any] | None:
        shard = self._runner.shards.get(self._shard.index)
        found = shard.tasks.get(self._text) if shard else None
        return None if found is self else found

    def _started_late(self) -> None:
        if self._runner.is_paced or self.is_awaited_by_call:
            self.scope.warn_once(
                f"has not reported its start within {self._runner.start_limit:g} s, and now counts "
                "as started. Calls and other starts wait for that: call leadership.progress() once "
                "the task is ready, or raise start_limit",
                "TIMEOUT",
            )
        self.started()

    def _unwant(self) -> None:
        self.is_wanted = False
        self._shard.leaving.add(self._shard.tasks.pop(self._text))
        self._end_start()
        self._tell_calls()
        self._count()

    def _drain(self) -> None:
        if self.is_draining:
            return
        self.is_draining = True
        if self._runner.spawned.get(self._text) is self:
            # The core limits the drain of a whole partition.
            self._after(None if super().is_ending() else self._runner.policy.drain_limit, self.end)
            self.bell.ring()
        else:
            self.end()

    def _end_start(self) -> None:
        self._after(None)
        self._runner.pacer.leave(self)

    def _refuse_calls(self, story: str) -> None:
        self.refusal = f"{self.scope.what} {story}"
        self._tell_calls()

    def _tell_calls(self) -> None:
        if self.is_awaited_by_call:
            self.is_awaited_by_call = False
            self._runner.group.ring()

    def _revoke(self, why: str) -> None:
        if self._run is not None:
            self._run.revoked = why

    def _after(self, seconds: float | None, call: Callable[[], None] | None = None) -> None:
        if self._cancel_timer is not None:
            self._cancel_timer()
        self._cancel_timer = self.later(seconds, call) if call and seconds is not None else None

    def _count(self) -> None:
        state: Count | None = None
        if self.is_wanted:
            state = "failing" if not self._is_working else "running" if self._is_called else None
        if state != self._counted:
            was, self._counted = self._counted, state
            self._runner.group.keys.count(was, state)
