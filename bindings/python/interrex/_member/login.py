"""The answer to the core's question who connects, by the function that the application gave.

When it is asked, and what comes of no answer, is the core's to say.
"""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any

from interrex._common import db_connections
from interrex._common.background import Guard, spawn, until_closed
from interrex._common.signals import failing_on_exit, is_from_signal
from interrex._credentials import Credentials

if TYPE_CHECKING:
    from interrex._interrex import Handle
    from interrex._member.threads import Threads


Answer = Credentials | tuple[str] | tuple[str, str]
"""What the function gives; tuples as the credential providers of redis-py give them."""

Ask = Callable[[], Answer | Awaitable[Answer]]


class Login:
    """The application's function, and who calls it."""

    def __init__(self, ask: Ask, *handles: Handle) -> None:
        self._function = ask
        self._handles = handles
        self._served = False

    def of(self, handles: list[Handle]) -> Login:
        """Return a login that gives one answer to several elections."""
        return Login(self._function, *handles)

    def answer_in_thread(self, name: str) -> None:
        try:
            spawn(name, self._tell, self._ask)
        except RuntimeError as error:  # the core asks again
            self._fail(error)

    def serve(self, wait: Threads) -> None:
        """Have a thread answer until the election has stopped; under the lock of ``wait``."""
        if not self._served:
            guard = Guard(f"{wait.life.name}: supplying credentials")
            spawn(f"interrex-credentials-{wait.life.name}", guard.run, self._answer_all, wait)
            self._served = True

    def _answer_all(self, wait: Threads) -> None:
        life = wait.life
        while True:
            wait.until(lambda: life.wants_login or life.phase == "stopped")
            with wait.lock:
                if life.phase == "stopped":
                    self._served = False
                    return
                life.wants_login = False
            self._tell(self._ask)

    async def answer(self) -> None:
        """Answer once, from a loop, which goes on meanwhile."""
        from asyncio import CancelledError, current_task, to_thread

        with until_closed("supplying credentials"):
            try:
                with failing_on_exit("the function for credentials"):
                    answer = await to_thread(self._ask)
                    if isinstance(answer, Awaitable):
                        with db_connections.checked_async():
                            answer = await answer
            except (Exception, CancelledError) as error:
                self._fail(error)
                if (task := current_task()) and task.cancelling():
                    raise
            else:
                self._tell(lambda: answer)

    def _ask(self) -> Answer | Awaitable[Answer]:
        with db_connections.released():
            return self._function()

    def _tell(self, ask: Callable[[], Any]) -> None:
        try:
            username, password, expires_in = _checked(ask())
            for handle in self._handles:
                handle.log_in(username, password, round(expires_in * 1000))
        except BaseException as error:  # SystemExit would end this thread silently
            if not isinstance(error, Exception) and is_from_signal(error):
                raise
            self._fail(error)

    def _fail(self, error: BaseException) -> None:
        why = f"{type(error).__name__}: {error}".encode(errors="backslashreplace").decode()
        for handle in self._handles:
            handle.login_failed(why)


def _checked(answer: Any) -> Credentials:
    if isinstance(answer, tuple) and len(answer) == 1:
        answer = None, *answer
    if not isinstance(answer, tuple) or len(answer) not in (2, 3):
        raise TypeError(f"it returned a {type(answer).__name__}, not interrex.Credentials")
    checked = Credentials(*answer)
    for text in (checked.username or "", checked.password):
        if not isinstance(text, str) or re.search("[\0\ud800-\udfff]", text):
            raise TypeError("username and password must be str in UTF-8 without zero characters")
    if not 0 <= checked.expires_in < 1e9:
        raise ValueError(f"expires_in is {checked.expires_in!r}: it must be a number of seconds")
    return checked
