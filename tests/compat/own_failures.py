"""Compares the failures of a release's own tests with own_failures.toml, by the name of each test.

Excusing a whole file would hide a break among its other tests.
"""

import re
import tomllib
from collections import Counter
from pathlib import Path

# The cause of each expected failure, by the runner's job and the name of the test.
Expected = dict[tuple[str, str], str]
TOTALS = r"^ℹ (?:fail|cancelled) (\d+)|^ +(\d+) failing|(\d+) (?:failed|errors?)\b(?=.* in [\d.]+s)"


def expected_failures() -> Expected:
    listing = tomllib.loads(Path(__file__).with_suffix(".toml").read_text("utf-8"))
    return {
        (job, name): group["cause"]
        for group in listing.get("failures", [])
        for job, names in group["tests"].items()
        for name in names
    }


def of_node(log: str) -> list[str]:
    """From the tree of results, because the final list of failures leaves out their suites."""
    names: list[str] = []
    suites: list[str] = []
    tree, _, summary = log.partition("✖ failing tests:")
    for indent, sign, name in re.findall(r"^( *)([▶✔✖]) (.*?)(?: \([\d.]+ms\))?$", tree, re.M):
        depth = len(indent) // 2
        ends_suite = sign != "▶" and suites[depth : depth + 1] == [name]
        del suites[depth:]
        if sign == "▶":
            suites.append(name)
        # The summary has a suite only if it has failed by itself, as in a hook.
        elif sign == "✖" and (not ends_suite or f"\n✖ {name} (" in summary):
            names.append(" > ".join([*suites, name]))
    return names


def of_mocha(log: str) -> list[str]:
    summary = "".join(re.split(r"^ +\d+ failing$", log, flags=re.M)[1:])
    titles = re.findall(r"^  \d+\) (.*?):$", summary, re.M | re.S)
    return [re.sub(r"\n +", " > ", title) for title in titles]


def of_pytest(log: str) -> list[str]:
    return re.findall(r"^(?:FAILED|ERROR) \S+?::([^\s[]+(?:\[.*?\])?)(?: - .*)?$", log, re.M)


def judge(output: str, logs: Path, expected: Expected) -> tuple[list[str], list[str]]:
    """The expected failures and the problems of the run of test.sh that has printed `output`."""
    explained: list[str] = []
    problems: list[str] = re.findall(r"^not run: .*", output, re.M)
    if not re.search(r"^\d+ passed, \d+ failed.*\n\Z", output, re.M):
        problems.append("the run has not reached its end")
    for has_failed, job in re.findall(r"^(not )?ok - (\S+) \(.* of CPU\)$", output, re.M):
        log = (logs / f"{job}.log").read_text("utf-8", "replace") if has_failed else ""
        failed = Counter(of_node(log) + of_mocha(log) + of_pytest(log))
        listed = Counter(name for other, name in expected if other == job)
        total = sum(int("".join(groups)) for groups in re.findall(TOTALS, log, re.M))
        if has_failed and not 0 < total <= failed.total():
            problems.append(f"failed outside of a named test: {job}")
        explained += [f"expected: {job}: {it}\n  {expected[job, it]}" for it in failed & listed]
        problems += [f"unexpected: {job}: {it}" for it in failed - listed]
        problems += [f"listed, but has not failed: {job}: {it}" for it in listed - failed]
    return explained, problems
