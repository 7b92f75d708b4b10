"""A feed's status, which its owner publishes as the value of the feed's election.

Standbys, the status page, the metrics and the command find it there. It is for people: a feed never
resumes from it.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable
from typing import Any

from interrex._errors import InterrexError
from interrex._feed.memory import Memory
from interrex._feed.position import decode, describe
from interrex._feed.state import State, Trouble, now_ms, state_of
from interrex._feed.store import Mark, Stored
from interrex._interrex import now
from interrex._member.requests import Pending
from interrex._types import Event, Json
from interrex.aio import Election

_PUBLISH_EVERY_S = 1.0
_IDLE_PUBLISH_S = 30.0  # so that the death of an idle owner does not show as hours of lag


class Report:
    def __init__(
        self, election: Election, key: str, title: str, warn: Callable[[InterrexError], None]
    ) -> None:
        self.state = State()
        self.memory = Memory(election._wait, key, election.meta)
        self._election = election
        self._wait = election._wait
        self._key = key
        self._title = title
        self._author = ""
        self._warn = warn
        self._term = 0  # in which this instance last read the position
        self._attempt_term = 0  # in which it last counted an attempt
        self._is_counted = False  # that attempt is still in the count
        self._has_ended = False  # the state has an error that is this instance's alone
        self._is_changed = False
        self._is_sought = False  # the published remedy may be that seek, and would repeat jobs
        self._published_at = 0.0
        self._pending: Pending | None = None
        self._timer: asyncio.Handle | None = None  # until the next publish is allowed
        election._life.observers.append(self._observe)

    @property
    def failed(self) -> str:
        return f"{self._title} failed after {describe(decode(self.state.position))}"

    def note(self, **changes: Any) -> None:
        for name, value in changes.items():
            if getattr(self.state, name) != value:
                setattr(self.state, name, value)
                self.publish_soon()

    def note_stored(self, stored: Stored, term: int) -> None:
        known, mark = self.memory.mark, Mark(stored.seeks, stored.events, stored.position)
        lost = self.memory.note(mark, term)
        if known and (mark.seeks > known.seeks or mark.events > known.events):
            self.forget_attempts()
        if (term, mark) != (self._term, known):  # a stopped feed reads the same every second
            self.publish_soon()
        self._term = term
        self.note(position=mark.position, events=mark.events - int(stored.starts or 0))
        if lost:
            self._tell_of_loss(lost, mark)
        elif known and mark.seeks > known.seeks:
            self._is_sought = True
            self.note(needs_progress=False, lag_ms=None, complete_ms=None)
            self.note(origin="", counted="", rewound_ms=None)
        elif known and mark.events > known.events:
            self.note(needs_progress=False, rewound_ms=None)

    def note_warning(self, cause: str) -> None:
        message = f"{self._title} continues: {cause}"
        self._record(message, Trouble(cause))
        self._warn(InterrexError(message, "STATE"))

    def note_running(self) -> None:
        """Note that the queue lets the source run. Its own stop or failure ends with progress."""
        lasts = self.state.needs_progress
        self.note(is_stopped=self.state.is_stopped and lasts, stop=None, is_failing=lasts)
        if self._is_sought:
            self._is_sought = False
            self.publish()

    def note_recovery(self) -> None:
        self.note(is_failing=False, is_stopped=False, needs_progress=False, is_hung=False)
        self.forget_attempts()

    def count_attempt(self, term: int) -> None:
        """Count this owner before its source runs, because it cannot report its own crash."""
        if term != self._attempt_term:
            self._attempt_term, self._is_counted = term, True
            since_ms = self.state.attempts_ms if self.state.attempts else now_ms()
            self.note(attempts=self.state.attempts + 1, attempts_ms=since_ms)
            self.publish()

    def withdraw_attempt(self) -> None:
        """Note the end of the source's call: no crash, if this instance still owns the feed."""
        token = self._wait.life.token_in_force()
        if self._is_counted and token and token.term == self._attempt_term:
            self.state.attempts -= 1
            self._is_changed = True  # published with the error or at the handover
        self._is_counted = False

    def forget_attempts(self) -> None:
        self._is_counted = False
        self.note(attempts=0)

    def note_caught_up(self, at_ms: int) -> None:
        self.state.complete_ms = at_ms
        self.note(lag_ms=0)
        if self.state.is_full or now() - self._published_at >= _IDLE_PUBLISH_S:
            self.publish_soon()

    def note_hang(self, seconds: float) -> None:
        if not self.state.is_hung:
            self.note(is_hung=True)
            text = (
                f"the source of {self._title} has neither yielded nor reported progress for "
                f"{seconds:g} s. To restart a source that hangs, set progress_timeout"
            )
            self._warn(InterrexError(text, "TIMEOUT"))

    def note_error(self, trouble: Trouble, *, needs_progress: bool) -> None:
        self._record(f"{self.failed}: {trouble.cause}", trouble)
        self.note(is_failing=True, needs_progress=needs_progress or self.state.needs_progress)
        if needs_progress:
            self.note(is_stopped=False)

    def note_stop(self, trouble: Trouble, *, needs_progress: bool) -> None:
        if not self.state.is_stopped:  # a stop is not dated by the failures before it
            self.state.failing_ms = None
        self.note_error(trouble, needs_progress=False)
        self.note(is_stopped=True, needs_progress=needs_progress, is_full=False, is_hung=False)
        self.forget_attempts()
        self.publish()  # the command checks the printed seek against the published report

    def note_end_of_election(self, error: InterrexError) -> None:
        self._has_ended = True
        self.note_error(Trouble(f"its election has ended: {error}"), needs_progress=False)

    def adopt(self, value: Json) -> None:
        """Take the last owner's report. What is known stays if the election's store has lost it."""
        if not isinstance(value, dict) or value.get("feed") != 1 or value.get("key") != self._key:
            return
        if value.get("author") == self._author:  # the state is that, or newer
            return
        before, self.state, self._has_ended = self.state, state_of(value), False
        self.state.stop = self.state.stop or before.stop
        loss = self.memory.adopt(value)
        if before.progress_ms and self.state.created_ms not in (None, before.created_ms):
            self._tell(
                f"had reached {describe(decode(before.position))}, but the server has lost that, "
                "and a new instance has started from the beginning. Set the position if those jobs "
                "must not be added again"
            )
        elif loss:
            self._tell_of_loss(*loss)

    def publish_soon(self) -> None:
        self._is_changed = True
        if self._timer is None and self._wait.life.token_in_force():
            self._timer = asyncio.get_running_loop().call_soon(self.publish)

    def publish(self) -> None:
        """Publish any change now, as the owner does before a handover."""
        self.rest()
        token = self._wait.life.token_in_force()
        if token is None or not (self._is_changed or self._is_unconfirmed()):
            return
        self._timer = asyncio.get_running_loop().call_later(_PUBLISH_EVERY_S, self.publish)
        self._published_at = now()
        self.state.date_flags()
        # Not by Election.publish, which would count as progress of the supervised call.
        request = self._wait.life.conversation.publish(self._value(), token.term)
        try:
            self._pending, self._is_changed = self._wait.ask(request), False
        except InterrexError as error:
            self._is_changed = error.code != "UNSUPPORTED"

    def rest(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = None

    def _tell_of_loss(self, *marks: Mark) -> None:
        later, earlier = (describe(decode(mark.position)) for mark in marks)
        self._tell(
            f"went back from {later} to {earlier}, so the jobs in between are added again. The "
            f"server no longer has {later}, as after a restart from a snapshot or a failover. If "
            "the source has gone back too, the events that it lost get no job"
        )

    def _tell(self, story: str) -> None:
        """Report a loss that the feed runs on from."""
        self._record_loss(story)
        self._warn(InterrexError(f"{self._title} {story}", "STATE"))
        # Only the owner can put it into the status, and it may know nothing of the loss.
        if self._wait.life.token_in_force() is None:
            with contextlib.suppress(InterrexError):
                self._wait.ask(self._wait.life.conversation.send("leader", {"feedLoss": story}))

    def _record_loss(self, story: str) -> None:
        self.state.lost_ms = now_ms()
        self._record(f"{self._title} {story}", Trouble(f"it {story}"))

    def _record(self, message: str, trouble: Trouble) -> None:
        position = trouble.position or self.state.position
        self.state.record(message, trouble._replace(position=position), now_ms())
        self.publish_soon()

    def _observe(self, event: Event) -> None:
        if event.kind == "value" and self._wait.life.token_in_force() is None:
            self.adopt(event.value)
        elif event.kind == "message" and not self.state.is_failing:
            match event.data:
                case {"feedLoss": str(story)}:
                    self._record_loss(story)
        elif event.kind == "leader" and event.leader:
            self.memory.share()
            if self._has_ended and self._wait.life.token_in_force() is None:
                self.adopt(self._election.value)

    def _is_unconfirmed(self) -> bool:
        try:
            if self._pending is not None:
                self._pending.answer(_PUBLISH_EVERY_S)
        except InterrexError as error:
            return error.code != "UNSUPPORTED"
        return False

    def _value(self) -> Json:
        self._author = self._election.id or ""
        head = {"feed": 1, "key": self._key, "author": self._author}
        return {**head, **self.state.published(), "memory": self.memory.published()}
