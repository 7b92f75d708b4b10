"""Describes an application's own schedule class in a text that is the same in every process."""

from __future__ import annotations

import contextlib
import enum
import hashlib
import re
import weakref
from collections.abc import Callable, Container, Mapping
from datetime import date, time, timedelta, tzinfo
from numbers import Number
from typing import Any

ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")

# Any other string may be a secret, and the text is stored and logged.
_CALENDAR = re.compile(r"(\d{1,4}(?!\d)|[-*/,:? ]|mon|tue|wed|thu|fri|sat|sun)*", re.IGNORECASE)
_UTC = ("UTC", "Etc/UTC", "GMT", "Etc/GMT")
_DEPTH_MAX = 4
_first_seen: dict[int, str] = {}

Known = Callable[[Any], str | None]


def zone_suffix(zone: object) -> str:
    return "" if str(zone) in _UTC else f" in {ADDRESS.sub('', str(zone))}"


def state_of(schedule: object, known: Known, omit: Container[str] = ()) -> str:
    """Return its class and its attributes as first seen, since it may count or cache in them.

    ``known`` describes the scheduler's own classes, and returns None for any other value.
    """
    text = _first_seen.get(id(schedule))
    if text is None:
        fields = sorted(item for item in _attributes(schedule).items() if item[0] not in omit)
        shown = ", ".join(f"{name}={_shown(value, known, _DEPTH_MAX)}" for name, value in fields)
        text = f"{type(schedule).__name__}({shown})"
        with contextlib.suppress(TypeError):  # its slots allow no weak reference
            weakref.finalize(schedule, _first_seen.pop, id(schedule), None)
            _first_seen[id(schedule)] = text
    return text


def _attributes(value: object) -> dict[str, Any]:
    state: Any = object.__getstate__(value)  # with slots it is a pair
    parts = state if isinstance(state, tuple) else (state,)
    return {name: each for part in parts if part for name, each in part.items()}


def _shown(value: Any, known: Known, depth: int) -> str:
    def inner(each: Any) -> str:
        return _shown(each, known, depth - 1) if depth else "..."

    if value is None or isinstance(
        value, Number | date | time | timedelta | tzinfo | enum.Enum | range
    ):
        return ADDRESS.sub("", str(value))
    if isinstance(value, str):
        digest = hashlib.sha256(value.encode(errors="replace")).hexdigest()[:8]
        return repr(value) if _CALENDAR.fullmatch(value) else f"#{digest}"
    if isinstance(value, Mapping):
        value = {f"{inner(key)}: {inner(each)}" for key, each in value.items()}
        return f"{{{', '.join(sorted(value))}}}"
    if isinstance(value, set | frozenset):
        return f"{{{', '.join(sorted(map(inner, value)))}}}"
    if isinstance(value, list | tuple):
        return f"[{', '.join(map(inner, value))}]"
    return known(value) or type(value).__name__
