"""Python's option values into the texts that the core reads, and the core's refusals back.

Which options there are, and what each takes, is the core's table (`TABLE`). Only what Python alone
can know is checked here: types, and whether a URL was given at all. Which values will do is the
core's to judge; its refusal is told with the value as it was written, and times in seconds.
"""

from __future__ import annotations

import contextlib
import math
import os
import re
from collections.abc import Callable, Mapping
from typing import Any, Final, Literal, NamedTuple, TypeGuard, TypeVar, cast

from interrex import _interrex
from interrex._common import json_values
from interrex._errors import ConfigError, InterrexError

T = TypeVar("T")

ABSENT: Final = "<$INTERREX_URL>"
"""The default of ``url``, told apart from every given text by identity."""

_SECRET: Final = re.compile("[:@=]|-----BEGIN |LS0tLS1CRUdJTi")  # a URL or a key, by a mix-up
_NUMBER: Final = re.compile(r"-?[0-9]{1,20}(\.[0-9]+)?")
NOT_FOR_C = re.compile("[\0\ud800-\udfff]")


class Option(NamedTuple):
    """A row of the core's table; interrex.h says more."""

    key: str  # the core's name, with the unit
    name: str
    kind: Literal["text", "bytes", "word", "flag", "count", "milliseconds", "fraction", "pem"]
    least: int
    most: int
    words: list[str]


TABLE: Final = [Option._make(row) for row in _interrex.options()]


def refusal(name: str, value: object, rule: str) -> ConfigError:
    """Return the exception for an option that Python itself refuses."""
    if name in ("url", "tls_key") and not isinstance(value, int | None):
        value = type(value)  # it may hold a secret
    error = ConfigError(f"option {name} is {value!r}: {rule}", "CONFIG")
    error.option = name
    return error


def check_text(what: str, text: object) -> None:
    """Refuse what cannot be passed to the core, which checks the rest."""
    if not isinstance(text, str):
        raise TypeError(f"the {what} is {text!r}: it must be a str")
    if NOT_FOR_C.search(text):
        raise ValueError(f"the {what} {text[:40]!r} must be UTF-8 without control characters")


def is_whole(value: object) -> TypeGuard[int]:
    return isinstance(value, int) and not isinstance(value, bool)


def is_number(value: object) -> TypeGuard[float]:
    return isinstance(value, int | float) and not isinstance(value, bool)


def checked_number(value: object, is_allowed: Callable[[float], bool], rule: str) -> float:
    """Return a method's argument, or raise ``rule`` as a TypeError or a ValueError."""
    if not is_number(value):
        raise TypeError(rule)
    if not is_allowed(value):
        raise ValueError(rule)
    return value


def check_timeout(timeout: float | None) -> None:
    """Refuse NaN, which never passes, and which disorders the timers of an event loop."""
    if timeout != timeout:
        raise ValueError(f"timeout is {timeout!r}: it must be a number of seconds, or None")


def with_value_errors(call: Callable[..., T], *arguments: object) -> T:
    """Call the core, and raise its refusal of an argument as a ValueError."""
    try:
        return call(*arguments)
    except ConfigError as error:
        if error.code == "CONFIG":
            raise ValueError(str(error)) from None
        raise


def url_text(url: object) -> str | None:
    """Return the URL for the core, None where none was given; refuse a None that was given."""
    if url is ABSENT:
        return None
    if not isinstance(url, str):
        rule = "it must be a URL such as 'redis://localhost'; leave it out for $INTERREX_URL"
        raise refusal("url", url, rule)
    return _interrex.trim(text("url", url), False)


def inherited_url() -> str:
    """Return $INTERREX_URL as the core reads it; empty where it is not set."""
    return str(_trimmed(os.environ.get("INTERREX_URL", ""), is_name=False))


def inherited_namespace() -> str | None:
    """Return $INTERREX_NAMESPACE. The core reads it too, but a queue's register is named here."""
    namespace = os.environ.get("INTERREX_NAMESPACE")
    if namespace is not None and not _trimmed(namespace, is_name=False):
        text = "INTERREX_NAMESPACE is set but empty: give it a value, or unset it"
        raise ConfigError(text, "CONFIG")
    return namespace


def _trimmed(value: object, *, is_name: bool) -> object:
    with contextlib.suppress(TypeError, ValueError):  # no text: refused where it is checked
        return _interrex.trim(cast("str", value), is_name)
    return value


def converted(given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options with each str, as the environment gives it, turned into its value."""
    return {option.name: _converted(option.kind, given.get(option.name)) for option in TABLE}


def flag(name: str, value: object) -> bool:
    """Return an option of True or False that is not in the core's table."""
    return _flag(name, _converted("flag", value)) == "true"


def _converted(kind: str, value: object) -> object:
    if kind == "text":
        return _trimmed(value, is_name=True)
    if kind in ("bytes", "pem"):
        return value
    if isinstance(value, str) and _SECRET.search(value):
        return "***"  # to be refused, and a refusal shows the value
    word = _trimmed(value, is_name=False)
    if not isinstance(word, str):
        return value
    if kind == "flag":
        return {"true": True, "false": False}.get(word.lower(), value)
    if kind in ("count", "fraction", "milliseconds") and _NUMBER.fullmatch(word):
        return float(word) if "." in word else int(word)
    return value


def texts(given: Mapping[str, Any]) -> dict[str, str]:
    """Return what the core reads, by its keys; ``given`` has options by their names."""
    return {
        option.key: _TEXT_OF[option.kind](option.name, given[option.name])
        for option in TABLE
        if given.get(option.name) is not None or option.name == "name"
    }


def retold(error: InterrexError, given: Mapping[str, Any]) -> InterrexError:
    """Return a refusal of the core as Python tells it; any other error as it is."""
    option = next((option for option in TABLE if option.name == error.option), None)
    if option is None or error._refused is None:
        return error
    value, rule = error._refused
    subject = f"option {option.name}"
    if value:
        subject += f" is {_written(option, given.get(option.name), value)}:"
        if option.kind == "milliseconds" and not option.least <= int(value) <= option.most:
            rule = f"it must be from {option.least / 1000:g} to {option.most / 1000:g} s"
    told = type(error)(f"{subject} {rule}", error.code)
    told.option = option.name
    return told


def text(name: str, value: object) -> str:
    with contextlib.suppress(UnicodeEncodeError):
        if isinstance(value, str) and b"\0" not in value.encode():
            return value
    raise refusal(name, value, "it must be a str in UTF-8 without zero characters")


def _written(option: Option, given: object, value: str) -> str:
    """Return the value as it was given; where it is a default, from the core's ``value``."""
    if option.kind != "milliseconds":
        return value if given is None else repr(given)
    return f"{int(value) / 1000:g} s" if given is None else f"{given!r} s"


def _milliseconds(name: str, value: object) -> str:
    """Return seconds as the text of whole milliseconds."""
    if not is_number(value) or not math.isfinite(value):
        raise refusal(name, value, "it must be a number of seconds")
    if 0 < abs(value) < 0.001:
        raise refusal(name, value, "it must be 0 or at least a millisecond")
    return str(round(value * 1000))


def _number(name: str, value: object) -> str:
    if not is_number(value):
        raise refusal(name, value, "it must be a number")
    if not isinstance(value, float):
        return str(value)
    text = f"{value:.6f}"
    return text if float(text) == value else repr(value)  # which the core refuses


def _flag(name: str, value: object) -> str:
    if not isinstance(value, bool):
        raise refusal(name, value, "it must be True or False")
    return "true" if value else "false"


def _pem(name: str, value: object) -> str:
    if isinstance(value, str | bytes | os.PathLike):
        return text(name, os.fsdecode(value))
    raise refusal(name, value, "it must be PEM text, or the path of a PEM file")


def _json_text(name: str, value: object) -> str:
    """Return the value's JSON; what JSON can't carry is a TypeError."""
    return json_values.encode(f"option {name}", value).decode()


_TEXT_OF: Final[dict[str, Callable[[str, object], str]]] = {
    "text": text,
    "word": text,
    "bytes": _json_text,
    "flag": _flag,
    "count": _number,
    "fraction": _number,
    "milliseconds": _milliseconds,
    "pem": _pem,
}
