"""The runner repeats a job in real time once, alone, and says so. It repeats no other job."""

import os
import pathlib
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "scripts"))
from job_plan import FILES_PER_PROCESS, read_plan  # noqa: E402

FAILS_ONCE = "test -e failed || { touch failed; echo too late; exit 1; }"


@pytest.fixture
def run(tmp_path):
    """Runs jobs that are shell commands; gives the status, the output and the order of starts."""

    def run(*lines, **jobs):
        plan = [f"job\t{job}\tsh\t-c\techo {job} >>ran; {it}" for job, it in jobs.items()]
        (tmp_path / "plan").write_text("\n".join([*plan, *lines]))
        command = [ROOT / "scripts/run_jobs.py", "plan"]
        ended = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
        assert ended.stderr == ""
        return ended.returncode, ended.stdout, (tmp_path / "ran").read_text().split()

    return run


def test_a_job_that_passes_alone_is_named_as_flaky_with_its_first_output(run):
    status, output, ran = run(
        "needs\tlater\tflaky", flaky=FAILS_ONCE, slow="sleep 1; echo ended >>ran", later="true"
    )
    assert (status, ran) == (0, ["flaky", "slow", "ended", "flaky", "later"])
    summary = output.partition("ok - later")[2]
    assert "the first run of flaky:\n  | too late\nflaky: flaky failed, and then passed" in summary
    assert summary.endswith("\n3 passed, 0 failed\n")


def test_nothing_starts_beside_a_job_that_runs_again(run):
    once_each = "sleep 0.5; echo ended >>ran; test -e $0 || { touch $0; exit 1; }"
    jobs = {name: once_each.replace("$0", name) for name in ("one", "two")}
    status, _, ran = run("needs\tlater\tone", "computes\tlater", **jobs, later="true")
    assert (status, ran[4:]) == (0, ["one", "ended", "later", "two", "ended"])


def test_what_a_failed_job_has_left_running_is_ended(run):
    leaves_a_lock = "touch failed; exec 9>lock; flock 9; sleep 60 & exit 1"
    status, _, ran = run(job=f"test -e failed || {{ {leaves_a_lock}; }}; flock -w 20 lock true")
    assert (status, ran) == (0, ["job", "job"])


def test_a_second_failure_fails_the_run_and_ends_the_repeats(run):
    status, output, ran = run(broken="false", flaky=FAILS_ONCE)
    assert (status, ran) == (1, ["broken", "flaky", "broken"])
    assert "flaky:" not in output
    assert output.endswith("\n0 passed, 2 failed\n")


@pytest.mark.parametrize("mark", ["computes\ttrial", "once\t^tri"])
def test_a_job_without_deadlines_or_with_chance_is_not_run_again(run, mark):
    status, _, ran = run(mark, trial=FAILS_ONCE)
    assert (status, ran) == (1, ["trial"])


def test_a_job_that_computes_has_a_low_priority(run):
    status, _, ran = run(
        "computes\tbuild", "needs\ttest\tbuild", build="nice >>ran", test="nice >>ran"
    )
    assert (status, ran) == (0, ["build", str(min(os.nice(0) + 10, 19)), "test", str(os.nice(0))])


def test_a_job_that_computes_runs_beside_one_that_is_alone(run):
    waits = "timeout 60 sh -c 'until test -e built; do sleep 0.05; done'"
    assert run("alone\ttest", "computes\tbuild", test=waits, build="touch built")[0] == 0


def test_the_files_of_a_group_share_processes_and_can_be_chosen():
    files = [f"file{number}" for number in range(FILES_PER_PROCESS + 3)]
    plan = "".join(f"job\t{file}\tpytest\t{file}\ngroup\t{file}\tshared\n" for file in files)

    def commands(wanted):
        return {job.name: job.command for job in read_plan(plan + "busy\tfile0", wanted)}

    assert commands("") == {
        "file0": ["pytest", "file0"],
        "shared-1": ["pytest", *files[1:-2]],
        "shared-2": ["pytest", *files[-2:]],
    }
    assert commands("file3") == {"file3": ["pytest", "file3"]}


def test_ci_repeats_no_trial_simulation_sanitizer_or_linter(monkeypatch):
    monkeypatch.chdir(ROOT)
    plan = subprocess.check_output(["scripts/test.sh", "--plan", "ci", "c"], text=True)
    # The sanitizers' build may not be configured, and has the same tests.
    jobs = read_plan(plan.replace("\tbuild/asan\t", "\tbuild\t"), "")
    repeated = {job.name for job in jobs if job.may_run_again}
    kinds = ("api-trial/", "recipes/feed-trial", "sim/", "engine/", "fuzz/", "asan/", "valgrind")
    for kind in (*kinds, "recipes/faults", "chaos/redis", "lint/", "types/"):
        named = {job.name for job in jobs if job.name.startswith(kind)}
        assert named, kind
        assert named & repeated == set()
    assert {"runtime/once", "node/election/10-exit.test.js", "package/readme.sh"} <= repeated
