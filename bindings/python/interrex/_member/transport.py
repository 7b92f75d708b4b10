"""Who carries what members say, where no server does: the function that the application gave."""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Protocol

from interrex._common import db_connections, option_values
from interrex._common.background import LOGGER, Guard, pass_on_signal, spawn
from interrex._interrex import now
from interrex._member.persister import Persister, persister_of

if TYPE_CHECKING:
    import asyncio

    from interrex._member.threads import Threads

Send = Callable[[str, bytes], object]
"""``send(to, data)`` has ``election.receive(self, data)`` called there, or awaits that."""


class Sender(Protocol):
    """A transport as an object, which may also have ``persist(state)`` and ``restore()``."""

    def send(self, to: str, data: bytes, /) -> object: ...


_WAITING_MAX = 8
"""Packets to one destination that wait, or are under way: one that hangs must not pile them up."""

_IDLE_S = 60.0
"""After that a destination may have left for good."""

_SUSPECT_FAILURES = 10
"""So many sends that fail before any has worked look like a mistake."""

_BROKEN_FAILURES = 100
"""So many in a row, to whatever destination, are more than one member's restart explains."""


class Lane:
    """A thread that sends to one destination, so that one that hangs holds up no other."""

    def __init__(self, send: Send, to: str, name: str) -> None:
        self._send = send
        self._to = to
        self._waiting: deque[bytes] = deque(maxlen=_WAITING_MAX)  # the oldest one is lost
        self._news = threading.Event()
        self._ended = False
        self._used = now()
        spawn(f"{name}-{to}", Guard(f"sending to {to}").run, self._serve)

    def is_idle(self) -> bool:
        return now() - self._used > _IDLE_S

    def put(self, data: bytes) -> None:
        self._used = now()
        self._waiting.append(data)
        self._news.set()

    def end(self) -> None:
        """Let the thread end once it has sent what waits."""
        self._ended = True
        self._news.set()

    @db_connections.released()
    def _serve(self) -> None:
        while self._waiting or not self._ended:
            self._news.wait()
            self._news.clear()
            while self._waiting:
                # A connect or a health check per packet would delay the heartbeats.
                with db_connections.checked(may_idle=False):
                    self._send(self._to, self._waiting.popleft())


class Transport:
    """The application's function, and what waits for it."""

    def __init__(self, send: Send, persister: Persister | None) -> None:
        self.persister = persister
        self._send = send
        self._served = False
        self._failures = 0  # since the last send that worked
        self._has_worked = False
        self._under_way: dict[asyncio.Future[object], str] = {}  # to whom
        self.packets: deque[tuple[str, bytes]] = deque()

    def serve(self, wait: Threads) -> None:
        """Have threads send until the election has stopped; under the lock of ``wait``."""
        if not self._served:
            name = f"interrex-transport-{wait.life.name}"
            spawn(name, self._serve, wait, name)
            self._served = True

    def _note(self, error: BaseException | None) -> None:
        """Take the outcome of a send: one that failed is lost on its way."""
        self._failures = failures = 0 if error is None else self._failures + 1
        if error is None:
            self._has_worked = True
        elif self._has_worked and failures == _BROKEN_FAILURES:
            LOGGER.warning("transport has failed %d times in a row: %r", failures, error)
        elif not self._has_worked and failures == _SUSPECT_FAILURES:
            LOGGER.warning("transport has failed every time so far: %r", error)

    def _send_blocking(self, to: str, data: bytes) -> None:
        try:
            if isinstance(self._send(to, data), Awaitable):
                raise TypeError("an async transport needs interrex.aio")
        except BaseException as error:  # SystemExit would end the lane's thread silently
            self._note(error)
            pass_on_signal(error)
        else:
            self._note(None)

    def _has_work(self) -> bool:
        return bool(self.packets or (self.persister and self.persister.waiting))

    def _serve(self, wait: Threads, name: str) -> None:
        lanes: dict[str, Lane] = {}
        Guard(f"{wait.life.name}: the transport").run(self._distribute, wait, name, lanes)
        for lane in lanes.values():
            lane.end()

    def _distribute(self, wait: Threads, name: str, lanes: dict[str, Lane]) -> None:
        serving = True
        while serving:
            wait.until(lambda: self._has_work() or wait.life.phase == "stopped")
            if self.persister is not None:
                self.persister.save_in_thread(f"{name}-persist")
            while self.packets:
                to, data = self.packets.popleft()
                if to not in lanes:
                    for left in [one for one, lane in lanes.items() if lane.is_idle()]:
                        lanes.pop(left).end()
                    try:
                        lanes[to] = Lane(self._send_blocking, to, name)
                    except RuntimeError as error:  # a pause would hold up the other destinations
                        self._note(error)
                        continue
                lanes[to].put(data)
            with wait.lock:
                serving = self._served = self._has_work() or wait.life.phase != "stopped"

    def send_all(self) -> None:
        """Send what waits, on the running loop; what can't be sent is lost on its way."""
        if self.persister is not None:
            self.persister.save_on_loop()
        while self.packets:
            to, data = self.packets.popleft()
            if list(self._under_way.values()).count(to) >= _WAITING_MAX:
                continue
            try:
                sent = self._send(to, data)
                if isinstance(sent, Awaitable):
                    from asyncio import ensure_future

                    task = ensure_future(sent)
                    self._under_way[task] = to
                    task.add_done_callback(self._forget)
                else:
                    self._note(None)
            except Exception as error:
                self._note(error)

    def _forget(self, task: asyncio.Future[object]) -> None:
        del self._under_way[task]
        if not task.cancelled():
            self._note(task.exception())


def transport_of(given: Send | Sender | None, place: str) -> Transport | None:
    """Return who carries the packets of an election there; refuse one without the other."""
    if not place.lower().startswith("host:"):
        if given is None:
            return None
        rule = "it requires a URL that begins with host:, as in host:a,b,c?self=a"
        raise option_values.refusal("transport", given, rule)
    send = given if callable(given) else getattr(given, "send", None)
    if not callable(send):
        rule = "a URL that begins with host: needs a function send(to, data), or an object with it"
        raise option_values.refusal("transport", given, rule)
    return Transport(send, persister_of(given))
