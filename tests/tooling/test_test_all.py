"""`make test-all` repeats only what has not passed on this code."""

import json
import pathlib
import re
import runpy
import subprocess

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
with pytest.MonkeyPatch.context() as patch:
    patch.syspath_prepend(ROOT / "scripts")
    SCRIPT = runpy.run_path(str(ROOT / "scripts/test_all.py"))


@pytest.fixture
def test_all(tmp_path, monkeypatch):
    """Runs rows of shell commands in a small checkout; gives the status and the rows that ran."""
    monkeypatch.chdir(tmp_path)
    subprocess.run(["git", "init", "-q"], check=True)
    (tmp_path / ".gitignore").write_text("build\n")
    ran = tmp_path / "build/ran"
    ran.parent.mkdir()

    def run(*words, **rows):
        ran.write_text("")
        commands = {row: ["sh", "-c", f"echo {row} >>{ran}; {it}"] for row, it in rows.items()}
        return SCRIPT["main"](commands, list(words)), ran.read_text().split()

    return run


def test_it_goes_on_after_a_failure_and_repeats_only_that(test_all, capsys):
    assert test_all(one="false", two="echo 3 passed, 0 failed") == (1, ["one", "two"])
    table = r"\| one \| FAILED .*\n\| two \| passed \| 3 passed, 0 failed \|"
    assert re.search(table, capsys.readouterr().out)
    assert test_all(one="true", two="true") == (0, ["one"])
    assert test_all(one="true", two="true") == (0, [])


def test_a_change_of_code_repeats_all_and_one_of_docs_nothing(test_all):
    assert test_all(one="true") == (0, ["one"])
    pathlib.Path("README.md").write_text("new")
    assert test_all(one="true") == (0, [])
    pathlib.Path("main.c").write_text("new")
    assert test_all("--table", one="true") == (1, [])
    assert test_all(one="true") == (0, ["one"])


def test_a_row_does_not_count_if_the_code_changes_under_it(test_all):
    assert test_all(one="echo >>main.c") == (1, ["one"])


def row_of(*lines, **jobs):
    """The command of a row whose jobs are these shell commands."""
    plan = [f"job\t{job}\tsh\t-c\techo {job} >>build/ran; {it}" for job, it in jobs.items()]
    pathlib.Path("build/plan").write_text("\n".join([*plan, *lines]))
    return f"'{ROOT}/scripts/run_jobs.py' build/plan"


def test_a_row_resumes_with_its_failed_jobs_and_names_them(test_all, capsys):
    jobs = {"good": "true", "install": "true", "flaky": "test -e build/fixed"}
    row = row_of("needs\tflaky\tinstall", "alone\tgood", "once\tflaky", **jobs)
    assert test_all(one=row) == (1, ["one", *jobs])
    assert test_all(one=row) == (1, ["one", "install", "flaky"])
    pathlib.Path("build/fixed").touch()
    assert test_all(one=row) == (0, ["one", "install", "flaky"])
    assert "| passed after a failure of flaky | 3 passed, 0 failed |" in capsys.readouterr().out
    pathlib.Path("main.c").write_text("new")
    assert test_all(one=row) == (0, ["one", *jobs])
    assert "| passed | 3 passed, 0 failed |" in capsys.readouterr().out


def test_a_job_does_not_count_if_the_code_changes_under_it(test_all):
    assert test_all(one=row_of(job="touch main.c")) == (1, ["one", "job"])
    pathlib.Path("main.c").unlink()
    assert test_all(one=row_of(job="true")) == (0, ["one", "job"])


def test_nothing_runs_beside_a_job_that_is_marked_alone(test_all):
    row = row_of("alone\tslow", other="true", slow="sleep 1; echo ended >>build/ran")
    assert test_all(one=row) == (0, ["one", "slow", "ended", "other"])


def test_rows_can_be_chosen(test_all, capsys):
    assert test_all("two", one="true", two="true") == (0, ["two"])
    assert "| one | not run |" in capsys.readouterr().out


def test_the_list_for_the_workflow_names_every_row_and_runs_none(test_all, capsys):
    assert test_all("--list", one="false", two="false") == (0, [])
    assert json.loads(capsys.readouterr().out) == ["one", "two"]


def test_every_suite_is_a_row_that_runs_it():
    rows = dict(SCRIPT["ROWS"])
    assert rows.pop("install-matrix") == ["make", "install-matrix"]
    refusal = subprocess.run([ROOT / "scripts/test.sh", "none"], capture_output=True, text=True)
    assert set(rows) == set(refusal.stderr.partition("there are:")[2].split())
    for suite, command in rows.items():
        steps = subprocess.check_output([*command, "--dry-run"], cwd=ROOT, text=True)
        assert f"scripts/test.sh {suite}\n" in steps
