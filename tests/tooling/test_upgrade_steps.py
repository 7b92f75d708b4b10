"""The changelog is the only home of upgrade steps. The page about upgrading has their order."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHANGELOG = (ROOT / "CHANGELOG.md").read_text()
PAGE = (ROOT / "docs/operating/upgrading.md").read_text()


def test_the_latest_steps_are_complete_and_lead_to_the_order_of_a_deploy():
    latest = CHANGELOG.split("\n### Upgrading\n")[1].split("\n#")[0]
    assert "(docs/operating/upgrading.md#deploying-a-new-release)" in latest
    head, _, *rows = (line[2:-2].split(" | ") for line in re.findall(r"(?m)^\|.*", latest))
    assert head == ["A program that", "Sees", "Because", "Step"]
    assert rows
    assert [row for row in rows if len(row) != len(head) or not all(row)] == []


def test_the_page_leads_to_the_changelog_and_has_no_steps_of_a_release():
    assert "(../../CHANGELOG.md)" in PAGE
    assert re.findall(r"(?m)^\|.*|\b\d+\.\d+\b", PAGE) == []
