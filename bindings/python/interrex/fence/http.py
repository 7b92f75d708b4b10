"""The fence of a service: it refuses the requests of a deposed leader.

Each request carries its leader's fencing token. The greatest token is remembered in Redis or, on
request, in this process.
"""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, MutableMapping
from typing import Any, TypeAlias

from interrex._errors import ConfigError, FencedError
from interrex._types import Token
from interrex.fence import _token
from interrex.fence import redis as redis_fence

HEADER = "interrex-token"

Scope: TypeAlias = MutableMapping[str, Any]
Receive: TypeAlias = Callable[[], Awaitable[MutableMapping[str, Any]]]
Send: TypeAlias = Callable[[MutableMapping[str, Any]], Awaitable[None]]
App: TypeAlias = Callable[[Scope, Receive, Send], Awaitable[None]]


def headers(token: Token | None) -> dict[str, str]:
    """Return the headers that a leader adds to its requests."""
    return {HEADER: _token.print(token)}


def _mistake_in(resource: object, redis: object, memory: object) -> str | None:
    if not isinstance(resource, str) or not resource:
        return f"resource is {resource!r:.60}: it must name what the requests write to"
    if (redis is not None) == (memory is True):
        return (
            "the fence needs one place for the highest token. Pass a Redis client as redis. Or "
            "pass memory=True if the service has one process, and may accept a former leader's "
            "request after a restart"
        )
    if redis is not None and not hasattr(redis, "__aenter__"):
        return "redis must be a client of redis.asyncio, not a blocking one or a URL"
    return None


class Middleware:
    """ASGI middleware that refuses the HTTP requests of a deposed leader.

    They are answered with 409, those without a token with 428, those with a malformed token with
    400; the body is ``{"code": …, "message": …}``, with the code ``FENCED`` for the first.
    A mistake in the parameters fails the server's startup.

    Parameters
    ----------
    app : ASGI application
    resource : str
        What the requests write to.
    redis : redis.asyncio.Redis, optional
        Stores the highest token. It is required, unless `memory` is true.
    memory : bool, default False
        True keeps the highest token in this process instead, where other processes do not see it
        and a restart loses it.
    """

    def __init__(self, app: App, resource: str, redis: Any = None, *, memory: bool = False) -> None:
        self._mistake = _mistake_in(resource, redis, memory)
        self._app = app
        self._resource = resource
        self._redis = redis
        self._held: Token | None = None

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if self._mistake:
            # Starlette creates its middleware within the lifespan. uvicorn would take a mere
            # exception for a lack of support for that, and serve without running it.
            if scope["type"] == "lifespan":
                await receive()
                await send({"type": "lifespan.startup.failed", "message": self._mistake})
            raise ConfigError(self._mistake, "CONFIG")
        refused = await self._refused(scope) if scope["type"] == "http" else None
        if refused is None:
            await self._app(scope, receive, send)
            return
        status, code, message = refused
        body = json.dumps({"code": code, "message": message}).encode()
        kind = (b"content-type", b"application/json")
        length = (b"content-length", str(len(body)).encode())
        await send({"type": "http.response.start", "status": status, "headers": [kind, length]})
        await send({"type": "http.response.body", "body": body})

    async def _refused(self, scope: Scope) -> tuple[int, str, str] | None:
        sent = [value for name, value in scope["headers"] if name.lower() == HEADER.encode()]
        if not sent:
            why = "is missing: it must carry the leader's fencing token"
            return 428, "TOKEN", f"the header {HEADER} {why}"
        text = b", ".join(sent).decode("latin-1")
        token = _token.parse(text)
        if token is None:
            why = f'is {text!r:.60}: it must be a fencing token, "term-incarnation"'
            return 400, "TOKEN", f"the header {HEADER} {why}"
        try:
            if self._redis is None:
                self._raise(token)
            else:
                await redis_fence.run(self._redis, self._resource, token)
        except FencedError as error:
            return 409, error.code, str(error)
        return None

    def _raise(self, token: Token) -> None:
        held = self._held
        if held is not None and token != held and token.term <= held.term:
            whose = " by another incarnation" if token.term == held.term else ""
            raise FencedError(
                f"{self._resource} has seen a write of term {held.term}{whose}: the leader of term "
                f"{token.term} may write no more"
            )
        self._held = token
