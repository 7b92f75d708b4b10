"""A feed's status, and its published form, which Node and the core read too."""

from __future__ import annotations

import re
import time
from dataclasses import dataclass
from typing import Any, NamedTuple

from interrex._common.error_report import with_innermost
from interrex._common.option_values import is_whole
from interrex._feed.position import from_json, to_json

# In bytes. A published value has 64 KiB.
_MESSAGE_MAX = 4000
_CAUSE_MAX = 16_000

_CRASH_LOOP_ATTEMPTS = 4  # as in the core's feed_report.c

_NUMBERS = {
    "createdAt": "created_ms",
    "progressAt": "progress_ms",
    "completeAt": "complete_ms",
    "failingAt": "failing_ms",
    "fullAt": "full_ms",
    "untakenAt": "untaken_ms",
    "lostAt": "lost_ms",
    "sourceLostAt": "source_lost_ms",
    "rewoundAt": "rewound_ms",
    "lag": "lag_ms",
    "events": "events",
    "attempts": "attempts",
    "attemptsAt": "attempts_ms",
}
_FLAGS = {
    "isFailing": "is_failing",
    "needsProgress": "needs_progress",
    "isStopped": "is_stopped",
    "isHung": "is_hung",
    "isFull": "is_full",
    "reportsIdleness": "reports_idleness",
}


class Trouble(NamedTuple):
    cause: str
    position: str = ""  # of the event that failed, in stored form
    advice: str = ""  # leads up to the remedy
    remedy: str = ""

    def with_innermost(self, error: BaseException) -> Trouble:
        return self._replace(cause=with_innermost(self.cause, error, _MESSAGE_MAX // 2))

    def with_remedy(self, message: str) -> str:
        return f"{message}. {self.advice}: {self.remedy}" if self.remedy else message


@dataclass(slots=True)
class State:
    position: str = ""  # in stored form
    events: int = 0
    created_ms: int | None = None  # when an owner last found nothing stored
    progress_ms: int | None = None
    complete_ms: int | None = None  # every event up to this time is stored
    lag_ms: int | None = None  # as last measured
    failing_ms: int | None = None  # since when it has been published as failing
    full_ms: int | None = None  # likewise, as full
    untaken_ms: int | None = None  # since when no worker has taken the jobs that are due
    lost_ms: int | None = None  # when Redis was last found to have lost the position
    # When the source was last found to have lost events that it had counted and not delivered.
    source_lost_ms: int | None = None
    rewound_ms: int | None = None  # since when the source has gone back, and has had no new event
    error: str | None = None
    error_ms: int | None = None
    trouble: Trouble = Trouble("")  # noqa: RUF009 - it is immutable
    is_failing: bool = False
    needs_progress: bool = False  # the failure does not end because the queue answers again
    is_stopped: bool = False
    is_hung: bool = False
    is_full: bool = False
    reports_idleness: bool = False  # without that, silence may be a lack of events
    # How many owners in a row have started the source, and neither made progress nor handed over,
    # and since when.
    attempts: int = 0
    attempts_ms: int | None = None
    origin: str = ""  # what a source has noted to tell its stream from another
    counted: str = ""  # and of its latest event, while that is ahead of the position
    # The reason and the number of seeks. The next owner stores this stop if Redis lacks it,
    # because the source will not show its cause again.
    stop: tuple[str, int] | None = None

    def record(self, message: str, trouble: Trouble, at_ms: int | None) -> None:
        self.error, self.error_ms = publishable(message, _MESSAGE_MAX), at_ms
        self.trouble = trouble._replace(cause=publishable(trouble.cause, _CAUSE_MAX))

    def date_flags(self) -> None:
        self.failing_ms = (self.failing_ms or now_ms()) if self.is_failing else None
        self.full_ms = (self.full_ms or now_ms()) if self.is_full else None

    def lag(self, has_owner: bool) -> float | None:
        is_crashing = self.attempts >= _CRASH_LOOP_ATTEMPTS
        if has_owner and not (is_crashing or self.is_failing or self.is_hung or self.is_full):
            return self.lag_ms and self.lag_ms / 1000
        return self.complete_ms and max(now_ms() - self.complete_ms, 0) / 1000

    def published(self) -> dict[str, Any]:
        error = {name: text for name, text in self.trouble._asdict().items() if text}
        error.update(message=self.error, at=self.error_ms, position=to_json(self.trouble.position))
        return {
            **{name: getattr(self, field) for name, field in (_NUMBERS | _FLAGS).items()},
            "position": to_json(self.position),
            "origin": self.origin,
            "counted": self.counted,
            "lastError": None if self.error is None else error,
            "stop": self.stop and {"reason": self.stop[0], "seeks": self.stop[1]},
        }


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def position_in(value: dict[Any, Any]) -> str:
    try:
        return from_json(value.get("position"))
    except TypeError, ValueError:
        return ""


def state_of(value: dict[str, Any]) -> State:
    """Read what any member may have published; a field of the wrong type counts as absent."""
    state = State(position_in(value))
    for name, field in _NUMBERS.items():
        if _is_count(value.get(name)):
            setattr(state, field, value[name])
    for name, field in _FLAGS.items():
        setattr(state, field, value.get(name) is True)
    state.origin = str(value.get("origin") or "")
    state.counted = str(value.get("counted") or "")
    match value.get("stop"):
        case {"reason": str(reason), "seeks": int(seeks)}:
            state.stop = (reason, seeks)
    match value.get("lastError"):
        case {"message": str(message), "at": at, **error}:
            texts = (error.get(name) for name in ("cause", "advice", "remedy"))
            cause, advice, remedy = (it if isinstance(it, str) else "" for it in texts)
            trouble = Trouble(cause, position_in(error), advice, remedy)
            state.record(message, trouble, at if _is_count(at) else None)
    return state


def _is_count(value: object) -> bool:
    return is_whole(value) and 0 <= value < 2**53


def publishable(text: str, size: int) -> str:
    masked = re.sub(r"://\S*@", "://***@", text[: 2 * size])
    encoded = re.sub(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]", "?", masked).encode(errors="replace")
    rest = "... (the log has the rest)" if len(encoded) > size else ""
    return encoded[:size].decode(errors="ignore") + rest
