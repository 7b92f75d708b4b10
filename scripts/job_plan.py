"""Reads the plan that scripts/test.sh writes, whose verbs that script describes."""

import dataclasses
import functools
import json
import pathlib
import re
import subprocess
from typing import Any

LOGS = pathlib.Path("build/test-logs")
FILES_PER_PROCESS = 8  # they run one after another, and all run again if one fails


@dataclasses.dataclass(eq=False)
class Job:
    name: str
    command: list[str]
    marks: set[str] = dataclasses.field(default_factory=set)
    needs: list["Job"] = dataclasses.field(default_factory=list)
    group: str | None = None
    ctest: tuple[str, str] | None = None  # the build directory, and the test's name there
    began: float = 0
    passed: bool | None = None
    first_failure: str | None = None  # its output, once the job is run again

    @property
    def log(self) -> pathlib.Path:
        return LOGS / f"{self.name}.log"

    @functools.cached_property
    def kind(self) -> str:
        return next((it for it in ("computes", "alone", "busy") if it in self.marks), "waits")

    @property
    def may_run_again(self) -> bool:
        return self.first_failure is None and not self.marks & {"computes", "once"}

    def full_command(self) -> list[str]:
        """CTest names a program only once it has been built, which another job does."""
        if not self.ctest:
            return self.command
        directory, name = self.ctest
        if "command" not in ctest_list(directory)[name]:
            ctest_list.cache_clear()
        return [*self.command, *ctest_list(directory)[name].get("command", ["false"])]


@functools.cache
def ctest_list(directory: str) -> dict[str, dict[str, Any]]:
    command = ["ctest", "--test-dir", directory, "--show-only=json-v1"]
    return {test["name"]: test for test in json.loads(subprocess.check_output(command))["tests"]}


def of_ctest(build: Job, prefix: str, directory: str, left_out: str, *launcher: str) -> list[Job]:
    jobs = []
    for name, test in ctest_list(directory).items():
        if not re.search(left_out, name):
            has = {each["name"]: each["value"] for each in test["properties"]}
            words = [*has.get("ENVIRONMENT", []), *launcher]
            marks = set(has.get("LABELS", []))
            jobs.append(Job(prefix + name, words, marks, [build], ctest=(directory, name)))
    return jobs


def with_needs(jobs: list[Job]) -> list[Job]:
    chosen = list(jobs)
    for job in chosen:
        chosen.extend(other for other in job.needs if other not in chosen)
    return chosen


def merged(jobs: list[Job]) -> list[Job]:
    """The unmarked jobs of a group share a process. The last word of each command is its file."""
    needed = {other for job in jobs for other in job.needs}
    groups: dict[str, list[Job]] = {}
    for job in jobs:
        if job.group and not job.marks and job not in needed:
            groups.setdefault(job.group, []).append(job)
    absorbed: set[Job] = set()
    for name, members in groups.items():
        for number, start in enumerate(range(0, len(members), FILES_PER_PROCESS), 1):
            first, *others = members[start : start + FILES_PER_PROCESS]
            for other in others:
                first.name = f"{name}-{number}"
                first.command.append(other.command[-1])
                first.needs += other.needs
                absorbed.add(other)
    return [job for job in jobs if job not in absorbed]


def read_plan(text: str, wanted: str) -> list[Job]:
    """The jobs whose names match, and those that they need."""
    jobs: dict[str, Job] = {}
    left_out: set[str] = set()
    for line in text.splitlines():
        verb, name, *words = line.split("\t")
        if verb == "job":
            jobs[name] = Job(name, words)
        elif verb == "ctest":
            jobs |= {job.name: job for job in of_ctest(jobs[words[0]], name, *words[1:])}
        elif verb == "only":
            left_out = {other for other in jobs if not re.search(name, other)}
        elif verb == "once":
            for other in filter(re.compile(name).search, jobs):
                jobs[other].marks.add(verb)
        elif verb == "needs":
            jobs[name].needs += [jobs[word] for word in words]
        elif verb == "group":
            jobs[name].group = words[0]
        else:
            for marked in (name, *words):
                jobs[marked].marks.add(verb)
    chosen = [jobs[it] for it in jobs if it not in left_out and re.search(wanted, it)]
    return sorted(
        merged(with_needs(chosen)),
        key=lambda job: ("alone" not in job.marks, "early" not in job.marks),
    )
