"""A listed failure of a release's own test excuses that test alone."""

from pathlib import Path

import pytest

from .own_failures import judge

NODE = """\
▶ feeds
  ✔ starts (1.5ms)
  ✖ stops (2.5ms)
✖ feeds (4.1ms)
ℹ fail 1
✖ failing tests:
✖ stops (2.5ms)
"""
MOCHA = """\
  feeds
    1) stops
  1 failing

  1) feeds
       stops:
     AssertionError: Expected values to be strictly equal:
"""
PYTEST = (
    "FAILED tests/test_a.py::test_stops[a - b] - assert [1] == []\n1 failed, 1 passed in 0.1s\n"
)
FAILED = "not ok - job (1.0 s, 0.5 s of CPU)\n1 passed, 1 failed\n"


def problems(logs: Path, log: str, *listed: str, output: str = FAILED) -> list[str]:
    (logs / "job.log").write_text(log, "utf-8")
    return judge(output, logs, {("job", name): "a cause" for name in listed})[1]


@pytest.mark.parametrize(
    ("log", "name"),
    [(NODE, "feeds > stops"), (MOCHA, "feeds > stops"), (PYTEST, "test_stops[a - b]")],
    ids=["node", "mocha", "pytest"],
)
def test_a_failure_counts_by_its_name(tmp_path: Path, log: str, name: str) -> None:
    assert problems(tmp_path, log, name) == []
    assert problems(tmp_path, log, "starts") == [
        f"unexpected: job: {name}",
        "listed, but has not failed: job: starts",
    ]


def test_a_listed_failure_does_not_excuse_a_later_crash(tmp_path: Path) -> None:
    log = NODE.partition("ℹ")[0]
    assert problems(tmp_path, log, "feeds > stops") == ["failed outside of a named test: job"]


@pytest.mark.parametrize("output", ["", "not run: job\n0 passed, 1 failed\n"])
def test_an_incomplete_run_is_a_problem(tmp_path: Path, output: str) -> None:
    assert problems(tmp_path, "", output=output)
