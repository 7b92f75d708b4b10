"""A linter is spared only the content that it has accepted under the same rules."""

import os
import pathlib
import subprocess

import pytest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/if-changed.sh"


@pytest.fixture
def lint(tmp_path):
    """Gives the status, and the files that the linter got. It refuses the word `bad`."""

    def run(rules="rules", before="", tests=""):
        linter = f'linter() {{ {before}\necho "$@"; ! grep -q bad "$@"; }}'
        ended = subprocess.run(
            ["bash", "-c", f". {SCRIPT}; {linter}; if_changed {rules} linter -- a b"],
            cwd=tmp_path,
            env=os.environ | {"XDG_CACHE_HOME": str(tmp_path), "INTERREX_TESTS": tests},
            capture_output=True,
            text=True,
        )
        return ended.returncode, ended.stdout.split()

    for name in "ab":
        (tmp_path / name).write_text("good")
    return run


def test_only_changed_files_are_checked_unless_the_rules_change(lint, tmp_path):
    assert [lint(), lint()] == [(0, ["a", "b"]), (0, [])]
    assert [lint(rules="other"), lint(tests="all")] == [(0, ["a", "b"])] * 2
    (tmp_path / "a").write_text("bad")
    assert [lint(), lint()] == [(1, ["a"])] * 2


def test_content_that_was_replaced_during_a_check_has_not_passed(lint, tmp_path):
    (tmp_path / "a").write_text("bad")
    assert lint(before="echo good >a") == (0, ["a", "b"])
    (tmp_path / "a").write_text("bad")
    assert lint() == (1, ["a"])


def test_the_verdicts_of_rules_unused_for_a_month_are_removed(lint, tmp_path):
    verdicts = tmp_path / "interrex/linted"
    lint(rules="former")
    (former,) = verdicts.iterdir()
    lint(rules="recent")
    (recent,) = set(verdicts.iterdir()) - {former}
    os.utime(former, (0, 0))
    lint()
    assert (former.exists(), recent.exists()) == (False, True)
