"""A feed's status, which its owner publishes as the value of the feed's election.

Standbys, the status page, the metrics and the command find it there. It is for people: a feed never
resumes from it.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from interrex._common.option_values import is_whole
from interrex._errors import InterrexError
from interrex._feed.position import from_json, to_json
from interrex._member.requests import Pending
from interrex._member.tasks import Tasks
from interrex._types import Event, Json

_PUBLISH_EVERY_S = 1.0
_MESSAGE_MAX = 300


@dataclass(frozen=True, slots=True)
class State:
    position: str = ""  # in stored form
    created_ms: int | None = None  # when an owner last found nothing stored
    progress_ms: int | None = None
    error: str | None = None
    error_ms: int | None = None
    is_failing: bool = False
    is_full: bool = False


def _now_ms() -> int:
    return time.time_ns() // 1_000_000


def _time_of(value: object) -> int | None:
    return value if is_whole(value) and 0 < value < 2**53 else None


def _publishable(text: str) -> str:
    masked = re.sub(r"://\S*@", "://***@", text[: 10 * _MESSAGE_MAX])
    return masked[:_MESSAGE_MAX].encode(errors="replace").decode()


def _state_of(value: dict[str, Any]) -> State:
    """Read what any member may have published; a field of the wrong type counts as absent."""
    state = State(
        created_ms=_time_of(value.get("createdAt")),
        progress_ms=_time_of(value.get("progressAt")),
        is_failing=value.get("isFailing") is True,
        is_full=value.get("isFull") is True,
    )
    with contextlib.suppress(TypeError, ValueError):
        state = replace(state, position=from_json(value.get("position")))
    match value.get("lastError"):
        case {"message": str(message), "at": at}:
            state = replace(state, error=_publishable(message), error_ms=_time_of(at))
    return state


class Report:
    def __init__(self, wait: Tasks, key: str, on_replay: Callable[[], None]) -> None:
        self._on_replay = on_replay
        self.state = State()
        self._wait = wait
        self._key = key
        self._is_changed = False
        self._pending: Pending | None = None
        self._timer: asyncio.Handle | None = None  # until the next publish is allowed
        wait.life.observers.append(self._observe)

    def note(self, **changes: Any) -> None:
        state = replace(self.state, **changes)
        if state != self.state:
            self.state = state
            self.publish_soon()

    def note_progress(self, position: str) -> None:
        self.note(position=position, progress_ms=_now_ms(), is_failing=False)

    def note_creation(self) -> None:
        self.note(created_ms=_now_ms())

    def note_error(self, text: str) -> None:
        self.note(error=_publishable(text), error_ms=_now_ms(), is_failing=True)

    def adopt(self, value: Json) -> None:
        """Take the last owner's report. What is known stays if the election's store has lost it."""
        if isinstance(value, dict) and value.get("feed") == 1 and value.get("key") == self._key:
            state = _state_of(value)
            if self.state.progress_ms and state.created_ms not in (None, self.state.created_ms):
                self._on_replay()
            self.state = state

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

    def _observe(self, event: Event) -> None:
        if event.kind == "value" and self._wait.life.token_in_force() is None:
            self.adopt(event.value)

    def _is_unconfirmed(self) -> bool:
        try:
            if self._pending is not None:
                self._pending.answer(_PUBLISH_EVERY_S)
        except InterrexError as error:
            return error.code != "UNSUPPORTED"
        return False

    def _value(self) -> Json:
        state = self.state
        error = {"message": state.error, "at": state.error_ms}
        return {
            "feed": 1,
            "key": self._key,
            "createdAt": state.created_ms,
            "position": to_json(state.position),
            "progressAt": state.progress_ms,
            "lastError": None if state.error is None else error,
            "isFailing": state.is_failing,
            "isFull": state.is_full,
        }
