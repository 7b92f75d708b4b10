"""Stops a BullMQ that would add past the fence, before it sends anything.

Its ways to the server are private, and a release may take another. So its adding methods run on a
copy of the backend that has none but the fenced one. The others are known by what they can do, and
never by their names or by a version.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Callable
from typing import Any, NoReturn

from interrex._errors import ConfigError

# Later versions' scripts and methods whose names begin like this add too; a log is no job.
ADDS = re.compile(r"add(?!Log$)|updateJobScheduler")
# Of a Redis client, a script, a PostgreSQL connection or pool, and BullMQ's wrappers of those.
_MARKS = ("execute_command", "registered_client", "cursor", "getconn", "conninfo", "commands")


def unsupported(why: str) -> ConfigError:
    text = f"this queue adds jobs in an unsupported way, so none was added: {why}"
    return ConfigError(text, "CONFIG")


class Closed:
    """Takes the place of a way to the server. Only what it is given can be used."""

    def __init__(self, way: str, **given: Callable[..., Any]) -> None:
        vars(self).update(given, _way=way)

    def __call__(self, *_: object, **__: object) -> NoReturn:
        raise unsupported(f"it reaches its server through {self._way}")

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("__"):  # copy and inspect ask for these
            raise AttributeError(name)
        raise unsupported(f"it reaches its server through {self._way}.{name}")


def _leads_to_server(value: object) -> bool:
    if isinstance(value, dict):
        return any(hasattr(it, "registered_client") for it in value.values())
    return isinstance(value, Closed) or any(hasattr(value, it) for it in _MARKS)


def confined(part: Any, **kept: object) -> Any:
    """Return a copy of one of BullMQ's parts, whose only ways to the server are these."""
    result = copy.copy(part)
    closed = {name: Closed(name) for name, it in vars(part).items() if _leads_to_server(it)}
    vars(result).update(closed, **kept)
    for name in filter(ADDS.match, vars(part)):
        delattr(result, name)  # it is tied to the part itself
    return result


def add_through(backend: Any, adding: Any) -> None:
    """Have the adding methods of a fenced backend run on a confined copy of it."""
    for name in filter(ADDS.match, dir(type(backend))):
        if name in vars(backend):
            raise unsupported(f"its backend's {name} was replaced on the object itself")
        setattr(backend, name, getattr(adding, name))
