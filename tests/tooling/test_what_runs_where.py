"""CI runs every test file, except those of the suites that CONTRIBUTING.md lists as outside it."""

import functools
import os
import pathlib
import re
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "scripts"))
from job_plan import ctest_list, read_plan  # noqa: E402

SUITES = set(re.findall(r"(?m)^suite_(\w+)\(", (ROOT / "scripts/suites.sh").read_text()))
# Wider than what the suites look for, so that a file with another convention's name is noticed.
TEST_FILE = re.compile(
    r"(?!scripts/test(_all\.py|\.sh)$)(.*[/_.-])?(test|spec)[_.-][^/]*(?<!\.yml)"
    r"|tests/fuzz/fuzz_\w+\.c|tests/package/(?!lib\.)\w+\.sh"
)
MAIN_FOLDERS = re.compile(
    r"tests/(base|os|engine|runtime|medium|chaos|sim|fuzz|node|python|cli|docs|tooling)/"
    r"|nestjs-module/test/"
)
# These jobs name no file, and find their own.
FOUND_BY = {
    "compat": r"tests/compat/test_(?!mixed)\w+\.py",
    "releases": r"tests/compat/test_\w+\.py",
    "kubernetes": r"tests/kubernetes/test_\w+\.py",
    "windows/nest": r"tests/windows/test_\w+\.py",  # `make test-windows` runs them next
    "nest/example": r"examples/bull-producer/src/[^/]+\.test\.ts",
    "packed/runners-10": r"nestjs-module/smoke/runners/(application|compat|library)\.test\.[cm]js",
}


def output_of(*command, **variables):
    return subprocess.check_output(command, cwd=ROOT, env=os.environ | variables, text=True)


@functools.cache
def repository_tests():
    names = output_of("git", "ls-files", "--cached", "--others", "--exclude-standard").splitlines()
    return {name for name in names if TEST_FILE.fullmatch(name) and (ROOT / name).exists()}


def files_of(job):
    if job.name in FOUND_BY:
        found = {name for name in repository_tests() if re.fullmatch(FOUND_BY[job.name], name)}
    else:
        # CTest calls a program area/topic, or area/topic_part. It names no file until it is built.
        area, _, topic = job.name.removeprefix("asan/").partition("/")
        stem = f"tests/{area}/{'fuzz' if area == 'fuzz' else 'test'}_"
        found = {f"{stem}{topic}.c"}
        listed = job.ctest and ctest_list(job.ctest[0])[job.ctest[1]].get("command", ["unbuilt"])
        if listed and listed[-1] in (topic.rpartition("_")[2], "unbuilt"):
            found.add(f"{stem}{topic.rpartition('_')[0]}.c")
    compiled = re.compile(r"^\.test/(.*)\.js$")
    return found | {compiled.sub(r"nestjs-module/test/\1.ts", word) for word in job.command}


@functools.cache
def planned(*suites, tests=""):
    """The test files of one run of test.sh. Those over a build that CI lacks do not count."""
    plan = output_of("scripts/test.sh", "--plan", *suites, INTERREX_TESTS=tests)
    plan = re.sub(r"(?m)^\w+\t(tsan|portable|published)/.*\n", "", plan)
    plan = plan.replace("\tbuild/asan\t", "\tbuild\t")  # it has the same tests, and may not exist
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(ROOT)
        return {name for job in read_plan(plan, "") for name in files_of(job)} & repository_tests()


def runs_of_ci():
    """The arguments of each call of test.sh."""
    [goals] = re.findall(r"(?m)^make (.+)$", (ROOT / ".ci/run").read_text())
    # Without the variables of a make that is running this test.
    recipes = output_of("make", "--dry-run", *goals.split(), MAKEFLAGS="", FEATURE="")
    return [words.split() for words in re.findall(r"(?m)^scripts/test\.sh (.*)", recipes)]


def planned_in_ci():
    return set().union(*(planned(*words) for words in runs_of_ci()))


def suites_outside_ci():
    section = (ROOT / "CONTRIBUTING.md").read_text().partition("## What runs where")[2]
    cells = re.findall(r"(?m)^\| (`[^|]+)\|", section.partition("\n## ")[0])
    return set(re.findall(r"\w+", " ".join(cells)))


def test_every_test_file_is_planned():
    outside = planned(*sorted(suites_outside_ci()), tests="all")
    assert repository_tests() - planned_in_ci() - outside == set()


def test_ci_runs_every_file_of_the_main_suites():
    main = set(filter(MAIN_FOLDERS.match, repository_tests()))
    assert len(main) > 500
    assert main - planned_in_ci() == set()


def test_a_full_run_adds_no_file_to_the_suites_of_ci():
    assert planned(*sorted(SUITES - suites_outside_ci()), tests="all") == planned_in_ci()


def test_the_table_lists_exactly_the_suites_that_ci_omits():
    def job_names(*suites):
        plan = output_of("scripts/test.sh", "--plan", *suites, INTERREX_TESTS="")
        # CI leaves some of the C tests to their build under ASan, so theirs is told by its job.
        return set(re.findall(r"(?m)^(?:job\t[^\t]+|ctest\t[^\t]+(?:\t[^\t]+){3})", plan))

    in_ci = set().union(*(job_names(*words) for words in runs_of_ci()))
    assert {suite for suite in SUITES if job_names(suite) - in_ci} == suites_outside_ci()
