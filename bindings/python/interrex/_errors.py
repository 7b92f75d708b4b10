"""Every exception of the package, and which one an error code of the core becomes.

The C module asks `error_for` here whenever a call fails; nothing else maps codes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from interrex._types import Leader, Token


class InterrexError(Exception):
    """Anything that goes wrong in Interrex.

    Attributes
    ----------
    code : str
        The core's word for it, such as ``"STOPPED"``, ``"NO_MEMBER"`` or ``"AUTH"``.
    option : str or None
        The option that it is about, where it is about one.
    """

    option: str | None = None
    _refused: tuple[str, str] | None = None  # value and rule, as interrex._options tells them anew

    def __init__(self, message: str, code: str = "STATE") -> None:
        super().__init__(message)
        self.code = code


class ConfigError(InterrexError):
    """An option or the URL is missing, unsafe, or unlike that of the other members."""


class MediumError(InterrexError):
    """The place where the election is held is unreachable, refuses, or makes no sense."""


class NotLeaderError(InterrexError):
    """Only the leader may do this, and this member does not lead."""


class FencedError(InterrexError):
    """A resource refused to be written: a later leader has written to it already."""

    def __init__(self, message: str) -> None:
        super().__init__(message, "FENCED")


class ForkedError(InterrexError):
    """The election was started before a fork; make a new one in the child."""


class ElectionTimeout(InterrexError, TimeoutError):
    """It did not happen in time."""


class LeadershipLost(InterrexError):
    """The leadership ended while the body it was lent to still ran.

    Attributes
    ----------
    token : Token
        Of the leadership that ended.
    reason : str
        Why: ``"expired"``, ``"cut-off"``, ``"superseded"``, … (docs/errors.md has the list).
    leader : Leader or None
        Who leads instead, where that is known.
    """

    def __init__(self, name: str, token: Token, reason: str, leader: Leader | None) -> None:
        super().__init__(f"{name}: the leadership of term {token.term} is over: {reason}", "LOST")
        self._name = name
        self.token = token
        self.reason = reason
        self.leader = leader

    def __reduce__(self) -> tuple[Any, ...]:
        # Else a copy, or one from another process, would be made of the message alone.
        made_of = (self._name, self.token, self.reason, self.leader)
        return type(self), made_of, self.__dict__


_CLASSES: dict[str, type[InterrexError]] = {
    "CONFIG": ConfigError,
    "MISMATCH": ConfigError,
    "UNSUPPORTED": ConfigError,
    "FORKED": ForkedError,
    "NOT_LEADER": NotLeaderError,
    "TIMEOUT": ElectionTimeout,
    "UNREACHABLE": MediumError,
    "AUTH": MediumError,
    "TLS": MediumError,
    "UNAVAILABLE": MediumError,
    "FULL": MediumError,
    "FOREIGN": MediumError,
    "PROTOCOL": MediumError,
    "SYSTEM": MediumError,
}


def error_for(
    code: str, text: str, key: str | None = None, value: str = "", rule: str | None = None
) -> InterrexError:
    """Return the exception for an error of the core, not raised; `irx_error` has these fields."""
    error = _CLASSES.get(code, InterrexError)(text, code)
    if key is not None:
        error.option = key.removesuffix("_ms")
    if rule is not None:
        error._refused = (value, rule)
    return error
