"""Values as members exchange them: JSON in UTF-8, which every language's binding reads.

What JSON has no form for is refused where it is given, rather than changed on the way; a tuple
alone becomes a list. What comes in was written by others and need not be JSON.
"""

from __future__ import annotations

import contextlib
import json
import sys
import threading
from collections.abc import Callable
from typing import Never, TypeVar

from interrex._types import Json

T = TypeVar("T")

DEPTH_MAX = 1000
_TOO_DEEP = f"nested too deeply, and the limit is {DEPTH_MAX} levels"
_RAISING_LIMIT = threading.RLock()


def encode(what: str, value: Json) -> bytes:
    """Return the bytes of ``value``; a TypeError says what in it JSON can't carry."""
    try:
        text = _with_room(
            lambda: json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
        )
        _check(value)
        return text.encode()
    except RecursionError as error:
        raise TypeError(f"{what}: cannot be serialized as JSON: it is {_TOO_DEEP}") from error
    except UnicodeEncodeError as error:
        raise TypeError(
            f"{what}: cannot be serialized as JSON: a str contains a lone surrogate"
        ) from error
    except (TypeError, ValueError) as error:
        raise TypeError(f"{what}: cannot be serialized as JSON: {error}") from error


def decode(data: bytes) -> Json:
    """Return the value that ``data`` is the JSON of; a ValueError says why it is none."""
    try:
        return _with_room(lambda: json.loads(data.decode(), parse_constant=_refuse_constant))
    except RecursionError as error:
        raise ValueError(_TOO_DEEP) from error


def _with_room(convert: Callable[[], T]) -> T:
    """Convert DEPTH_MAX levels from any caller; Python 3.11 counts each as a call."""
    with contextlib.suppress(RecursionError):
        return convert()
    with _RAISING_LIMIT:
        limit = sys.getrecursionlimit()
        sys.setrecursionlimit(limit + DEPTH_MAX + 10)
        try:
            return convert()
        finally:
            sys.setrecursionlimit(limit)


def _check(value: Json) -> None:
    """Refuse deep nesting, and keys that `json` would change: 1 into "1", None into "null"."""
    ahead = [(value, 1)]
    while ahead:
        value, depth = ahead.pop()
        if depth > DEPTH_MAX and isinstance(value, dict | list | tuple):
            raise RecursionError
        if isinstance(value, dict):
            for key in value:
                if not isinstance(key, str):
                    raise TypeError(f"the key {key!r} is not a str")
            ahead.extend((item, depth + 1) for item in value.values())
        elif isinstance(value, list | tuple):
            ahead.extend((item, depth + 1) for item in value)


def _refuse_constant(word: str) -> Never:
    raise ValueError(f"{word} is not valid JSON")
