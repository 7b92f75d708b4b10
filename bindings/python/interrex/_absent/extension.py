"""Takes the place of `interrex._interrex` where the compiled part does not load.

It answers what imports and test elections ask. Anything that needs the core raises the reason why
the compiled part is missing.
"""

from __future__ import annotations

import importlib.metadata
import re
import sys
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Never

from interrex._errors import ConfigError

if TYPE_CHECKING:
    from interrex._absent.handle import StandIn

try:
    VERSION = importlib.metadata.version("interrex")
except importlib.metadata.PackageNotFoundError:
    VERSION = ""
FORKED = "the election was started before a fork; create a new one in this process"

# The rows of the core's option table that a test election uses.
_OPTIONS = {
    "name": "text",
    "namespace": "text",
    "label": "text",
    "meta": "bytes",
    "candidate": "flag",
    "hidden": "flag",
    "stall_limit_ms": "milliseconds",
    "drain_limit_ms": "milliseconds",
}

_BACKLOG_MAX = 100

_reason = ""

now = time.monotonic


def install(reason: str) -> None:
    """Become `interrex._interrex`; ``reason`` says what is wrong, and what to do."""
    global _reason
    _reason = reason
    sys.modules["interrex._interrex"] = sys.modules[__name__]
    vars(sys.modules["interrex"])["_interrex"] = sys.modules[__name__]


def refuse(*_: object) -> Never:
    raise ConfigError(_reason, "UNSUPPORTED")


def refusing(*names: str) -> Callable[[str], Never]:
    """Return the ``__getattr__`` of a module whose attributes ``names`` come from the core."""

    def get(name: str) -> Never:
        if name in names:
            refuse()
        raise AttributeError(name)

    return get


fence = schema = refuse


def options() -> list[tuple[Any, ...]]:
    return [(key, key.removesuffix("_ms"), kind, 0, 0, []) for key, kind in _OPTIONS.items()]


def metrics() -> list[Never]:
    return []


samples = metrics


def component_version(name: str) -> None:
    return None


def jitter_offset(election: str, job: str, jitter: int) -> int:
    total = 0xCBF29CE484222325  # FNV-1a
    for byte in f"{job}\0{election}".encode():
        total = (total ^ byte) * 0x100000001B3 % 2**64
    return total % jitter if jitter > 0 else 0


def period_due(period: int, offset: int, since: int, now: int) -> int:
    latest = now - (now - offset) % period
    return latest - period * min(max((latest - since) // period, 0), _BACKLOG_MAX - 1)


def drain_admit(key: int, is_nested: bool, has_waited: bool, has_calls: bool) -> int:
    run, wait, decline, refuse = range(4)
    if is_nested:
        return (run, wait if has_calls else refuse, refuse, run)[key]
    return (run, wait, decline, decline)[key] if has_calls and not has_waited else decline


def close_idle(handles: tuple[StandIn, ...]) -> list[bool]:
    return [True] * len(handles)


def is_terminating() -> bool:
    return False


def unwatch_termination() -> None:
    """Do nothing: test elections never watch."""


def status_page() -> str:
    return "The status page needs the extension module of interrex, which is not loaded."


def shown(url: str) -> str:
    return "memory:"  # the place of every test election


def trim(text: str, is_name: bool) -> str:
    if is_name:
        return str.strip(text, "\r\n")
    trimmed = str.lstrip(text, "\ufeff").strip()
    quoted = re.fullmatch(r"""(["'])(?!\s*["'].)(.*)\1""", trimmed, re.DOTALL)
    return quoted[2].strip() if quoted else trimmed


class Handle:
    """For annotations alone."""


class HandleOwner:
    def __init__(self, handle: StandIn) -> None:
        self._handle = handle

    def is_leader(self, need: float = 0.0) -> bool:
        if self._handle.has_events():
            self._on_ready()
        return self._handle.check(need) is not None and self._handle.leads() is not None

    def _on_ready(self) -> None:
        raise NotImplementedError
