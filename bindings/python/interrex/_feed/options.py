"""A feed's options, with the defaults and limits that they have in Node."""

from __future__ import annotations

import contextlib
import math
from dataclasses import dataclass
from typing import Any

from interrex._common.option_values import _converted, _trimmed, is_whole, refusal
from interrex._feed.item import Source
from interrex._supervision.supervisor import Policy, is_duration

Seconds = float | str
Count = int | str | None


@dataclass(frozen=True, slots=True)
class Plan:
    """What the application has asked for."""

    name: str
    source: Source
    policy: Policy
    max_waiting: float
    requires_position: bool | None
    allows_two_readers: bool

    @property
    def title(self) -> str:
        return f'the feed "{self.name}"'


def _unquoted(setting: str) -> str:
    """Drop the quotes and whitespace that an environment file can leave, as an election does."""
    return str(_trimmed(setting, is_name=False))


def read_takeover(given: object) -> object:
    word = _unquoted(given) if isinstance(given, str) else given
    if word not in (None, "fast", "safe"):
        raise refusal("takeover", given, "it must be 'fast', 'safe' or None")
    return word


def election_options(candidate: object, takeover: object, parent: dict[str, Any]) -> dict[str, Any]:
    """Return where the feed's election differs from its parent."""
    own: dict[str, Any] = {} if candidate is None else {"candidate": candidate}
    is_fast = read_takeover(takeover) == "fast"
    if is_fast:
        own["takeover"] = "fast"
    # A steady lease is long so as to outlast the store's outages, which a fast one does not try.
    if is_fast and _converted("word", parent.get("profile")) == "steady":
        own.update(profile=None, heartbeat=None, timeout=None)
    return own


def read_flag(option: str, given: object) -> bool | None:
    flag = _converted("flag", given)
    if flag is None or isinstance(flag, bool):
        return flag
    raise refusal(option, given, "it must be True or False")


def read_name(name: object) -> str:
    if not isinstance(name, str) or not name or name != name.strip():
        rule = "it must be a str without spaces at its ends: the position is stored under it"
        raise refusal("name", name, rule)
    return name


def read_count(option: str, given: Count | float) -> int | None:
    with contextlib.suppress(ValueError):
        count = int(_unquoted(given)) if isinstance(given, str) else given
        if count is None or (is_whole(count) and count >= 1):
            return None if count is None else int(count)
    raise refusal(option, given, "it must be a whole number above 0, or None for no limit")


def read_max_waiting(given: float | str | None) -> float | None:
    """Unlike None, infinity also says that the workers are not checked."""
    with contextlib.suppress(ValueError):
        if (float(_unquoted(given)) if isinstance(given, str) else given) == math.inf:
            return math.inf
    return read_count("max_waiting", given)


def _read_seconds(option: str, given: Seconds) -> float:
    with contextlib.suppress(ValueError):
        seconds = float(_unquoted(given)) if isinstance(given, str) else given
        if is_duration(seconds):
            return seconds
    raise refusal(option, given, "it must be a number of seconds above 0")


def _read_optional(option: str, given: Seconds | None) -> float | None:
    return None if given is None else _read_seconds(option, given)


def read_policy(
    restart_delay: Seconds | None,
    max_restart_delay: Seconds | None,
    resign_after: Count,
    reset_after: Seconds,
    progress_timeout: Seconds | None,
) -> Policy:
    longest = _read_optional("max_restart_delay", max_restart_delay)
    first = _read_optional("restart_delay", restart_delay) or min(0.25, longest or 0.25)
    if longest is not None and longest < first:
        raise refusal("max_restart_delay", max_restart_delay, "it must be at least restart_delay")
    return Policy(
        restart_delay=first,
        max_restart_delay=longest or max(10.0, first),
        resign_after=read_count("resign_after", resign_after),
        reset_after=_read_seconds("reset_after", reset_after),
        progress_timeout=_read_optional("progress_timeout", progress_timeout),
        patience=5.0,
    )
