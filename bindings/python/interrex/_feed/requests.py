"""Answers the command, which has no client of the queue.

Where the store carries no calls, the command puts its request into the metadata of an observer
(core/cli/feed_request.c).
"""

from __future__ import annotations

import functools
import json
import re
from collections.abc import Awaitable, Callable, Iterator

from interrex._errors import InterrexError
from interrex._feed.memory import Memory
from interrex._feed.remedies import url_of
from interrex._feed.state import publishable
from interrex._types import Event, Json
from interrex.aio import Call, Election

Handler = Callable[[Json], Awaitable[Json]]

_ERROR_MAX = 400  # bytes; it shares 4 KiB of metadata with a position


async def _answer_call(handler: Handler, payload: Json, call: Call) -> Json:
    return await handler(payload)


class Requests:
    def __init__(self, election: Election, memory: Memory, handlers: dict[str, Handler]) -> None:
        self._election, self._memory, self._handlers = election, memory, handlers
        # None while it runs. They are kept, because a row can vanish and return.
        self._answers: dict[str, Json] = {}

    def listen(self) -> None:
        try:
            for name, handler in self._handlers.items():
                self._election.handle(name, functools.partial(_answer_call, handler))
        except InterrexError as error:
            if error.code != "UNSUPPORTED":
                raise
        # On these calls always work, and every member would fetch a large table.
        url = url_of(self._election._dependents.options)
        if not re.match(r"(?i)(redis|valkey)(?!s?\+quorum)", url):
            self._election._life.observers.append(self._observe)

    def _requests(self) -> Iterator[tuple[str, Handler, Json]]:
        for member in self._election.members():
            match member.meta:
                case {"interrexFeedRequest": {"id": str(key), "name": str(name), **rest}}:
                    if rest.get("to") == self._election.id and name in self._handlers:
                        yield key, self._handlers[name], rest.get("payload")

    def _observe(self, event: Event) -> None:
        if event.kind != "members":
            return
        for key, handler, payload in self._requests():
            if key not in self._answers:
                self._answers[key] = None
                self._election._wait.spawn(self._answer(key, handler, payload), "interrex feeds")

    async def _answer(self, key: str, handler: Handler, payload: Json) -> None:
        try:
            self._answers[key] = {"result": json.dumps(await handler(payload), ensure_ascii=False)}
        except Exception as error:
            self._answers[key] = {"error": publishable(str(error), _ERROR_MAX)}
        self._memory.share_answers({it: self._answers.get(it) for it, *_ in self._requests()})
