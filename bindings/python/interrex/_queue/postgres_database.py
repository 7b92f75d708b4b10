"""The SQL fence, the procedure interrex_run and the feeds' tables in a queue's database.

This module finds them, creates what is missing, and sends queries that use them. A query never goes
without the fence, and its arguments never become part of its text.
"""

from __future__ import annotations

import asyncio
import enum
import functools
import json
import re
import weakref
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, NamedTuple

from interrex import _interrex
from interrex._errors import ConfigError

# The text of a query, for the schemas whose fences it has to pass.
Query = Callable[[tuple[str, ...]], str]

_UNDEFINED = ("42883", "42P01", "42704")  # an undefined function, table and row type
_DENIED = "42501"
_SERIALIZATION_FAILURE = "40001"
_ATTEMPTS = 10


class Needs(enum.IntEnum):
    """Each includes those before it."""

    FENCE = 0
    PROCEDURE = 1
    FEEDS = 2


class _Found(NamedTuple):
    """Schemas are quoted."""

    fences: tuple[str, ...]
    procedure: str | None
    has_feeds: bool

    def lack(self, needs: Needs, home: str = "") -> str | None:
        """Return what is missing, in words."""
        if not self.fences:
            return f"no fence in the schema public or {home}"
        if needs >= Needs.PROCEDURE and self.procedure is None:
            user = "a feed" if needs is Needs.FEEDS else "a bulk of this size"
            return f"no procedure interrex_run, which {user} needs"
        lacks_table = needs is Needs.FEEDS and not self.has_feeds
        return "no table interrex_feeds, which a feed needs" if lacks_table else None

    def is_named_by(self, error: Exception) -> bool:
        """Whether the error is about these objects or their schema, in whichever language.

        One from inside BullMQ's functions has a context.
        """
        message = str(error).partition("\n")[0]
        if re.search("interrex_(fence|run|feed)", message):
            return True
        has_context = getattr(getattr(error, "diag", None), "context", None)
        return not has_context and message.endswith(tuple(f" {it}" for it in self.fences))


# By BullMQ's connection, which all views of a queue share.
_known: weakref.WeakKeyDictionary[Any, _Found] = weakref.WeakKeyDictionary()


@functools.lru_cache(64)
def filled(text: str, **parts: str) -> str:
    """Return the core's SQL of this name, with these parts."""
    sql = re.sub(r"(?m)^--.*\n", "", str(_interrex.fence(text)))  # BullMQ scans it at each call
    for name, part in parts.items():
        sql = sql.replace(f"{{{name}}}", part)
    return sql


def passing(fences: Sequence[str], resource: str, token: str) -> str:
    """Return the condition that passes these fences. `resource` and `token` are SQL."""
    return " AND ".join(f"{_escaped(it)}.interrex_fence({resource}, {token})" for it in fences)


def _escaped(schema: str) -> str:
    """BullMQ would take a dollar sign in a name for a parameter."""
    return "U&" + schema.replace("$", r"\0024") if "$" in schema else schema


class Database:
    def __init__(self, backend: Any, *, may_create: bool) -> None:
        self._connection = backend.connection
        self._schema: str = backend.schema
        self._may_create = may_create
        self._finding = asyncio.Lock()

    def query(self, query: Query, params: Sequence[object]) -> Awaitable[Any]:
        """Send one statement, whose result must fit in a socket's buffer."""
        return self._send(
            lambda found: self._connection.run(query(found.fences), params), needs=Needs.FENCE
        )

    async def call(
        self, query: Query, args: Sequence[object], needs: Needs = Needs.PROCEDURE
    ) -> Any:
        """Run a query at read committed, and commit it before its answer is sent.

        That is slower than `query`. The query reads its arguments as ``$1[1]`` and so on, and
        returns one JSON value.
        """

        async def send(found: _Found) -> Any:
            arguments = ", ".join(f"${at + 2}::text" for at in range(len(args)))
            text = filled("queue_call", schema=_escaped(found.procedure or ""), arguments=arguments)
            return await self._connection.run(text, [query(found.fences), *args])

        return json.loads((await self._send(send, needs=needs)).rows[0][0])

    async def _send(self, send: Callable[[_Found], Awaitable[Any]], *, needs: Needs) -> Any:
        attempts = _ATTEMPTS
        while True:
            attempts -= 1
            earlier = self._recall(needs)
            found = earlier or await self._find(needs)
            try:
                return await send(found)
            except Exception as error:
                state = getattr(error, "sqlstate", None)
                # Above read committed, a statement fails if a new term has changed the register
                # since it began. It has stored nothing.
                if state == _SERIALIZATION_FAILURE and attempts > 0:
                    continue
                if state not in (*_UNDEFINED, _DENIED) or not found.is_named_by(error):
                    raise
                _known.pop(self._connection, None)
                if state == _DENIED:
                    home = self._schema if needs is Needs.FEEDS else None
                    raise _denied(found, error, home) from error
                if not earlier or attempts <= 0:
                    raise self._missing("an incomplete fence", found) from error

    def _recall(self, needs: Needs) -> _Found | None:
        found = _known.get(self._connection)
        return found if found and not found.lack(needs) else None

    async def _find(self, needs: Needs) -> _Found:
        async with self._finding:
            found, cause = self._recall(needs) or await self._locate(), None
            if found.lack(needs) and self._may_create:
                try:
                    await self._ask("queue_install", feeds=str(needs is Needs.FEEDS))
                except Exception as error:
                    if getattr(error, "sqlstate", None) != _DENIED:
                        raise
                    cause = error
                found = await self._locate()
                if found.lack(needs) and cause is None:
                    raise ConfigError(
                        "the queue's connection does not search BullMQ's schema, so no job was "
                        "added. Behind a pooler, run this as the queue's role, and reconnect the "
                        f'pooler: ALTER ROLE CURRENT_USER SET search_path = "{self._schema}"',
                        "CONFIG",
                    )
            if what := found.lack(needs, self._schema):
                why = "this role may not create it" if self._may_create else "create_table is false"
                raise self._missing(f"{what}, and {why}", found) from cause
            _known[self._connection] = found
            return found

    async def _locate(self) -> _Found:
        rows = (await self._ask("queue_locate")).rows
        fences = tuple(schema for routine, schema in rows if routine == "interrex_fence")
        procedures = (schema for routine, schema in rows if routine == "interrex_run")
        has_feeds = any(routine == "interrex_feeds" for routine, _ in rows)
        return _Found(fences, next(procedures, None), has_feeds)

    async def _ask(self, text: str, **parts: str) -> Any:
        return await self._connection.run(
            filled(text, home=self._schema.encode().hex(), **parts), []
        )

    def _missing(self, what: str, found: _Found) -> ConfigError:
        schema = found.fences[0] if found.fences else f'"{self._schema}"'
        return ConfigError(
            f"the queue's database has {what}, so no job was added. As the database's owner, run: "
            'interrex fence postgres | psql "$DATABASE_URL" '
            f"-v ON_ERROR_STOP=1 -1 -c 'SET LOCAL search_path = {schema}' -f -",
            "CONFIG",
        )


def _denied(found: _Found, cause: Exception, home: str | None) -> ConfigError:
    """`home` is BullMQ's schema, for a feed."""
    schema = found.fences[0]
    grants = (
        f"GRANT USAGE ON SCHEMA {schema} TO ROLE; "
        f"GRANT EXECUTE ON FUNCTION {schema}.interrex_fence TO ROLE; "
        f"GRANT SELECT, INSERT, UPDATE ON {schema}.interrex_fences TO ROLE"
    )
    if "interrex_run" in str(cause).partition("\n")[0]:
        grants = f"GRANT EXECUTE ON PROCEDURE {found.procedure}.interrex_run TO ROLE"
    elif home:
        grants += (
            f"; GRANT SELECT, INSERT, UPDATE, DELETE ON {schema}.interrex_fences, "
            f'"{home}".interrex_feeds, "{home}".interrex_feed_checkpoints TO ROLE; '
            f'GRANT EXECUTE ON FUNCTION "{home}".interrex_feed_1 TO ROLE'
        )
    return ConfigError(
        "the queue's role may not use the fence, so no job was added. With its name for ROLE, "
        f"run: {grants}",
        "CONFIG",
    )
