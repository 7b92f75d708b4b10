"""Reads from a test runner's output how many tests passed, failed and were skipped."""

import re

# How runners report passed, failed and skipped tests: by a number, or else by a line for each.
RUNNERS = {
    "node": (r"^ℹ pass (\d+)", r"^ℹ (?:fail|cancelled) (\d+)", r"^ℹ skipped (\d+)"),
    "mocha": (r"^ +(\d+) passing", r"^ +(\d+) failing", r"^ +(\d+) pending"),
    "pytest, ours": (
        r"\b(\d+) passed\b",
        r"(?:^|[,=] )(\d+) (?:failed|errors?)\b",
        r"\b(\d+) skipped\b",
    ),
    "cmocka": (r"^\[ +OK \]()", r"^\[ +FAILED +\] (\d+) test", r"^\[ +SKIPPED +\] (\d+) test"),
    "tap": (r"^ok\b()", r"^not ok\b()", r"^1\.\.0 # SKIP()"),
}


def reported(output: str) -> list[int]:
    for patterns in RUNNERS.values():
        counts = [sum(int(n or 1) for n in re.findall(p, output, re.M)) for p in patterns]
        if counts[0] or counts[2]:
            return counts
    return [0, 0, 0]
