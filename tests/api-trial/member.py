"""The trial's member for threads and asyncio. test_api_trial.py describes its input and output."""

import faulthandler
import gc
import json
import os
import random
import signal
import sys
import time

import operations
from trial import Trial
from violations import (
    LIMIT,
    check_error,
    describe,
    exit_with_open_calls,
    fail,
    report_background_errors,
    resources,
    say,
    until_released,
)

import interrex

FEWEST_STEPS = 150  # a slow machine goes on for longer
MISTAKE_RATES = (0.03, 0.1, 0.25, 0.03, 0.1, 0, 0.03)


def check_operations(trial: Trial) -> None:
    api = trial.binding.api
    tables = {
        api.Election: trial.election_operations,
        api.Partitions: operations.GROUP,
        api.Leadership: operations.LEADERSHIP,
    }
    for kind, table in tables.items():
        for name in operations.left_out(kind, table):
            fail(f"{name} has no operation in operations.py")


def in_forked_child(trial: Trial) -> None:
    """Uses and drops what it has inherited, and then leads an election of its own."""
    signal.alarm(LIMIT)
    for election in trial.elections:
        try:
            repr(election)
            election.is_leader()
            election.members()
            if trial.binding.api is interrex:
                election.stop()
        except Exception as error:
            check_error("a forked child", error, has_mistake=False)
    trial.forget()
    gc.collect()
    with interrex.Election("child", url="memory:", profile="steady") as own, own.lead():
        pass


def fork(trial: Trial) -> int:
    if pid := os.fork():
        return pid
    try:
        in_forked_child(trial)
    except BaseException as error:
        fail(f"a forked child raised {describe(error)}")
    finally:
        os._exit(0)


def random_calls(trial: Trial, seconds: float, *, forks: bool):
    chance, children, steps = random.Random(trial.seed), [], 0
    say("BEGIN")
    end = time.monotonic() + seconds
    while time.monotonic() < end or steps < FEWEST_STEPS:
        steps += 1
        trial.step()
        if forks and steps % 60 == 0:
            children.append(fork(trial))
        if steps % 50 == 0:
            say(f"CALLS {trial.calls}")
        yield chance.uniform(0, 0.01)
    say(f"CALLS {trial.calls}")
    for pid in children:
        while (ended := os.waitpid(pid, os.WNOHANG))[0] == 0:
            trial.step()
            yield 0.01
        if ended[1]:
            fail(f"a forked child ended with the wait status {ended[1]}")


def until_ended(trial: Trial, ending: str, each_time=lambda: None):
    """Yields pauses until no call is open whose name has that ending."""
    deadline = time.monotonic() + LIMIT
    while names := [call.name for call in trial.open_calls.copy() if call.name.endswith(ending)]:
        if time.monotonic() > deadline:
            exit_with_open_calls(names)
        each_time()
        yield 0.05


def stop_everything(trial: Trial):
    def stop_all() -> None:
        for owner in trial.all_owners():
            trial.stop(owner)

    trial.end_calls()
    # A start that is under way may follow a stop. After those, one stop has to be enough.
    yield from until_ended(trial, "start", stop_all)
    stop_all()
    yield from until_ended(trial, "stop")
    trial.stopped.set()
    yield from until_ended(trial, "", trial.stop_dropped_leaders)


def whole_trial(trial: Trial, seconds: float):
    """Yields the pauses between its steps, for a thread or a task to sleep."""
    exits_early = trial.seed % 4 == 0
    if exits_early:
        seconds *= random.Random(trial.seed).random()
    yield from random_calls(trial, seconds, forks=trial.seed % 3 == 0)
    if exits_early:
        # asyncio.run waits for its tasks, so none may ignore its cancellation from here on.
        if trial.binding.api is not interrex:
            trial.end_calls()
            trial.stopped.set()
        faulthandler.dump_traceback_later(2 * LIMIT, exit=True)
        sys.exit(0)
    yield from stop_everything(trial)


def main() -> None:
    settings = json.loads(sys.argv[1])
    seed = settings["seed"]
    urls = [settings["redis"], settings["postgres"], settings["local"], "memory:"]
    stores = [urls, *([url] for url in urls)][seed % 5]
    trial = Trial(
        settings["binding"],
        seed,
        stores,
        MISTAKE_RATES[seed % len(MISTAKE_RATES)],
        settings["redis"],
    )

    faulthandler.enable()
    gc.freeze()  # the trial collects often, and need not search the modules each time
    report_background_errors()
    check_operations(trial)
    level = resources()
    trial.binding.run(whole_trial(trial, settings["seconds"]))
    for pause in until_released(level):
        trial.forget()
        time.sleep(pause)


if __name__ == "__main__":
    main()
