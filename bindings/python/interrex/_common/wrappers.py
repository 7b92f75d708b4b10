"""Reports the combinations with other decorators in which a function loses its guarantees.

A wrapper hides what kind of function it calls, and a registry keeps the function that it was given,
whatever is stacked on top later. Nothing here changes which function is called, or its arguments.
"""

from __future__ import annotations

import functools
import inspect
import sys
from collections.abc import Callable
from typing import Any, TypeVar

from interrex._common.background import LOGGER

R = TypeVar("R")

_TASK_QUEUES = ("celery.", "dramatiq.")
_BLOCKING_S = 0.5


def name_of(function: object) -> str:
    while isinstance(function, functools.partial):
        function = function.func
    return str(getattr(function, "__qualname__", type(function).__qualname__))


def _unstarted_kind(result: object) -> str | None:
    if inspect.iscoroutine(result):
        return "coroutine"
    return "generator" if inspect.isgenerator(result) or inspect.isasyncgen(result) else None


def refuse_unstarted(function: object, result: R) -> R:
    """Raise for a coroutine or generator that nobody will run, so that the work fails."""
    kind = _unstarted_kind(result)
    if inspect.iscoroutine(result):
        result.close()
    elif kind is None or not _wraps_generator(function):
        return result
    raise TypeError(
        f"{name_of(function)} returned a {kind} to a thread, so its body has not run: use a plain "
        "function, or asyncio with an async def whose decorators are async too"
    )


def report_unstarted(what: str, function: object, result: R) -> R:
    """Log a result whose body the caller can only run after the leader work has ended."""
    kind = _unstarted_kind(result) or (hasattr(type(result), "__enter__") and "context manager")
    if kind == "coroutine" or (kind and _wraps_generator(function)):
        remedy = "use interrex.aio" if kind == "coroutine" else "do the work before returning"
        text = "%s: %s returned a %s, whose body does not run as leader work: %s"
        LOGGER.error(text, what, name_of(function), kind, remedy)
    return result


def report_blocking(what: str, result: object, took: float) -> bool:
    """Log a plain function that has held up the event loop, and return whether it has."""
    if took < _BLOCKING_S or inspect.isawaitable(result):
        return False
    text = "%s blocked the event loop for %.1f s: make it an async def, or pass "
    text += "lambda run: asyncio.to_thread(fn, run), or sync_to_async(fn) for Django's ORM"
    LOGGER.warning(text, what, took)
    return True


def _wraps_generator(function: Any) -> bool:
    while isinstance(function, functools.partial):
        function = function.func
    inner = inspect.unwrap(function)
    return inspect.isgeneratorfunction(inner) or inspect.isasyncgenfunction(inner)


def report_registered_task(election: str, function: Any) -> None:
    """Log `leader_only` above a task decorator: workers call the task that was registered."""
    # By repr, since Celery's proxy class overrides __module__ with a property.
    classes = (repr(each).removeprefix("<class '") for each in type(function).__mro__)
    if any(each.startswith(_TASK_QUEUES) for each in classes):
        LOGGER.error(
            "%s: workers run the task %s whether they lead or not: put @leader_only() below the "
            "task's decorator",
            election,
            getattr(function, "name", None) or getattr(function, "actor_name", function),
        )


def report_bypassed(election: str, call: str, function: Callable[..., Any]) -> None:
    """Log wrappers above `@handle`, such as a transaction, which calls do not go through."""
    module = sys.modules.get(getattr(function, "__module__", ""))
    outer: Any = getattr(module, "__dict__", {}).get(name_of(function), function)
    while outer is not function and _is_leader_only(outer):  # a call is leader work anyway
        outer = outer.__wrapped__
    if outer is not function and inspect.unwrap(outer, stop=lambda it: it is function) is function:
        LOGGER.error(
            '%s: the call "%s" runs %s without the decorators above @handle: put @handle first',
            election,
            call,
            name_of(function),
        )


def _is_leader_only(function: object) -> bool:
    return getattr(function, "__globals__", {}).get("__name__") == "interrex._member.leader_only"


def finished(value: R, advice: str) -> R:
    """Refuse a coroutine as a thread's result: the work would count as done before it began."""
    if inspect.iscoroutine(value):
        value.close()
        raise TypeError(advice)
    return value


async def awaited(result: Any) -> Any:
    """Only the result tells a plain function from a lambda that returns a coroutine."""
    return await result if inspect.isawaitable(result) else result
