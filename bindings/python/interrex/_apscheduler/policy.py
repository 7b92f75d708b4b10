"""Which jobs of a gated scheduler are local, run at start, are retried or catch up.

A one-off job in memory is local only on evidence that no other member has it: running a job of all
members in each would be worse than running one member's job late, as `fallback` does. The
search of the stack only spares a request's job that delay, which programs rely on.
"""

from __future__ import annotations

import asyncio
import inspect
import math
import re
import traceback
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from datetime import UTC, datetime
from time import time as unix_time
from typing import Any, NamedTuple

from apscheduler.triggers.date import DateTrigger

from interrex._interrex import now
from interrex._jobs.options import DELAY_NEEDS_ATTEMPTS, JobOptions
from interrex._member.work import current

PREFIX = "apscheduler:"
RANDOM_ID = re.compile(r"[0-9a-f]{32}")

_STARTUP_S = 10.0  # many applications start the scheduler first, and then add their jobs
_JUST_NOW_S = 0.5
_AT_ONCE_S = 2.0
# These call request handlers with no WSGI or ASGI application on the stack.
_SERVERS = ("aiohttp.web_protocol", "tornado.web")
_HANDLER_RUNNERS = (*_SERVERS, "anyio._backends.", "asgiref.sync")  # the pools also run other code


class Selection(dict[str, re.Pattern[str]]):
    """The pattern of each name in an option of `gate`."""

    def has(self, job_id: str) -> bool:
        return any(pattern.fullmatch(job_id) for pattern in self.values())


def selection(option: str, given: object) -> Selection:
    """Return the job ids that an option of `gate` names."""
    if isinstance(given, bool):
        given = ["*"] if given else []
    ids = list(given) if isinstance(given, Iterable) and not isinstance(given, str) else [None]
    if not all(isinstance(each, str) for each in ids):
        rule = "True, False or a list of job ids"
        if option == "retry" and isinstance(given, int):
            rule += "; for a number of runs, use attempts"
        raise TypeError(f"{option} is {given!r}: it must be {rule}")
    patterns = {each: re.escape(each).replace(r"\*", ".*") for each in map(str, ids)}
    return Selection({each: re.compile(text, re.DOTALL) for each, text in patterns.items()})


class Limit(NamedTuple):
    """The value of one of `JobOptions` for some jobs."""

    option: str
    jobs: Selection
    value: Any


def limits(**options: Any) -> tuple[Limit, ...]:
    """Check the options of `gate` that take one value, or a value for each job id."""
    found = []
    for option, given in options.items():
        by_id = given if isinstance(given, Mapping) else {} if given is None else {"*": given}
        for name, value in by_id.items():
            JobOptions(**{option: value})
            found.append(Limit(option, selection(option, [name]), value))
    if options["retry_delay"] and not options["attempts"]:
        raise ValueError(DELAY_NEEDS_ATTEMPTS)
    return tuple(found)


class Options(NamedTuple):
    local: Selection
    retry: Selection
    catch_up: Selection
    limits: tuple[Limit, ...] = ()


DEFAULTS = Options(Selection(), Selection(), Selection())


def _is_in_request() -> bool:
    """Whether a WSGI or ASGI application is among the callers.

    The search ends at an import, since Django imports much of a site during its first request.
    """
    frame = inspect.currentframe()
    while frame and frame.f_code.co_name != "<module>":
        arguments = set(frame.f_code.co_varnames[: frame.f_code.co_argcount])
        if {"environ", "start_response"} <= arguments:
            return True
        if {"scope", "receive", "send"} <= arguments:
            scope = frame.f_locals.get("scope")
            return isinstance(scope, dict) and scope.get("type") in ("http", "websocket")
        frame = frame.f_back
    return False


def _is_called_by(modules: tuple[str, ...]) -> bool:
    callers = (str(frame.f_globals.get("__name__")) for frame, _ in traceback.walk_stack(None))
    return any(name.startswith(modules) for name in callers)


def _current_task() -> object:
    try:
        return asyncio.current_task()
    except RuntimeError:  # this thread has no loop
        return None


class Policy:
    """The options of one gate, and how each of its jobs in memory was added."""

    def __init__(self, options: Options = DEFAULTS) -> None:
        self._options = options
        self._startup_ends = math.inf
        self._own: weakref.WeakValueDictionary[str, Any] = weakref.WeakValueDictionary()
        self._undeclared: weakref.WeakValueDictionary[str, Any] = weakref.WeakValueDictionary()
        self._reloaded: weakref.WeakValueDictionary[str, Any] = weakref.WeakValueDictionary()
        self._requested: weakref.WeakValueDictionary[str, Any] = weakref.WeakValueDictionary()
        self._starter: object = None  # the task that has started the scheduler
        self._at_start: dict[str, datetime] = {}
        selections = [it for it in options._asdict().items() if isinstance(it[1], Selection)]
        selections += [(it.option, it.jobs) for it in options.limits]
        self._unmatched = {
            (option, name): pattern
            for option, names in selections
            for name, pattern in names.items()
        }
        self._lacking_id: set[str] = set()  # names that match the function of a job without an id

    def started(self) -> None:
        self._startup_ends = now() + _STARTUP_S
        self._starter = _current_task()

    def add(self, job: Any, *, shared: bool, is_running: bool, leads: Callable[[], bool]) -> None:
        """Classify a job, in the thread that adds it."""
        self._match(job)
        if shared:
            if self._options.local.has(job.id):
                raise ValueError(
                    f"the job {job.id!r} is local, but a shared job store gives each run time to "
                    "one process: add it to a MemoryJobStore"
                )
            return
        is_one_off = isinstance(job.trigger, DateTrigger)
        time = getattr(job, "next_run_time", job.trigger.run_date if is_one_off else None)
        if is_running and is_one_off and _is_in_request():
            self._own[job.id] = job
            return
        is_startup = now() < self._startup_ends
        if is_running and is_one_off and time and not (current() and leads()):
            self._undeclared[job.id] = job
            if is_startup and time.timestamp() < unix_time():
                self._reloaded[job.id] = job
            # With one id and one given time, the jobs of several requests are the same job.
            is_distinct = time.microsecond or RANDOM_ID.fullmatch(job.id)
            # A first request may start the scheduler, and add the jobs that all members have.
            if is_distinct and _current_task() is not self._starter and _is_called_by(_SERVERS):
                self._requested[job.id] = job
        # Members can agree on a time in whole seconds. What leader work adds is leader work too.
        if time is None or not time.microsecond or current() is not None:
            return
        may_be_own = is_running and is_one_off and (RANDOM_ID.fullmatch(job.id) or not is_startup)
        # A fraction of a second is no evidence alone: all members may read one from a database.
        is_at_once = 0 <= (datetime.now(UTC) - time).total_seconds() < _AT_ONCE_S
        # The leader runs such a job on time anyway, as recorded leader work.
        if may_be_own and (_is_called_by(_HANDLER_RUNNERS) or (is_at_once and not leads())):
            self._own[job.id] = job
        elif not is_running or (is_startup and time.timestamp() > unix_time() - _JUST_NOW_S):
            self._at_start[job.id] = time

    def _match(self, job: Any) -> None:
        for (option, name), pattern in self._unmatched.copy().items():
            if pattern.fullmatch(job.id):
                self._unmatched.pop((option, name), None)
            elif RANDOM_ID.fullmatch(job.id) and pattern.fullmatch(job.name):
                self._lacking_id.add(name)

    def warnings(self, get_jobs: Callable[[], Iterable[Any]]) -> Iterator[str]:
        """Describe the names that have matched no job, once, when the startup is over."""
        if not self._unmatched or now() < self._startup_ends:
            return
        for job in get_jobs():  # a shared store has jobs that this process has not added
            self._match(job)
        unmatched, self._unmatched = self._unmatched.copy(), {}
        for option, name in unmatched:
            if name.startswith(PREFIX):
                advice = f"leave out {PREFIX!r}"
            elif name in self._lacking_id:
                advice = "the job of that name has no id, so pass one to add_job"
            elif "*" not in name:
                advice = "check the spelling, or use a pattern with * for a job that is added later"
            else:
                continue
            yield f"{name!r} in gate's {option} matches no job's id: {advice}"

    def is_local(self, job: Any, *, shared: bool) -> bool:
        is_own = isinstance(job.trigger, DateTrigger) and self._own.get(job.id) is job
        return not shared and (is_own or self._options.local.has(job.id))

    def may_be_own(self, job: Any) -> bool:
        """Whether it is a one-off job that other members may or may not have."""
        is_one_off = isinstance(job.trigger, DateTrigger)
        return is_one_off and self._undeclared.get(job.id) is job

    def is_requested(self, job: Any) -> bool:
        """Whether it is surely one request's job, although it goes through the ledger."""
        return self._requested.get(job.id) is job

    def may_be_reloaded(self, job: Any) -> bool:
        """Whether it was added at startup with a past time, and so may have run before."""
        return self._reloaded.get(job.id) is job

    def start_time(self, job: Any) -> datetime | None:
        """Return the run time that this process took from its own clock while it started."""
        return self._at_start.get(job.id)

    def retries(self, job: Any) -> bool:
        return self._options.retry.has(job.id) or bool(self.limits(job).get("attempts"))

    def limits(self, job: Any) -> dict[str, Any]:
        """Return the job's values of `JobOptions`. The first id that matches gives each."""
        return {it.option: it.value for it in reversed(self._options.limits) if it.jobs.has(job.id)}

    def catches_up(self, job: Any, *, shared: bool) -> bool:
        # A past date in memory comes back at every start, long after its record was deleted.
        is_eligible = shared or not isinstance(job.trigger, DateTrigger)
        return is_eligible and self._options.catch_up.has(job.id)
