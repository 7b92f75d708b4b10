"""The status page: who leads, as one member sees it.

    app.mount("/leader", status.page(election))

It is read-only.
"""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Awaitable, Callable, MutableMapping
from typing import Any, TypeAlias

from interrex import _interrex
from interrex._errors import InterrexError
from interrex._jobs.methods import follow_ledger
from interrex._member.base import BaseElection
from interrex._partitions.base import BasePartitions

_TELL_EVERY_S = 0.5
# A stream that never ends would keep its server from closing; the browser comes again at once.
_TELL_TIMES = 10

_HEADERS = [
    (b"cache-control", b"no-store, no-transform"),
    (b"content-security-policy", b"frame-ancestors 'self'"),  # the page has a policy of its own
    (b"vary", b"accept"),
    (b"x-accel-buffering", b"no"),
    (b"x-content-type-options", b"nosniff"),
]

Shown: TypeAlias = BaseElection | BasePartitions[Any]
Scope: TypeAlias = MutableMapping[str, Any]
Receive: TypeAlias = Callable[[], Awaitable[MutableMapping[str, Any]]]
Send: TypeAlias = Callable[[MutableMapping[str, Any]], Awaitable[None]]


def page(
    election: Shown, *, details: bool = False
) -> Callable[[Scope, Receive, Send], Awaitable[None]]:
    """Return an ASGI application that serves the page and its live updates.

    Parameters
    ----------
    election : Election or Partitions
        The election or group to show, of `interrex` or `interrex.aio`.
    details : bool
        Also show error messages, lock keys, and members' labels and metadata. The page then needs
        a login.
    """
    if not isinstance(election, BaseElection | BasePartitions):
        raise TypeError(f"page() takes an election, not {election!r:.60}")
    if not isinstance(details, bool):  # the text "false" would turn them on
        raise TypeError(f"details must be True or False, not {details!r:.60}")

    async def application(scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http":
            raise RuntimeError(f"the status page supports only HTTP, not {scope['type']}")
        live = (b"accept", b"text/event-stream") in scope["headers"] and scope["method"] == "GET"
        kind = b"text/event-stream" if live else b"text/html; charset=utf-8"
        headers = [*_HEADERS, (b"content-type", kind)]
        await send({"type": "http.response.start", "status": 200, "headers": headers})
        body = b"retry: 100\n\n" if live else _interrex.status_page().encode()
        await send({"type": "http.response.body", "body": body, "more_body": live})
        if live:
            await _tell(election, send, scope.get("query_string", b""), details)

    return application


async def _follow_jobs(election: Any) -> None:
    """Ask for problems, so that a member without jobs follows them. The state shows a failure."""
    is_async = inspect.iscoroutinefunction(election.problems)
    read = election.problems() if is_async else asyncio.to_thread(election.problems)
    with contextlib.suppress(InterrexError, asyncio.TimeoutError):
        await asyncio.wait_for(read, _TELL_EVERY_S)


async def _tell(election: Shown, send: Send, query: bytes, details: bool) -> None:
    await _follow_jobs(election)
    for _ in range(_TELL_TIMES):
        # If it was stopped or cut off at first, or no thread was free, it has not been asked.
        if isinstance(election, BaseElection):
            follow_ledger(election._life)
        state = f"data: {election._handle.state(query, details)}\n\n".encode()
        await send({"type": "http.response.body", "body": state, "more_body": True})
        await asyncio.sleep(_TELL_EVERY_S)
    await send({"type": "http.response.body", "body": b""})
