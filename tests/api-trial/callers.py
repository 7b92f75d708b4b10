"""How threads and asyncio each make a call, enter a block, and behave in a callback."""

import asyncio
import contextlib
import inspect
import itertools
import logging
import math
import sys
import threading
import time

import operations
from violations import LIMIT, PlannedError, exit_with_open_calls, fail

import interrex
import interrex.aio

EVENTS_READ = 5  # of one iterator, which is then dropped
BEHAVIOURS = ("return", "raise", "raise later", "call", "call", "use", "drain", "linger", "hang")


class Threads:
    api = interrex
    election_operations = operations.ELECTION

    def __init__(self, trial) -> None:
        self._trial = trial

    def run(self, steps) -> None:
        for pause in steps:
            time.sleep(pause)

    def launch(self, call, *, inline: bool) -> None:
        def make() -> None:
            with call:
                call.make()

        if inline:
            make()
        else:
            threading.Thread(target=make, name=call.name, daemon=True).start()

    def within(self, block) -> None:
        with block as leadership:
            self._trial.work()(leadership)

    def iterate(self, events) -> None:
        for _ in itertools.islice(events, EVENTS_READ):
            self._trial.act()

    def work(self, behaviour: str):
        trial = self._trial

        def work(*given):
            a, leadership = trial.arguments(), trial.note_leadership(given)
            if behaviour == "raise later":
                time.sleep(0.01)
            if behaviour.startswith("raise"):
                raise PlannedError(a.text("work"))
            if behaviour == "call":
                trial.act(inline=True)
            elif behaviour == "use" and leadership:
                trial.operate(leadership, operations.LEADERSHIP, inline=True)
            elif behaviour == "drain" and leadership:
                leadership.draining.wait()
                trial.act()
            elif behaviour == "linger":
                trial.over.wait(a.uniform(0, 1.5))
            elif behaviour == "hang":
                trial.stopped.wait()
            return a.value()

        return work


class _CheckedLoop(asyncio.SelectorEventLoop):
    def call_at(self, when, *rest, **keywords):
        if math.isnan(when):
            fail("a timer was set to NaN, which disorders the other timers")
            when = self.time()  # or the trial's own limits might never pass
        return super().call_at(when, *rest, **keywords)

    def close(self) -> None:
        # An election that was not stopped may start work after the runner has cancelled the tasks.
        # The interpreter then destroys that task, and complains.
        if asyncio.all_tasks(self):
            logging.disable()
            sys.unraisablehook = sys.__unraisablehook__
        super().close()


class Tasks:
    api = interrex.aio
    election_operations = operations.ASYNCIO_ELECTION

    def __init__(self, trial) -> None:
        self._trial = trial
        self._tasks = set()  # a loop keeps its tasks only weakly

    def run(self, steps) -> None:
        async def follow() -> None:
            try:
                for pause in steps:
                    await asyncio.sleep(pause)
            finally:  # the runner now cancels the other tasks, and waits for them
                asyncio.get_running_loop().call_later(LIMIT, give_up)

        def give_up() -> None:
            exit_with_open_calls([task.get_name() for task in asyncio.all_tasks()])

        with asyncio.Runner(loop_factory=_CheckedLoop) as runner:
            runner.run(follow())

    def launch(self, call, *, inline: bool):
        """Returns the call's task, which a callback awaits in place of calling inline."""

        async def make() -> None:
            with call:
                if inspect.isawaitable(result := call.make()):
                    await result

        task = asyncio.create_task(make(), name=call.name)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        task.add_done_callback(lambda _: call.end())  # it may be cancelled before its first step
        a = call.arguments
        if not self._trial.over.is_set() and a.chance(0.12):
            task.get_loop().call_later(a.one_of(0, 0, 0.001, 0.01, 0.2), task.cancel)
        return task

    async def within(self, block) -> None:
        async with block as leadership:
            await self._trial.work()(leadership)

    async def iterate(self, events) -> None:
        for _ in range(EVENTS_READ):
            if await anext(events, None) is None:
                return
            self._trial.act()

    def work(self, behaviour: str):
        trial = self._trial

        async def work(*given):
            a, leadership, call = trial.arguments(), trial.note_leadership(given), None
            if behaviour == "raise later":
                await asyncio.sleep(0.01)
                raise a.one_of(PlannedError("work"), asyncio.CancelledError())
            if behaviour == "raise":
                raise PlannedError(a.text("work"))
            if behaviour == "call":
                call = trial.act(inline=True)
            elif behaviour == "use" and leadership:
                call = trial.operate(leadership, operations.LEADERSHIP, inline=True)
            elif behaviour == "drain" and leadership:
                try:
                    await leadership.draining.wait()
                finally:
                    trial.act()
            elif behaviour == "linger":
                await asyncio.to_thread(trial.over.wait, a.uniform(0, 1.5))
            while behaviour == "hang" and not trial.stopped.is_set():  # noqa: ASYNC110
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.sleep(0.1)
            if call is not None:
                await call
            # A cancellation that was swallowed above must not keep the loop from closing.
            if trial.stopped.is_set() and asyncio.current_task().cancelling():
                raise asyncio.CancelledError
            return a.value()

        return work
