"""Who saves a voter's state on ``host:``: the application's ``persist`` and ``restore``.

The core asks for one write at a time, and must never be told of a success that wasn't one.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from interrex._common import db_connections, option_values
from interrex._common.background import pass_on_signal, spawn, until_closed
from interrex._interrex import Handle

if TYPE_CHECKING:
    import asyncio


class Persister:
    """The application's two functions, and the state that waits for them."""

    _handle: Handle  # from `give` on

    def __init__(self, persist: Callable[[bytes], object], restore: Callable[[], object]) -> None:
        self._persist = persist
        self._task: asyncio.Future[None] | None = None
        self.restore = restore
        self.is_restored = False
        self.waiting: bytes | None = None

    def give(self, handle: Handle, state: object) -> None:
        """Hand the core what ``restore`` gave, unless another start was faster."""
        if not isinstance(state, bytes | bytearray | memoryview | None):
            rule = "its restore() must return the bytes that persist() received, or None"
            raise option_values.refusal("transport", type(state), rule)
        if not self.is_restored:
            handle.restore(bytes(state or b""))
            self._handle = handle
            self.is_restored = True

    def save_in_thread(self, name: str) -> None:
        state = self.waiting
        if state is not None:
            self.waiting = None
            try:
                spawn(name, self._save, state)
            except RuntimeError as error:  # the process is out of threads
                self._answer(error)

    def save_on_loop(self) -> None:
        state, self.waiting = self.waiting, None
        if state is not None:
            from asyncio import ensure_future

            self._task = ensure_future(self._save_soon(state))
            self._task.add_done_callback(
                lambda task: self._answer(
                    "it was cancelled" if task.cancelled() else task.exception()
                )
            )

    def _save(self, state: bytes) -> None:
        try:
            with db_connections.released():
                saved = self._persist(state)
        except BaseException as error:  # SystemExit would end this thread silently
            self._answer(error)
            pass_on_signal(error)
        else:
            self._answer("only interrex.aio can await it" if isinstance(saved, Awaitable) else None)

    async def _save_soon(self, state: bytes) -> None:
        saved = self._persist(state)
        if isinstance(saved, Awaitable):
            with db_connections.checked_async():
                await saved

    def _answer(self, failure: object) -> None:
        with until_closed("reporting the result of persist()"):
            self._handle.persisted(None if failure is None else ascii(failure))


def persister_of(transport: object) -> Persister | None:
    """Return the persister of a transport that has one; refuse half of one."""
    persist, restore = getattr(transport, "persist", None), getattr(transport, "restore", None)
    if persist is None and restore is None:
        return None
    if not callable(persist) or not callable(restore):
        rule = "it must have both of the methods persist(state) and restore(), or neither"
        raise option_values.refusal("transport", transport, rule)
    return Persister(persist, restore)
