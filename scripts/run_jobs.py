#!/usr/bin/env python3
"""Runs the jobs that scripts/test.sh has planned, as many at a time as the machine has room for.

Most tests wait, and compute in bursts. Any fixed number of them either idles the cores or
starves the tests' timers, so one starts only while threads seldom wait for a core. Jobs that only
compute have a low priority, and take whatever time the others leave.
"""

import argparse
import contextlib
import os
import pathlib
import signal
import sys
import textwrap
import time
from collections.abc import Iterator

from count import reported
from cpu_pressure import CORES, CpuPressure
from job_plan import Job, read_plan, with_needs
from job_results import JobResults

TICK = 0.1  # seconds
SETTLE = 0.25  # seconds until the pressure shows a job that has started
# Where Linux shares the cores among sessions first, `nice` alone counts only within the session.
LOW_PRIORITY = ["sh", "-c", '(echo 10 >/proc/self/autogroup) 2>&-; exec nice -n 10 "$@"', "-"]


def next_to_compute(ready: Iterator[Job], running: list[Job]) -> Job | None:
    taken = sum(CORES if "parallel" in job.marks else 1 for job in running)
    return next(ready, None) if taken < CORES else None


def next_in_real_time(ready: Iterator[Job], running: list[Job], has_time: bool) -> Job | None:
    if any("alone" in job.marks or time.monotonic() - job.began < SETTLE for job in running):
        return None
    busy = sum("busy" in job.marks for job in running)
    waiting = len(running) - busy
    has_room = {
        "alone": not running,
        "busy": busy == 0 or (busy < CORES and (has_time or waiting == 0)),
        "waits": waiting < 2 * CORES or (waiting < 12 * CORES and has_time),
    }
    if not any(has_room.values()):
        return None
    return next((job for job in ready if has_room[job.kind]), None)


def next_jobs(waiting: list[Job], running: list[Job], has_time: bool) -> list[Job]:
    def ready(*kinds: str) -> Iterator[Job]:
        return (it for it in waiting if it.kind in kinds and all(n.passed for n in it.needs))

    if any(job.first_failure is not None for job in running):
        return []
    # Those that run alone come first, while there is enough to compute beside them.
    is_held = bool(running) and any(
        job.kind == "alone" and all(n.passed is not False for n in job.needs) for job in waiting[:1]
    )
    timed = ready("alone") if is_held else ready("alone", "busy", "waits")
    chosen = (
        next_to_compute(ready("computes"), [it for it in running if it.kind == "computes"]),
        next_in_real_time(timed, [it for it in running if it.kind != "computes"], has_time),
    )
    return [job for job in chosen if job]


def start(job: Job) -> int:
    job.log.parent.mkdir(parents=True, exist_ok=True)
    job.began = time.monotonic()
    priority = LOW_PRIORITY if job.kind == "computes" else []
    with job.log.open("w") as log, open(os.devnull) as nothing:
        files = enumerate((nothing, log, log))
        # Linux shares the cores among sessions first, so a job with many busy threads delays the
        # timers of the others no more than one thread would. Not every Python can pass `setsid`.
        return os.posix_spawnp(
            "setsid",
            ["setsid", *priority, "env", *job.full_command()],
            os.environ,
            file_actions=[(os.POSIX_SPAWN_DUP2, file.fileno(), to) for to, file in files],
            setsigdef=(signal.SIGINT, signal.SIGQUIT, signal.SIGPIPE),
        )


def resume(jobs: list[Job], results: JobResults) -> list[Job]:
    """The jobs left to run. What they need runs again, since its products may be gone."""
    left = with_needs([job for job in jobs if not results.restore(job.name, job.log)])
    for job in jobs:
        if job not in left:
            job.passed = True
            print(f"ok - {job.name} (earlier, on this code)")
    return [job for job in jobs if job in left]


def to_run_again(jobs: list[Job]) -> Job | None:
    """None once a job has failed for good, since the run fails whatever the others do."""
    failed = [job for job in jobs if job.passed is False]
    return failed[0] if failed and all(job.may_run_again for job in failed) else None


def run(jobs: list[Job], running: dict[int, Job]) -> None:
    results, pressure = JobResults(), CpuPressure()
    waiting = resume(jobs, results)
    while True:
        time.sleep(TICK)
        while running and (ended := os.wait4(-1, os.WNOHANG))[0]:
            pid, status, usage = ended
            job = running.pop(pid)
            job.passed = status == 0
            results.record(job.name, job.log, job.passed)
            if not job.passed:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(pid, signal.SIGKILL)  # what it has left would disturb its second run
                print(job.log.read_text(errors="replace"))
            took, cpu = time.monotonic() - job.began, usage.ru_utime + usage.ru_stime
            verdict = "ok" if job.passed else "not ok"
            print(f"{verdict} - {job.name} ({took:.1f} s, {cpu:.1f} s of CPU)", flush=True)
        for job in next_jobs(waiting, list(running.values()), pressure.has_time()):
            waiting.remove(job)
            running[start(job)] = job
        if not running:
            if not (again := to_run_again(jobs)):
                return
            print(f"again, alone: {again.name}", flush=True)
            again.first_failure = again.log.read_text(errors="replace")
            running[start(again)] = again


def print_flaky(jobs: list[Job]) -> None:
    flaky = [job for job in jobs if job.passed and job.first_failure is not None]
    for job in flaky:
        print(f"the first run of {job.name}:")
        print(textwrap.indent(job.first_failure or "", "  | ", lambda _: True).rstrip("\n"))
    for job in flaky:
        print(f"flaky: {job.name} failed, and then passed alone")


def print_totals(jobs: list[Job]) -> None:
    """A job counts as the tests that its runner reports, or as one if it reports none."""
    passed = failed = skipped = 0
    for job in jobs:
        ran = job.passed is not None
        good, bad, left = reported(job.log.read_text(errors="replace") if ran else "")
        if left:
            print(f"skipped: {left} in {job.name}")
        if not job.passed:
            print(f"failed: {job.log}" if ran else f"not run: {job.name}")
            failed += bad or 1
        passed += good or int(bool(job.passed) and not left)
        skipped += left
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("plan", type=pathlib.Path)
    parser.add_argument("-k", default="", metavar="REGEX", help="only the jobs whose names match")
    options = parser.parse_args()
    jobs = read_plan(options.plan.read_text(), options.k)
    if not jobs:
        sys.exit(f"test: no job's name matches {options.k!r}")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda got, _: sys.exit(128 + got))
    began = time.monotonic()
    running: dict[int, Job] = {}
    try:
        run(jobs, running)
    finally:
        for pid, job in running.items():
            print(f"interrupted: {job.log}")
            with contextlib.suppress(ProcessLookupError):
                os.killpg(pid, signal.SIGTERM)
    print_flaky(jobs)
    times = os.times()
    cpu = times.children_user + times.children_system
    print(f"took {time.monotonic() - began:.0f} s, and {cpu:.0f} s of CPU")
    print_totals(jobs)
    sys.exit(0 if all(job.passed for job in jobs) else 1)


if __name__ == "__main__":
    main()
