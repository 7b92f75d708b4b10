"""The totals of a run come from its runners' summaries."""

import pathlib
import runpy

ROOT = pathlib.Path(__file__).resolve().parents[2]
reported = runpy.run_path(str(ROOT / "scripts/count.py"))["reported"]


def test_a_number_in_a_log_is_no_count_of_failures():
    output = "connection to port 10578 failed\n1 failed, 71 passed, 2 errors in 4.00s\n"
    assert reported(output) == [71, 3, 0]
