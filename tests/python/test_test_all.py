"""`make test-all` repeats only what has not passed on this code."""

import pathlib
import re
import runpy
import subprocess

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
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


def test_rows_can_be_chosen(test_all, capsys):
    assert test_all("two", one="true", two="true") == (0, ["two"])
    assert "| one | not run |" in capsys.readouterr().out


def test_every_suite_is_a_row():
    suites = re.findall(r"^suite_(\w+)\(", (ROOT / "scripts/suites.sh").read_text(), re.MULTILINE)
    assert set(SCRIPT["ROWS"]) == {*suites, "install-matrix"}
