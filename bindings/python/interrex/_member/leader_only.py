"""The decorator `leader_only`: a call begins a piece of leader work, or is answered otherwise.

The core says whether the work may begin. It lasts until the function has returned, and, where it
returned something that can be awaited, until that has ended: awaiting is then the election's to
guard (`guard`), as it guards a coroutine function. A plain function runs to its end even if the
leadership ends meanwhile. Generators are refused: between two steps nobody knows whether a third
will come.
"""

from __future__ import annotations

import concurrent.futures
import functools
import inspect
import sys
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, ParamSpec, Protocol, TypeVar, overload

from interrex._common.wrappers import report_registered_task, report_unstarted
from interrex._member.halting import halt_unless_in_loop, halting_async
from interrex._member.process import Waiting
from interrex._member.work import Work
from interrex._types import Token

P = ParamSpec("P")
R = TypeVar("R")
T_co = TypeVar("T_co", covariant=True)


class LeaderOnly(Protocol[T_co]):
    """A decorator for ``def`` and ``async def``; the result may also be the other answer."""

    @overload
    def __call__(
        self, function: Callable[P, Coroutine[Any, Any, R]]
    ) -> Callable[P, Coroutine[Any, Any, R | T_co]]: ...

    @overload
    def __call__(self, function: Callable[P, R]) -> Callable[P, R | T_co]: ...


Guard = Callable[[Token, Work, Callable[[], Awaitable[Any]]], Coroutine[Any, Any, Any]]
"""Awaits what the last argument makes, as that work of the leadership of that token; ends it."""


def leader_only(
    wait: Waiting, otherwise: object, guard: Guard, log_events: Callable[[], object]
) -> Any:
    """Return the decorator; see `interrex.Election.leader_only`."""
    if inspect.isroutine(otherwise):
        raise TypeError("leader_only must be called: write @election.leader_only()")

    def declined(function: object) -> object:
        log_events()  # an application may make no other call, and an outage would go unreported
        wait.life.warn_skipped(getattr(function, "__qualname__", "a leader_only function"))
        if isinstance(otherwise, BaseException) or (
            isinstance(otherwise, type) and issubclass(otherwise, BaseException)
        ):
            raise otherwise
        return otherwise

    def decorate(function: Callable[..., Any]) -> Callable[..., Any]:
        if not callable(function):
            raise TypeError(
                f"leader_only decorates functions: put it below @{type(function).__name__}"
            )
        if _is(inspect.isgeneratorfunction, function) or _is(inspect.isasyncgenfunction, function):
            raise _no_generator()
        report_registered_task(wait.life.name, function)

        if _is(inspect.iscoroutinefunction, function):

            @functools.wraps(function)
            async def call_async(*args: Any, **kwargs: Any) -> Any:
                wait.bind()
                work = Work(wait.life)
                raw = work.begin()
                if raw is None:
                    return declined(function)
                work.leadership = wait.leadership(Token(*raw))
                call = functools.partial(function, *args, **kwargs)
                return await halting_async(guard)(Token(*raw), work, call)

            return call_async

        @functools.wraps(function)
        def call(*args: Any, **kwargs: Any) -> Any:
            work = Work(wait.life)
            raw = work.begin()
            if raw is None:
                return declined(function)
            goes_on = False
            try:
                work.leadership = wait.leadership(Token(*raw))
                result = function(*args, **kwargs)
                if inspect.isawaitable(result):
                    rest = guard(Token(*raw), work, functools.partial(_same, result))
                    result = _instead(wait, rest, result)
                    goes_on = True
                elif isinstance(result, concurrent.futures.Future):
                    result.add_done_callback(lambda _: work.end())
                    goes_on = True
                elif inspect.isgenerator(result) or inspect.isasyncgen(result):
                    raise _no_generator()
                else:
                    report_unstarted(wait.life.name, function, result)
                return result
            finally:
                work.leave()
                if not goes_on:
                    work.end()
                    halt_unless_in_loop(sys.exception())

        return call

    return decorate


def _is(kind: Callable[[Any], bool], function: object) -> bool:
    """Whether a call of it is a call of that kind: also through partial, and by ``__call__``."""
    while isinstance(function, functools.partial):
        function = function.func
    return kind(function) or kind(getattr(type(function), "__call__"))  # noqa: B004, B009


def _no_generator() -> TypeError:
    return TypeError("leader_only cannot decorate a generator; decorate its caller")


def _same(result: Awaitable[Any]) -> Awaitable[Any]:
    return result


def _instead(wait: Waiting, rest: Coroutine[Any, Any, Any], result: Any) -> Awaitable[Any]:
    """Return what is to be awaited instead of ``result``: the rest, which awaits it guarded.

    A future goes on whether it is awaited or not, so a task of its own guards it from now on.
    """
    if not hasattr(result, "_asyncio_future_blocking"):
        return rest
    import asyncio

    try:
        wait.bind()
        return asyncio.get_running_loop().create_task(rest)
    except BaseException:
        rest.close()
        result.cancel()
        raise
