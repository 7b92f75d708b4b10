"""The one definition of a lock's options. A test compares the signatures of `lock` with it."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any, Literal, NamedTuple

from interrex._common.option_values import check_text, checked_number

_WAIT_MAX_MS = 2**53


class Arguments(NamedTuple):
    """What `lock` was called with. The C module reads the attributes by name."""

    key: str
    timeout: float | None
    lease: float | None
    takeover: Literal["fast"] | None

    def checked(self) -> Arguments:
        check_text("lock's key", self.key)
        _check_seconds("timeout", self.timeout, allows_zero=True)
        _check_seconds("lease", self.lease, allows_zero=False)
        if self.takeover not in ("fast", None):
            raise ValueError(f"takeover is {self.takeover!r}: it must be 'fast' or None")
        return self

    @property
    def wait_ms(self) -> int:
        return -1 if self.timeout is None else _milliseconds(self.timeout)

    @property
    def lease_ms(self) -> int:
        return _milliseconds(self.lease or 0)

    @property
    def is_fast(self) -> bool:
        return self.takeover == "fast"


def lock_arguments(given: Mapping[str, Any]) -> Arguments:
    """Return the checked arguments of a public method."""
    return Arguments._make([given[name] for name in Arguments._fields]).checked()


def _check_seconds(name: str, value: float | None, *, allows_zero: bool) -> None:
    if value is None or (allows_zero and type(value) is float and value >= 0):
        return  # each lock comes here, and the rule's text is costly
    least = "0 or more" if allows_zero else "more than 0"
    rule = f"{name} is {value!r}: it must be a number of seconds, {least}, or None"
    checked_number(value, lambda it: it >= 0 if allows_zero else it > 0, rule)


def _milliseconds(seconds: float) -> int:
    return math.ceil(min(seconds * 1000, _WAIT_MAX_MS)) if seconds else 0
