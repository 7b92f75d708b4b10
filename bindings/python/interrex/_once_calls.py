"""What `run_once` passes and returns. Pickles name this module, so they stay here."""

from dataclasses import dataclass, field
from typing import Generic, TypeVar

L = TypeVar("L", covariant=True)
R = TypeVar("R")


@dataclass(frozen=True, slots=True)
class JobRun(Generic[L]):
    """The argument of the function passed to `run_once`."""

    leadership: L
    tick: int
    attempt: int
    """1, and one more each time ``retry`` runs the tick again."""
    last_success: int | None = None
    """The latest tick that any member ran to its end without an error, if one is recorded."""
    job: str | None = field(default=None, compare=False)
    """The job's name in the ledger. Every run has it, but equals one that a test builds without."""


@dataclass(frozen=True, slots=True)
class Ran(Generic[R]):
    """The tick was run here, and its function returned ``value``."""

    value: R
