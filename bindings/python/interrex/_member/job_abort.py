"""Whether the core has aborted a job's run. It is asked, because no thread may be taking events."""

from __future__ import annotations

from interrex._errors import InterrexError
from interrex._interrex import Handle
from interrex._types import Token


class JobAbort:
    def __init__(self, handle: Handle, ticket: int) -> None:
        self._handle: Handle | None = handle
        self._ticket = ticket
        self._state: tuple[str, bool] | None = None  # the core forgets it when the run ends

    def reason(self) -> str | None:
        if (handle := self._handle) is not None:
            self._state = handle.once_aborted(self._ticket) or self._state
        return self._state[0] if self._state else None

    def end(self) -> None:
        """Keep the last answer, but not the handle: a stored token must not keep it open."""
        self.reason()
        self._handle = None

    def is_abandoned(self) -> bool:
        self.reason()
        return self._state is not None and self._state[1]

    def check(self, cause: BaseException | None = None) -> None:
        """Raise the reason, if there is one."""
        if reason := self.reason():
            raise InterrexError(reason, "CANCELLED") from cause


class RunToken(Token):
    """The token as a run is given it, by which the fence helpers recognize it in any thread."""

    abort: JobAbort | None = None

    def __repr__(self) -> str:
        return repr(Token(*self))

    def __reduce__(self) -> tuple[type[Token], tuple[int, str]]:
        return Token, (self.term, self.incarnation)
