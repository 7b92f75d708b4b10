"""Whether the core has aborted a job's run. It is asked, because no thread may be taking events."""

from __future__ import annotations

from interrex._errors import InterrexError
from interrex._interrex import Handle


class JobAbort:
    def __init__(self, handle: Handle, ticket: int) -> None:
        self._handle = handle
        self._ticket = ticket
        self._state: tuple[str, bool] | None = None  # the core forgets it when the run ends

    def reason(self) -> str | None:
        self._state = self._handle.once_aborted(self._ticket) or self._state
        return self._state[0] if self._state else None

    def is_abandoned(self) -> bool:
        self.reason()
        return self._state is not None and self._state[1]

    def check(self, cause: BaseException | None = None) -> None:
        """Raise the reason, if there is one."""
        if reason := self.reason():
            raise InterrexError(reason, "CANCELLED") from cause
