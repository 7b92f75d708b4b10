"""The source for a PostgreSQL outbox.

Its rules are in core/fence/outbox_advance.sql; this file turns pages of rows into items.
"""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import AsyncGenerator, Callable
from typing import Any, NamedTuple

from interrex._common.option_values import is_number, refusal
from interrex._feed.history import HISTORY
from interrex._feed.item import Jobs
from interrex._feed.position import Position
from interrex._feed.stop import REPORT, FeedStop
from interrex._interrex import now
from interrex._member.work import current
from interrex._sources.common import IDLE_S, ToJobs, check_to_jobs, jobs_of, report_caught_up
from interrex._sources.outbox_query import discard, query
from interrex._sources.outbox_sql import names_of, sql_of

_POLL_S = 0.2
_RETENTION_MAX_S = 100 * 365 * 86_400


class OutboxRow(NamedTuple):
    """A row of an outbox, as ``to_jobs`` gets it."""

    id: int
    type: str
    payload: Any


class _Page(NamedTuple):
    rows: list[list[Any]]
    end: str
    is_last: bool
    read_at: float


def _one_job(row: OutboxRow) -> Jobs:
    return [{"name": row.type, "data": row.payload}]


def _read_retention(given: float | str | None) -> float | None:
    with contextlib.suppress(ValueError):
        seconds = float(given) if isinstance(given, str) else given
        if seconds is None or (is_number(seconds) and 0 < seconds <= _RETENTION_MAX_S):
            return seconds
    rule = "it must be a number of seconds above 0 and up to 100 years, or None to keep all rows"
    raise refusal("retention", given, rule)


def _feed_of(first: Position | None) -> dict[str, object]:
    """Return the feed's name, and positions that it has stored. A yielded one may not be."""
    work = current()
    if work is None:
        return {"feed": "", "stored": [first]}
    life = work.leadership._wait.life
    report = life.conversation.value()
    reported = report.get("position") if isinstance(report, dict) else None
    age = history.age_ms if (history := HISTORY.get(None)) else None
    return {"feed": life.name, "stored": [first, reported], "age": age}


def postgres_outbox(
    pool: Any,
    to_jobs: ToJobs[OutboxRow] = _one_job,
    *,
    table: str,
    retention: float | str | None = None,
) -> Callable[[Position | None], AsyncGenerator[dict[str, Any]]]:
    """Return a feed's source that follows an outbox table.

    Parameters
    ----------
    pool : psycopg_pool.AsyncConnectionPool
        Its connections must lead to the primary.
    to_jobs : callable
        Returns a row's jobs, and may be async. By default a row gives one job, with its ``type``
        as the name and its ``payload`` as the data.
    table : str
        ``name`` or ``schema.name``, in its exact case.
    retention : float, optional
        Delete a row this many seconds after its jobs were stored. By default nothing is deleted.
    """
    if not inspect.iscoroutinefunction(getattr(pool, "getconn", None)):
        raise TypeError(
            f"the pool is of type {type(pool).__name__}: pass an AsyncConnectionPool of "
            "psycopg_pool, which comes with psycopg[pool]"
        )
    check_to_jobs(to_jobs)
    names = names_of(table)
    table = names["table"]
    seconds = _read_retention(retention)
    warning: str | None = None

    async def read_page(first: Position | None, after: Position | None) -> _Page:
        nonlocal warning
        request = {"table": table, "retention": seconds, "after": after, **_feed_of(first)}
        coming = await query(pool, table, sql_of("advance", names, request))
        if "stop" in coming:
            raise FeedStop(
                coming["stop"],
                coming["position"],
                coming["advice"],
                may_be_hidden=coming["mayBeHidden"],
            )
        if coming["warning"] not in (None, warning) and (report := REPORT.get(None)):
            report.note_warning(coming["warning"])
        warning = coming["warning"]
        count = coming["count"]
        rows = await query(pool, table, sql_of("read", names, coming)) if count else []
        end = rows[-1][0] if rows else coming["position"] + (coming["recipe"] if count else "")
        return _Page(rows, end, coming["isLast"] and len(rows) == count, now())

    async def source(after: Position | None) -> AsyncGenerator[dict[str, Any]]:
        first = after
        ahead: asyncio.Task[_Page] | None = None  # the next page is read while this one is added
        try:
            while True:
                page = await (ahead or read_page(first, after))
                ahead = None if page.is_last else asyncio.create_task(read_page(first, page.end))
                for position, row_id, kind, payload, ms in (it for it in page.rows if len(it) > 1):
                    jobs = await jobs_of(to_jobs, OutboxRow(int(row_id), kind, payload), position)
                    after = position
                    yield {"position": position, "jobs": jobs, "at": ms and ms / 1000}
                # Even an empty outbox needs a position, or a loss before its first job is missed.
                if after != page.end:
                    after = page.end
                    yield {"position": after, "jobs": []}
                if page.is_last and now() - page.read_at < IDLE_S:
                    report_caught_up()
                    await asyncio.sleep(_POLL_S)
        finally:
            if ahead is not None:
                ahead.cancel()
                discard(ahead)

    return source


def outbox_schema(table: str) -> str:
    """Return one SQL statement that creates an outbox, or adds what an existing one lacks."""
    return sql_of("schema", names_of(table))
