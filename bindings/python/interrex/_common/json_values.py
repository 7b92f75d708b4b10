"""Values as members exchange them: JSON in UTF-8, which every language's binding reads.

What JSON has no form for is refused where it is given, rather than changed on the way; a tuple
alone becomes a list. What comes in was written by others and need not be JSON.
"""

from __future__ import annotations

import json
from typing import Any, Never

from interrex._types import Json

DEPTH_MAX = 1000
_TOO_DEEP = f"nested too deeply, and the limit is {DEPTH_MAX} levels"
_CONTAINERS = (dict, list, tuple)


def encode(what: str, value: Json) -> bytes:
    """Return the bytes of ``value``; a TypeError says what in it JSON can't carry."""
    try:
        text = json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
        _check_keys(value)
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
        value: Json = json.loads(data.decode(), parse_constant=_refuse_constant)
        if data.count(b"[") + data.count(b"{") > DEPTH_MAX:  # only then can it be too deep
            _containers(value)
    except RecursionError as error:
        raise ValueError(_TOO_DEEP) from error
    return value


def _containers(value: Json) -> list[Any]:
    """Return every dict, list and tuple in ``value``; a RecursionError says that it is too deep."""
    found: list[Any] = []
    level: list[Any] = [value] if isinstance(value, _CONTAINERS) else []
    for _ in range(DEPTH_MAX + 1):
        if not level:
            return found
        found += level
        level = [
            item
            for each in level
            for item in (each.values() if isinstance(each, dict) else each)
            if isinstance(item, _CONTAINERS)
        ]
    raise RecursionError


def _check_keys(value: Json) -> None:
    """Refuse keys that `json` would change: 1 into "1", None into "null"."""
    for each in _containers(value):
        if isinstance(each, dict):
            for key in each:
                if not isinstance(key, str):
                    raise TypeError(f"the key {key!r} is not a str")


def _refuse_constant(word: str) -> Never:
    raise ValueError(f"{word} is not valid JSON")
