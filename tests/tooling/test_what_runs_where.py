"""The table of suites in CONTRIBUTING.md says what CI runs, so that none leaves it unnoticed."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
SUITES = (ROOT / "scripts/suites.sh").read_text()


def targets_in_table():
    """The `make` target of each suite, which is empty for one outside CI."""
    section = (ROOT / "CONTRIBUTING.md").read_text().partition("## What runs where")[2]
    rows = re.findall(r"(?m)^\| (`[^|]+)\|([^|]*)\|", section.partition("\n## ")[0])
    return {
        suite: target.strip(" `") for suites, target in rows for suite in re.findall(r"\w+", suites)
    }


def test_the_table_has_every_suite():
    assert set(targets_in_table()) == set(re.findall(r"(?m)^suite_(\w+)\(", SUITES))


def test_ci_runs_the_suites_that_have_a_target():
    recipe = (ROOT / "Makefile").read_text().partition("\ntest-more:")[2].partition("\n\n")[0]
    more = set(" ".join(re.findall(r"scripts/test\.sh (.*)", recipe)).split())
    languages = re.search(r"for suite in ([\w ]+); do", SUITES)[1].split()
    selections = set(re.findall(r"(?m)^selection_(\w+)\(", SUITES))
    run = {"lint", "types", *languages, *more} - selections
    assert run == {suite for suite, target in targets_in_table().items() if target}
