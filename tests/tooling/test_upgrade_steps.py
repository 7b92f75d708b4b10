"""The page about upgrading and the changelog have the same table of steps."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]


def tables(page):
    """Each table's rows, without the targets of links, which are relative to the page."""
    text = re.sub(r"\]\([^)]*\)", "]", (ROOT / page).read_text())
    return [table.splitlines() for table in re.findall(r"(?m)(?:^\|.*\n)+", text)]


def test_the_changelog_has_the_table_of_the_page_word_for_word():
    [steps] = tables("docs/operating/upgrading.md")
    latest = next(table for table in tables("CHANGELOG.md") if table[0] == steps[0])
    assert latest == steps
