"""Passes the errors of jobs that run without a record to ``on_error``."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from typing import Any

from apscheduler.util import iscoroutinefunction_partial

from interrex._apscheduler.failed_runs import FailedRuns
from interrex._errors import InterrexError
from interrex._jobs.ending import ending_of, watch_cancellation
from interrex._member.life import Life


def reporting(
    life: Life, name: str, func: Callable[..., Any], failures: FailedRuns | None = None
) -> Callable[..., Any]:
    """Wrap a job's function, and keep it a coroutine function if it is one."""

    @contextlib.contextmanager
    def reported(is_cancelled: Callable[[], bool] = bool) -> Iterator[None]:
        try:
            yield
        except BaseException as error:
            # The run has no leadership to ask, so only the library's own errors tell of a loss.
            is_deposed = isinstance(error, InterrexError | ExceptionGroup)
            ending = ending_of(
                error, is_aborted=False, is_deposed=is_deposed, is_cancelled=is_cancelled()
            )
            if ending.is_reported:
                life.report(error, "job", name)
                if failures:
                    failures.failed(name)
            raise
        if failures:
            failures.clear(name)

    async def awaited(*args: Any, **kwargs: Any) -> Any:
        with reported(watch_cancellation()):
            return await func(*args, **kwargs)

    def called(*args: Any, **kwargs: Any) -> Any:
        with reported():
            return func(*args, **kwargs)

    return awaited if iscoroutinefunction_partial(func) else called
