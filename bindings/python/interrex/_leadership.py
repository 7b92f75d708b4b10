"""A leadership as the application holds it: a token, and questions that the core answers each time.

It never remembers an answer: what was true a moment ago says nothing about now.
"""

from __future__ import annotations

from typing import Generic, TypeVar

from interrex._process import Waiting
from interrex._types import Token

W = TypeVar("W", bound=Waiting)


class BaseDraining(Generic[W]):
    """Whether a leadership is draining: a truth value that can be waited for."""

    def __init__(self, wait: W, token: Token) -> None:
        self._wait = wait
        self._token = token

    def __bool__(self) -> bool:
        return self.is_set()

    def __repr__(self) -> str:
        return f"<Draining: {self.is_set()}>"

    def is_set(self) -> bool:
        """Whether the leadership is draining, or over."""
        return self._wait.life.handle.leads() != self._token


class BaseLeadership(Generic[W]):
    """One leadership of one member, from `elected` to `defeated`."""

    def __init__(self, wait: W, token: Token) -> None:
        self._wait = wait
        self._token = token

    def __repr__(self) -> str:
        state = "over"
        if self.check():
            state = "in force, draining" if BaseDraining(self._wait, self._token) else "in force"
        return f"<Leadership of {self._wait.life.name!r}, term {self.term}, {state}>"

    @property
    def token(self) -> Token:
        """The fencing token."""
        return self._token

    @property
    def term(self) -> int:
        """The token's term; it increases whenever any member acquires leadership."""
        return self._token.term

    def check(self, need: float = 0.0) -> bool:
        """Whether this leadership, draining included, lasts at least ``need`` seconds more.

        Parameters
        ----------
        need : float, default 0.0
            Seconds that must be left before the deadline.

        Returns
        -------
        bool
        """
        return self._wait.life.handle.check(need) == self._token

    def remaining(self) -> float:
        """Return the seconds until the deadline; 0.0 once over, `math.inf` where none applies."""
        if not self.check():
            return 0.0
        status = self._wait.life.status()
        return status.remaining if status.token == self._token else 0.0
