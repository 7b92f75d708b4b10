"""Makes a queue whose adds keep failing a problem of its election, and logs the cause.

It must never move the leadership, because the fault may be everyone's. A healthy add has no timer
of its own, and starts no thread.
"""

from __future__ import annotations

import asyncio
import math
import threading
import weakref
from collections.abc import Awaitable, Callable
from contextvars import Context
from typing import Any

from interrex._common.background import LOGGER, spawn, until_closed
from interrex._common.weak import weak_ref
from interrex._errors import FencedError
from interrex._interrex import now
from interrex._member.life import Life
from interrex._queue.failing_adds import FAILING_S, FailingAdds, Producer
from interrex._queue.faults import is_server_fault
from interrex._types import Token

WORK = "fenced queue"  # the core and Node.js know it by this name too


class Health:
    """Its timers keep no election alive."""

    def __init__(self, life: Life) -> None:
        group = life.group_election()
        self._name = life.name
        self._life = weak_ref(life)
        # No other member follows a partition's election.
        self._member = weak_ref(life if group is None else group._life)
        self._adds = FailingAdds(self)
        self._timed_loops: weakref.WeakSet[asyncio.AbstractEventLoop] = weakref.WeakSet()
        self._refused: Token | None = None

    async def watch(
        self, name: str, producer: Producer, token: Token, adding: Awaitable[Any]
    ) -> Any:
        """Await an add. It has succeeded if it returns jobs."""
        add = self._adds.began(name, producer, token)
        if (loop := asyncio.get_running_loop()) not in self._timed_loops:
            self._timed_loops.add(loop)
            loop.call_later(FAILING_S, self._find_hangs, loop, context=Context())
        try:
            added = await adding
        except BaseException as error:
            if isinstance(error, FencedError):
                self._look_ahead(token, str(error))
            if is_server_fault(error):
                self._adds.failed(add, error)
            else:
                self._adds.ended(add, False)
            raise
        self._adds.ended(add, bool(added))
        return added

    def _find_hangs(self, loop: asyncio.AbstractEventLoop) -> None:
        if (left := self._adds.find_hangs()) is None:
            self._timed_loops.discard(loop)
        else:
            loop.call_later(left, self._find_hangs, loop)

    def _look_ahead(self, token: Token, refusal: str) -> None:
        """Warn if the register is ahead: a deposed leader would have stopped by its deadline."""
        life = self._life()
        if life is None or token == self._refused or not life.holds(token):
            return
        self._refused = token

        def warn() -> None:
            if self.leads_by(token):
                LOGGER.warning(
                    "%s: %s. The election has since confirmed this leader, so the later terms are "
                    "not its own: its store was restored from a backup or replaced, or an "
                    "election of this name in another store, such as a developer's, has added to "
                    "the queue. Jobs are refused until that key, or on PostgreSQL its row in "
                    "interrex_fences, is deleted: delete it once no earlier leader is running",
                    self._name,
                    refusal,
                )

        with until_closed("the check of a queue's fence"):
            left = life.status().remaining
            self.later(left if math.isfinite(left) else 0.0, warn)

    def now(self) -> float:
        return now()

    def later(self, seconds: float, call: Callable[[], None]) -> bool:
        # A threaded program may have an event loop only while it adds.
        def run() -> None:
            threading.Event().wait(seconds)
            call()

        try:
            spawn("interrex-queue", run)
        except RuntimeError:  # the next failure tries again
            return False
        return True

    def leads_by(self, token: Token) -> bool:
        return (life := self._life()) is not None and life.holds(token)

    def report(self, name: str, error: BaseException | None) -> None:
        self._note(name, True)
        if error is None or isinstance(error, asyncio.CancelledError):
            LOGGER.warning(
                "%s: adds to the queue %r have had no answer for %d s: check the queue's server "
                "and connection settings",
                self._name,
                name,
                FAILING_S,
            )
        else:
            text = "%s: adds to the queue %r keep failing: %s: %s"
            LOGGER.warning(text, self._name, name, type(error).__name__, error)

    def withdraw(self, name: str) -> None:
        self._note(name, False)

    def _note(self, name: str, is_failing: bool) -> None:
        if (member := self._member()) is not None:
            # The core words the problem by this name, which it takes as a C string.
            work = f"{WORK} {name}".replace("\0", "").encode(errors="replace").decode()
            member.handle.work_failing(work, is_failing)


_BY_LIFE: weakref.WeakKeyDictionary[Life, Health] = weakref.WeakKeyDictionary()


def health_of(life: Life) -> Health:
    return _BY_LIFE.get(life) or _BY_LIFE.setdefault(life, Health(life))
