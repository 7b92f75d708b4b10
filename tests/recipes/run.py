#!/usr/bin/env python3
"""Runs the scheduling recipes of the docs under faults, and prints what became of their ticks.

With INTERREX_TESTS=all: every recipe, on both stores, with every fault, for over 1,000 ticks,
and four recipes whose jobs stall until `interrex check` has to name them.
Otherwise a share that the seed picks. The programs, logs and journals stay in build/recipes.
"""

import argparse
import concurrent.futures
import dataclasses
import os
import pathlib
import pickle
import random
import re
import shutil
import signal
import subprocess
import sys
import threading
import traceback
from collections.abc import Iterator

TESTS = pathlib.Path(__file__).absolute().parents[1]
sys.path.append(str(TESTS / "support"))

from faults import FAULTS, handover, jobless_leader, long_absence, possible_on, sigstop  # noqa: E402
from recipes import (  # noqa: E402
    GATE_RECIPES,
    LONG_RECIPES,
    NAIVE,
    OVERLAPPING,
    PERIOD_RECIPES,
    RECIPES,
    Site,
    without_links,
)
from stores import STORES, RedisStore  # noqa: E402
from trial import Trial  # noqa: E402

FOLDER = TESTS.parent / "build/recipes"
TICKS = 505  # on each of the two stores
SHARE, SHARE_FAULTS = 3, 5
# A stall takes over two minutes, so it has trials of its own, which run side by side.
STALLING = ["runOnce, Node.js", "@LeaderCron", "Celery beat", "APScheduler, memory"]
IS_ALL = os.environ.get("INTERREX_TESTS") == "all"
# Eight full trials starve two cores. A process that stalls for a second misses a tick of its timer,
# which is a fault that no journal has.
SIDE_BY_SIDE = 4 if IS_ALL else 8
COLUMNS = {
    "doubled": "doubled",
    "lost, reported": "reported",
    "lost, unreported": "unreported",
    "unfinished": "unfinished",
    "skipped": "skipped",
    "overlaps": "overlaps",
    "overlaps, frozen or cut off": "excused",
    "stalled, named": "named",
    "stalled, unnamed": "unnamed",
}


def trial_of(recipe, store, faults, seed, **options) -> Trial:
    folder = FOLDER / re.sub(r"\W+", "-", f"{recipe.name} {store.name}").strip("-")
    return Trial(recipe, store, faults, seed, folder, **options)


def in_full(seed: int) -> list[Trial]:
    trials = [
        trial_of(recipe, store, possible_on(recipe, store), seed, ticks=TICKS, must_clear=True)
        for recipe in RECIPES + LONG_RECIPES + GATE_RECIPES + PERIOD_RECIPES
        for store in STORES
    ]
    by_name = {recipe.name: recipe for recipe in RECIPES}
    for number, name in enumerate(STALLING, seed):
        recipe = dataclasses.replace(by_name[name], name=f"{name}, stalled")
        trials.append(trial_of(recipe, STORES[number % 2], [long_absence], seed))
    return trials


def share(seed: int) -> list[Trial]:
    """The faults are dealt out like cards, so that every common one is in the share.

    One recipe with long runs is added. It gets the two faults that can make runs overlap.
    """
    dice, deck, trials = random.Random(seed), [], []
    for number, recipe in enumerate(dice.sample(RECIPES, SHARE)):
        store = STORES[number % 2]
        deck += dice.sample(FAULTS, len(FAULTS))
        hand = [fault for fault in deck if fault in possible_on(recipe, store)][:SHARE_FAULTS]
        for fault in hand:
            deck.remove(fault)
        trials.append(trial_of(recipe, store, hand, seed))
    recipe = dice.choice(
        [each for each in LONG_RECIPES if jobless_leader in each.lossless and not each.drops]
    )
    faults = [handover, sigstop, jobless_leader]
    return [*trials, trial_of(recipe, dice.choice(STORES), faults, seed)]


def problems_of(trial: Trial, cancelled: threading.Event) -> list[str]:
    try:
        trial.run(cancelled)
    except Exception:
        return traceback.format_exc(-2).splitlines()
    if trial.recipe is NAIVE:
        return [] if trial.verdict.unreported else ["its lost ticks were not noticed"]
    if trial.recipe is OVERLAPPING:
        is_caught = trial.verdict.overlaps and trial.verdict.stale
        return [] if is_caught else ["its overlaps and their writes were not noticed"]
    least = max(trial.ticks, 1)
    few = [f"only {trial.verdict.ticks} ticks"] if trial.verdict.ticks < least else []
    return trial.verdict.violations(trial.recipe.retry) + few


def in_own_process(trial: Trial, cancelled: threading.Event) -> list[str]:
    """Relays that shared an interpreter's lock would stall, which is a fault that no journal has.

    The process leads a session, since Linux may divide the CPU by sessions, and machines have one.
    """
    if cancelled.is_set():
        return ["cancelled"]
    shutil.rmtree(trial.folder, ignore_errors=True)
    command = ["setpriv", "--pdeathsig=TERM", sys.executable, *sys.argv, "--worker", str(trial)]
    with subprocess.Popen(command, start_new_session=True) as worker:
        while worker.poll() is None:
            if cancelled.wait(0.2):
                worker.terminate()
                worker.wait()
    if worker.returncode != 0:
        return [f"its process ended with {worker.returncode}"]
    problems, trial.verdict, trial.applied, trial.pause_s = pickle.loads(
        (trial.folder / "result").read_bytes()
    )
    return problems


def results_of(
    trials: list[Trial], cancelled: threading.Event
) -> Iterator[tuple[Trial, list[str]]]:
    batches: dict[str, list[Trial]] = {}
    for trial in reversed(trials):  # the last recipes take longest
        batches.setdefault(trial.recipe.name if trial.recipe.alone else "", []).append(trial)
    for batch in batches.values():
        with concurrent.futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
            running = {pool.submit(in_own_process, trial, cancelled): trial for trial in batch}
            for done in concurrent.futures.as_completed(running):
                yield running[done], done.result()


def print_table(trials: list[Trial]) -> None:
    print(
        f"| recipe | ticks | faults | {' | '.join(COLUMNS)} | rejected writes | without work, s |"
    )
    print("| --- |" + " ---: |" * (len(COLUMNS) + 4))
    for name in dict.fromkeys(trial.recipe.name for trial in trials):
        rows = [
            (
                v.ticks,
                trial.applied,
                *(len(getattr(v, each)) for each in COLUMNS.values()),
                v.rejected,
            )
            for trial in trials
            if trial.recipe.name == name and (v := trial.verdict)
        ]
        sums = [str(sum(column)) for column in zip(*rows, strict=True)]
        pause_s = max(trial.pause_s for trial in trials if trial.recipe.name == name)
        print(f"| {name} | {' | '.join(sums)} | {pause_s:.1f} |")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-k", default="", metavar="REGEX", help="only the trials that match")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--worker", help=argparse.SUPPRESS)
    options = parser.parse_args()
    # A page that no longer matches fails outside of the share, too.
    for recipe in RECIPES + LONG_RECIPES + GATE_RECIPES + PERIOD_RECIPES:
        for url in ("redis://store", "postgres://store"):
            without_links(recipe.make(Site(url, "redis://broker", ["job00"])))
    trials = (in_full if IS_ALL else share)(options.seed)
    trials.append(trial_of(OVERLAPPING, RedisStore, [handover], options.seed, patience_s=0))
    trials.append(trial_of(NAIVE, RedisStore, [sigstop], options.seed, patience_s=0))
    trials = [trial for trial in trials if re.search(options.k, str(trial))]
    assert trials, f"no trial matches {options.k!r}"
    cancelled, failed = threading.Event(), 0
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: cancelled.set())
    if options.worker:
        (trial,) = (trial for trial in trials if str(trial) == options.worker)
        result = problems_of(trial, cancelled), trial.verdict, trial.applied, trial.pause_s
        (trial.folder / "result").write_bytes(pickle.dumps(result))
        return 0
    print(f"# seed {options.seed}", flush=True)
    for trial, problems in results_of(trials, cancelled):
        failed += bool(problems)
        caught = " is caught" if trial.recipe in (NAIVE, OVERLAPPING) else ""
        print(f"{'not ok' if problems else 'ok'} - {trial}{caught}", flush=True)
        for line in problems and [*problems, f"see {trial.folder}"]:
            print(f"#   {line}", flush=True)
    print_table(trials)
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
