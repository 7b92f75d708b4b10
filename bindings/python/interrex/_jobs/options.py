"""The one definition of a job's options, which every request to the job ledger carries.

`run_once` and `every` name them in their signatures, for `help` and for Python's own check of
keywords, and pass them on whole. A test compares those signatures with this definition.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass, fields
from typing import Any

from interrex._common.option_values import checked_number
from interrex._once import Overlap

_MS_MAX = 2**53 - 1


@dataclass(frozen=True, kw_only=True)
class JobOptions:
    """Times are in seconds. The C module reads the attributes by name."""

    overlap: Overlap = Overlap.ALLOW
    retry: bool = False
    grace: float = 60.0

    def __post_init__(self) -> None:
        if not isinstance(self.retry, bool):
            raise TypeError(f"retry is {self.retry!r}: it must be True or False")
        rule = f"grace is {self.grace!r}: it must be a number of seconds above 0"
        checked_number(self.grace, lambda it: it > 0, rule)

    @property
    def grace_ms(self) -> int:
        return math.ceil(min(self.grace * 1000, _MS_MAX))


def job_options(arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of `JobOptions` from the arguments of a public method."""
    given = {field.name: arguments[field.name] for field in fields(JobOptions)}
    return {**given, "overlap": Overlap.named(given["overlap"])}
