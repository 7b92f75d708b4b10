#!/usr/bin/env python3
"""Runs the jobs that scripts/test.sh has planned, as many at a time as the machine has room for.

Most tests wait, and compute in bursts. Any fixed number of them either idles the cores or
starves the tests' timers, so a job starts only while few threads are waiting for a core.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

from count import reported
from job_results import JobResults

CORES = len(os.sched_getaffinity(0))
LOGS = pathlib.Path("build/test-logs")
TICK = 0.05  # seconds
SETTLE = 0.25  # seconds until the load shows a job that has started


@dataclasses.dataclass(eq=False)
class Job:
    name: str
    command: list[str]
    marks: set[str] = dataclasses.field(default_factory=set)  # alone, busy, early
    needs: list["Job"] = dataclasses.field(default_factory=list)
    began: float = 0
    passed: bool | None = None

    @property
    def log(self) -> pathlib.Path:
        return LOGS / f"{self.name}.log"


def of_ctest(prefix: str, directory: str, left_out: str, *launcher: str) -> list[Job]:
    command = ["ctest", "--test-dir", directory, "--show-only=json-v1"]
    jobs = []
    for test in json.loads(subprocess.check_output(command))["tests"]:
        if re.search(left_out, test["name"]):
            continue
        has = {each["name"]: each["value"] for each in test["properties"]}
        program = test.get("command", ["false"])  # which CTest omits if it was not built
        words = [*has.get("ENVIRONMENT", []), *launcher, *program]
        jobs.append(Job(prefix + test["name"], words, set(has.get("LABELS", []))))
    return jobs


def with_needs(jobs: list[Job]) -> list[Job]:
    chosen = list(jobs)
    for job in chosen:
        chosen.extend(other for other in job.needs if other not in chosen)
    return chosen


def read_plan(text: str, wanted: str) -> list[Job]:
    """The jobs whose names match, and those that they need."""
    jobs: dict[str, Job] = {}
    left_out: set[str] = set()
    for line in text.splitlines():
        verb, name, *words = line.split("\t")
        if verb == "job":
            jobs[name] = Job(name, words)
        elif verb == "ctest":
            jobs |= {job.name: job for job in of_ctest(name, *words)}
        elif verb == "only":
            left_out = {other for other in jobs if not re.search(name, other)}
        elif verb == "needs":
            jobs[name].needs += [jobs[word] for word in words]
        else:
            for marked in (name, *words):
                jobs[marked].marks.add(verb)
    chosen = with_needs([jobs[it] for it in jobs if it not in left_out and re.search(wanted, it)])
    return sorted(chosen, key=lambda job: ("alone" not in job.marks, "early" not in job.marks))


def runnable() -> int:
    """Threads of the whole machine that want a core just now, besides this one."""
    return int(pathlib.Path("/proc/loadavg").read_text().split()[3].split("/")[0]) - 1


def has_room(job: Job, running: list[Job], load: float) -> bool:
    if any("alone" in each.marks for each in (job, *running)):
        return not running
    alike = sum(("busy" in other.marks) == ("busy" in job.marks) for other in running)
    if "busy" in job.marks:
        return alike == 0 or (alike < CORES and (load < CORES or alike == len(running)))
    return alike < 2 * CORES or (alike < 8 * CORES and load < 2 * CORES)


def start(job: Job) -> int:
    job.log.parent.mkdir(parents=True, exist_ok=True)
    job.began = time.monotonic()
    with job.log.open("w") as log, open(os.devnull) as nothing:
        files = enumerate((nothing, log, log))
        # Linux shares the cores among sessions first, so a job with many busy threads delays the
        # timers of the others no more than one thread would. Not every Python can pass `setsid`.
        return os.posix_spawnp(
            "setsid",
            ["setsid", "env", *job.command],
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


def run(jobs: list[Job], running: dict[int, Job]) -> None:
    results = JobResults()
    waiting, load = resume(jobs, results), 0.0
    while True:
        while running and (ended := os.wait4(-1, os.WNOHANG))[0]:
            pid, status, usage = ended
            job = running.pop(pid)
            job.passed = status == 0
            results.record(job.name, job.log, job.passed)
            if not job.passed:
                print(job.log.read_text(errors="replace"))
            took, cpu = time.monotonic() - job.began, usage.ru_utime + usage.ru_stime
            verdict = "ok" if job.passed else "not ok"
            print(f"{verdict} - {job.name} ({took:.1f} s, {cpu:.1f} s of CPU)", flush=True)
        ready = [job for job in waiting if all(other.passed for other in job.needs)]
        if not ready and not running:
            return
        load += (runnable() - load) * TICK / SETTLE / 2
        others = list(running.values())
        chosen = next((job for job in ready if has_room(job, others, load)), None)
        if chosen and all(time.monotonic() - other.began > SETTLE for other in others):
            waiting.remove(chosen)
            running[start(chosen)] = chosen
        time.sleep(TICK)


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
    print(f"took {time.monotonic() - began:.0f} s")
    print_totals(jobs)
    sys.exit(0 if all(job.passed for job in jobs) else 1)


if __name__ == "__main__":
    main()
