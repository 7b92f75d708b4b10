"""An election's handlers, and the calls that the core has accepted for them.

The core counts each call as leader work until it is answered, so every one must be. No handler may
run twice, although a signal handler that raises can make any step here be repeated. Threads and
tasks are started in `_calls.dispatch` and `_calls.dispatch_aio`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

from interrex._common.call_data import CallOutcome
from interrex._errors import ConfigError, InterrexError, error_for
from interrex._interrex import Handle
from interrex._types import Key, Partition, RawEvent, Token

if TYPE_CHECKING:
    from interrex._member.life import Life
    from interrex._member.work import Work


class Handler(NamedTuple):
    """The application's function, and what its calls run under."""

    fn: Callable[[Any, Any], Any]
    begin: Callable[[Any, Incoming], Any]
    """Given the election's way to wait, returns a begun `Work` with its leadership; None declines.

    It runs in the call's thread, where it may block, or in its task, where it may be awaitable.
    """


class Incoming:
    """A call that was taken from the core."""

    def __init__(self, handle: Handle, raw: RawEvent) -> None:
        self.ticket: int = raw[-1][0]
        self.name, self.key, self.from_id, self.is_nested, self.data = raw[-1][1:]
        self.partition: Partition | None = None  # in a group, as is the key
        self.listed_key: Key | None = None
        self.token = Token(*raw[1]) if raw[1] else None
        self.work: Work | None = None
        self.reason: InterrexError | None = None  # why it was aborted
        self.on_abort: Callable[[], object] | None = None  # it must not wait
        self.runner: object = None  # its task, which a loop keeps only weakly
        self._handle = handle
        self._claims: dict[str, object] = {}

    def claim(self, step: str, claimant: object) -> bool:
        """Whether that claimant was the first to ask for this step; atomic."""
        return self._claims.setdefault(step, claimant) is claimant

    def answer(self, outcome: CallOutcome, data: bytes = b"") -> None:
        """End it for the core, which takes only the first answer."""
        self._handle.answer(self.ticket, outcome, data)

    def release(self) -> None:
        """End it without an answer. If its handler has not started, it never will."""
        is_unstarted = self.claim("start", None)
        self.answer(CallOutcome.DECLINED if is_unstarted else CallOutcome.INTERRUPTED)

    def abort(self, reason: InterrexError) -> None:
        self.reason = self.reason or reason
        if self.on_abort is not None:
            self.on_abort()


class Handlers:
    """The handlers of one election, and their open calls."""

    def __init__(self, handle: Handle) -> None:
        self.by_name: dict[str, Handler] = {}
        self.arrived: dict[int, Incoming] = {}  # by ticket: those without a thread or task yet
        # By name: what takes calls without a thread or task. It never waits, and may get one twice.
        self.routes: dict[str, Callable[[Incoming], None]] = {}
        self.has_dispatcher = False
        self._handle = handle
        self._open: dict[int, Incoming] = {}
        self._last_ticket = 0  # of the calls dispatched or closed; they arrive in rising order

    def add(self, name: str, handler: Handler) -> Callable[[], None]:
        """Accept calls of that name, and return the function that ends this."""

        def remove() -> None:
            if self.by_name.get(name) is handler:
                self._handle.set_handled(name, False)
                self.by_name.pop(name, None)

        try:
            if self.by_name.setdefault(name, handler) is not handler:
                raise InterrexError(f'the call "{name}" already has a handler', "STATE")
            self._handle.set_handled(name, True)
            self._handle.note_use()
        except BaseException as error:
            remove()
            if isinstance(error, ConfigError):
                raise ValueError(str(error)) from None
            raise
        return remove

    def apply(self, raw: RawEvent) -> None:
        """Take a ``call`` or ``aborted`` event, perhaps for the second time."""
        ticket, error = raw[-1][0], raw[-2]
        call = self._open.get(ticket)  # first: another thread may run and close it meanwhile
        if raw[0] == "call" and ticket > self._last_ticket:
            call = call or self._open.setdefault(ticket, Incoming(self._handle, raw))
            if route := self.routes.get(call.name):
                route(call)
            else:
                self.arrived[ticket] = call
        elif error is not None and call is not None:
            call.abort(error_for(*error))

    def dispatch(self, start: Callable[[Incoming], None]) -> None:
        """Start the calls that have arrived. If it is interrupted, ``start`` may get one again."""
        for call in self.arrived.copy().values():
            self._last_ticket = max(self._last_ticket, call.ticket)
            start(call)
            self.arrived.pop(call.ticket, None)

    def close(self, call: Incoming) -> None:
        """Forget a call whose thread or task ends, and answer it if nothing else has."""
        call.release()
        self._last_ticket = max(self._last_ticket, call.ticket)
        self._open.pop(call.ticket, None)
        call.on_abort = call.work = None

    def leadership_over(self, life: Life, token: Token, *, is_awaited: bool = False) -> None:
        """Abort the calls that run under it. Only a move goes on waiting for them."""
        for call in self._open.copy().values():
            work = call.work
            if work and work._life is life and work.leadership and work.leadership._token == token:
                if not is_awaited:
                    call.release()
                call.abort(error_for("NOT_LEADER", "the leadership of this call is over"))

    def release_all(self) -> None:
        """Let no drain wait for the open calls."""
        for call in self._open.copy().values():
            call.release()

    def abandon(self) -> None:
        """End the calls of an event loop that never runs again."""
        self.dispatch(self.close)
        for call in self._open.copy().values():
            self.close(call)
