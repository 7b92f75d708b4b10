"""Sends the adds of a bulk as one call of core/fence/queue_bulk.lua.

That is as atomic as a transaction and much cheaper, and redis-py itself recovers from NOSCRIPT.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any, Self

from interrex import _interrex
from interrex._queue.outcomes import counted
from interrex._queue.receipts import Ticket, once

Proof = Callable[[str], tuple[list[str], str]]  # from a key to the registers and the token
_TEXT = (str, bytes)


def adders_of(scripts: Iterable[tuple[int, str]]) -> str:
    """Return the Lua that makes BullMQ's scripts callable, from their key counts and texts."""
    functions = ",".join(f"{{{count}, function(KEYS, ARGV)\n{lua}\nend}}" for count, lua in scripts)
    return f"local ADDERS = {{{functions}}}\n"


def packed(lists: Iterable[Iterable[object]]) -> bytes:
    """Return many jobs' arguments as one, since ElastiCache Serverless takes only 3,999."""
    import msgpack  # it comes with BullMQ, which is optional

    texts = [[it if isinstance(it, _TEXT) else str(it) for it in words] for words in lists]
    result: bytes = msgpack.packb(texts, use_bin_type=False)  # Redis knows no binary type
    return result


class Batch:
    """Takes the place of the transaction of one queue, where a script's keys never differ."""

    def __init__(self, client: Any, scripts: dict[tuple[str, ...], Any], proof: Proof) -> None:
        self._client = client
        self._scripts = scripts
        self._proof = proof
        self._keys: dict[str, Sequence[str]] = {}
        self._adds: list[tuple[str, list[Any]]] = []

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        pass

    def add(self, lua: str, keys: Sequence[str], args: Iterable[Any]) -> None:
        self._keys.setdefault(lua, keys)
        self._adds.append((lua, list(args)))

    async def execute(self) -> list[Any]:
        texts = tuple(sorted(self._keys))  # Redis keeps each combination for good
        if texts not in self._scripts:
            adders = adders_of((len(self._keys[it]), it) for it in texts)
            lua = once(f"{adders}{_interrex.fence('queue_bulk')}", registers=1)
            self._scripts[texts] = self._client.register_script(lua)
        keys = [key for it in texts for key in self._keys[it]]
        registers, token = self._proof(keys[0])
        numbers = {lua: str(number) for number, lua in enumerate(texts, 1)}
        jobs = packed((*args, numbers[lua]) for lua, args in self._adds)
        ticket = Ticket(registers, token)
        try:
            args = [jobs, ticket.word()]
            replies, failed = await self._scripts[texts]([*keys, *registers], args)
        finally:
            ticket.end()
        if failed:
            from redis.exceptions import ResponseError

            text = replies[failed[0] - 1]
            raise ResponseError(text.decode(errors="replace") if isinstance(text, bytes) else text)
        return list(map(counted, replies))
