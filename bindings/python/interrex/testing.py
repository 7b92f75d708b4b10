"""Elections in which a test grants and revokes leadership.

    from interrex.testing import TestElection

    with TestElection("billing") as election:
        election.elect()
        election.depose()

Each is a real one in the memory of this process, beside a rival that leads until `elect` and again
from `depose` on. The code under test therefore gets the core's own events, in their real order. The
core can only be made to resign, which `_Life` reports as a loss. Without the extension module,
`_stand_in` takes the core's place.
"""

from __future__ import annotations

import uuid
from typing import Any, Literal, cast, get_args

from interrex import _load, aio
from interrex._base import BaseElection
from interrex._conversation import Foreign
from interrex._election import Election
from interrex._errors import NotLeaderError
from interrex._interrex import Handle
from interrex._life import Life
from interrex._once import Outcome
from interrex._types import Event, Json, RawEvent, RawToken, Token

__all__ = ["AioTestElection", "Loss", "TestElection"]

Loss = Literal[
    "expired",
    "cut-off",
    "presence-lost",
    "superseded",
    "record-lost",
    "store-changed",
    "clock-jump",
    "host-stalled",
    "forked",
]

# A test may stand still for long, in a debugger above all.
# The heartbeat is short because set_meta() waits for one.
_HEARTBEAT_S, _TIMEOUT_S = 0.1, 600.0


class _Handle:
    """The core's handle, which also knows what work runs."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self._begun: list[list[object]] = []
        self.ticks: list[int] = []  # tickets of the ticks that were started

    def __getattr__(self, name: str) -> Any:
        return getattr(self._handle, name)

    def work_begin(self, begun: list[object]) -> RawToken | None:
        self._begun.append(begun)
        return self._handle.work_begin(begun)

    def forget_work(self) -> None:
        while self._begun:
            self._handle.work_end(self._begun.pop())
        while self.ticks:
            self._handle.once_end(self.ticks.pop(), Outcome.INTERRUPTED)


class _Life(Life):
    """A life in which a leadership can be lost by command."""

    losing: Loss | None = None  # until its end has been told

    def lose(self, reason: Loss) -> Token | None:
        """End the leadership at once, whatever runs, and return its token, if there is one."""
        token = self.token_in_force()
        self.losing = reason
        try:
            self.handle.resign()
        except NotLeaderError:
            self.losing = None
            return None
        cast(_Handle, self.handle).forget_work()
        return token

    def apply(self, raw: RawEvent) -> Event | Foreign | None:
        if raw[0] == "settled" and raw[1] is not None:
            cast(_Handle, self.handle).ticks.append(raw[-1][0])
        if self.losing is None:
            return super().apply(raw)
        kind, token, reason, role, previous, *rest = raw
        if kind == "draining" or previous == "leader":
            return None  # a loss knows no draining
        if kind == "defeated":
            reason = self.losing
        elif previous == "draining":
            previous, self.losing = "leader", None
        return super().apply(cast(RawEvent, (kind, token, reason, role, previous, *rest)))


class _Anywhere(BaseElection):
    """An election that needs no compiled part."""

    def _handle_class(self) -> type[Handle]:
        if _load.IS_LOADED:
            return Handle
        from interrex._stand_in import StandIn

        return cast("type[Handle]", StandIn)


class _Rival(_Anywhere, Election):
    pass


class _Decided(_Anywhere):
    __test__ = False  # pytest takes what is called Test… for tests
    _life: _Life

    def __init__(
        self,
        name: str = "testing",
        *,
        label: str | None = None,
        meta: Json = None,
        drain_limit: float | None = None,
    ) -> None:
        place: dict[str, Any] = {
            "url": "memory:",
            "namespace": f"testing-{uuid.uuid4()}",
            "heartbeat": _HEARTBEAT_S,
            "timeout": _TIMEOUT_S,
        }
        super().__init__(name, label=label, meta=meta, drain_limit=drain_limit, **place)
        self._rival = _Rival(name, label="another", **place)
        self._life.__class__ = _Life
        self._life.handle = cast(Handle, _Handle(self._handle))

    def _occupy(self) -> None:
        """Let the rival lead before this member takes part."""
        if self._life.phase == "stopped":
            self._rival.start()
            self._rival._wait.until(self._rival.is_leader)

    def _lose(self, reason: Loss) -> Token | None:
        if reason not in get_args(Loss):
            losses = ", ".join(get_args(Loss))
            raise ValueError(f"depose() takes a loss reason, not {reason!r}: {losses}")
        return self._life.lose(reason)

    def _is_succeeded(self, token: Token) -> bool:
        return token in self._life.defeats and self.leader is not None


class TestElection(_Decided, Election):
    """An `interrex.Election` that a test controls; it always runs in memory."""

    _life: _Life

    def start(self) -> None:
        self._occupy()
        super().start()

    def stop(self) -> None:
        super().stop()
        self._rival.stop()

    def elect(self) -> None:
        """Start it if necessary, and return once it leads."""
        self.start()
        self._rival.stop()
        self._wait.until(self._life.handle.leads)
        self._rival.start()

    def depose(self, reason: Loss = "superseded") -> None:
        """Revoke its leadership, if it has one, and return once another member leads.

        Parameters
        ----------
        reason : str, default "superseded"
            The reported reason. `metrics` and `history` report that it resigned.
        """
        token = self._lose(reason)
        if token is not None:
            self._wait.until(lambda: self._is_succeeded(token))


class AioTestElection(_Decided, aio.Election):
    """The same for asyncio: an `interrex.aio.Election`."""

    _life: _Life

    async def start(self) -> None:
        self._occupy()
        await super().start()

    async def stop(self) -> None:
        await super().stop()
        self._rival.stop()

    async def elect(self) -> aio.Leadership:
        """Start it if necessary, and return once it leads."""
        await self.start()
        self._rival.stop()
        leadership = await self.wait_leader()
        self._rival.start()
        return leadership

    async def depose(self, reason: Loss = "superseded") -> None:
        """Revoke its leadership, if it has one, and return once another member leads."""
        token = self._lose(reason)
        if token is not None:
            await self._wait.until(lambda: self._is_succeeded(token))
