"""What the Python member counts as a violation, and how it tells the driver."""

import asyncio
import gc
import logging
import os
import pathlib
import sys
import threading
import time
import traceback

import interrex

LIMIT = 45  # seconds for calls to end, and for descriptors and threads to be released


class PlannedError(Exception):
    """What the trial's callbacks raise."""


# A ValueError needs no mistake: a job's name may be taken, and a time may have passed.
EXPECTED = (PlannedError, interrex.InterrexError, asyncio.CancelledError, ValueError)
REFUSALS = (TypeError, OverflowError, RecursionError)


def say(line: str) -> None:
    """One write, without a lock: threads, finalizers and forked children all report."""
    os.write(1, line.replace("\n", " | ")[:2000].encode(errors="replace") + b"\n")


def fail(text: str) -> None:
    say(f"FAILED {text}")


def places(frames) -> str:
    last = [f"{pathlib.Path(it.filename).name}:{it.lineno}" for it in frames][-9:]
    return " < ".join(reversed(last))


def describe(error: BaseException) -> str:
    return f"{error!r:.200} at {places(traceback.extract_tb(error.__traceback__))}"


def check_error(what: str, error: BaseException, *, has_mistake: bool) -> None:
    if not isinstance(error, EXPECTED) and not (has_mistake and isinstance(error, REFUSALS)):
        fail(f"{what} raised {describe(error)}")


class _LogCheck(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        text, error = record.getMessage(), record.exc_info and record.exc_info[1]
        if record.name == "asyncio" and record.levelno >= logging.ERROR:
            fail(f"asyncio logged {text:.300} {describe(error) if error else ''}")
        elif error:  # a callback may have returned a mistaken value
            check_error(f"what logged {text!r:.100}", error, has_mistake=True)


def report_background_errors() -> None:
    """Report the errors that reach no caller."""
    threading.excepthook = lambda it: fail(f"{it.thread.name} died of {describe(it.exc_value)}")
    sys.unraisablehook = lambda it: fail(f"{it.object!r:.80} raised {describe(it.exc_value)}")
    logging.getLogger().addHandler(_LogCheck())


def _awaited_frames(coroutine):
    while frame := getattr(coroutine, "cr_frame", None):
        yield frame, frame.f_lineno
        coroutine = coroutine.cr_await


def exit_with_open_calls(names: list[str]) -> None:
    """Reports where everything waits. An ordinary exit might wait for it too."""
    tasks = asyncio.all_tasks() if asyncio._get_running_loop() else ()
    fail(f"these calls never ended: {sorted(set(names))}")
    stacks = [traceback.extract_stack(frame) for frame in sys._current_frames().values()]
    stacks += [traceback.StackSummary.extract(_awaited_frames(it.get_coro())) for it in tasks]
    for stack in sorted({places(stack) for stack in stacks}):
        fail(f"something waits at {stack}")
    os._exit(0)


def resources() -> tuple[int, int]:
    """The numbers of descriptors and of threads, the core's included."""
    return len(os.listdir("/proc/self/fd")), len(os.listdir("/proc/self/task"))


def until_released(level: tuple[int, int]):
    """Yields pauses until the resources are back at that level."""
    deadline = time.monotonic() + LIMIT
    while any(now > before for now, before in zip(resources(), level, strict=True)):
        if time.monotonic() > deadline:
            threads = [thread.name for thread in threading.enumerate()]
            fail(f"descriptors and threads rose from {level} to {resources()}: {threads}")
            return
        gc.collect()
        yield 0.1
