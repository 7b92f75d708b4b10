"""The tables of jobs' events and options agree with tests/effects/jobs.json and with the bindings.

The bindings' own suites run the rows of that file, and check that it lists all their options.
"""

import inspect
import json
import re
import subprocess

import pytest
from pages import PRODUCTION, ROOT
from test_pages_reference import rows

from interrex import Election, aio

GUIDE = "docs/guides/jobs.md"
EFFECTS = json.loads((ROOT / "tests/effects/jobs.json").read_text("utf-8"))
EVENTS = rows("guides/jobs.md", "What happens to my job?")
OPTIONS = rows("reference/job-options.md", "All options")
# What it means to leave out an option whose default in Python is None. The effects show that.
UNSET = {
    "retry": "required",
    "attempts": "none",
    "time_limit": "a day, or none",
    "overlap": "'wait'",
    "catch_up": "as retry",
    "time_zone": "UTC; NestJS requires it if the expression depends on the zone",
}

# For each event, its two cells. Each sentence has the rows that prove it, with their runs.
CLAIMS = {
    "A deploy stops the leader, and the run needs more than another {drainLimit:g} s.": (
        {
            "The run is aborted, and is not repeated.": {
                "Without retry, a run that a deploy aborts": "0 on a, aborted",
            },
        },
        {
            "The run is aborted, and the next leader repeats it at once.": {
                "With retry, the next leader repeats": "0 on a, aborted; 0 on b, attempt 2",
            },
        },
    ),
    "The leader crashes during a run.": (
        {"The run is not repeated.": {"Without retry, a run that a crash": "0 on a, crashed"}},
        {
            "The next leader repeats the run after the failover.": {
                "With retry, a run that a crash": "0 on a, crashed; 0 on b, attempt 2",
            },
        },
    ),
    "All instances are shut down when the job is due.": (
        {
            "Each tick runs if it is at most {grace:g} s late.": {
                "By default, every tick of a downtime": "0 on a; 4 on b; 8 on b",
                "has no leader within grace is missed": "",
            },
        },
        {
            "The latest tick runs, however late it is.": {
                "With retry, a tick runs after a downtime": "0 on b",
            },
            "Earlier ticks run if they are at most {grace:g} s late.": {
                "With retry, every tick of a downtime": "0 on a; 4 on b; 8 on b",
                "With retry, only the latest tick from": "0 on a; 12 on b",
            },
        },
    ),
}


def effect(words: str) -> dict:
    (row,) = (row for name, row in EFFECTS["rows"].items() if words in name)
    return row


def options_of(row: dict) -> dict[str, object]:
    job = row["jobs"]["report"]
    return {name: job[name] for name in job.keys() - {"ticks", "does", "timeZone"}}


def without(options: dict[str, object], names: set[str]) -> dict[str, object]:
    return {name: options[name] for name in options.keys() - names}


def shown(default: object) -> str:
    """A default as the table writes it. A float is a number of seconds."""
    return f"{default:g} s" if isinstance(default, float) else repr(default).lower()


@pytest.fixture(scope="module")
def node() -> dict:
    program = """JSON.stringify({
        options: require('./bindings/node/jobs/options.js').JOB_OPTIONS,
        defaults: require('./bindings/node/native/native.js').defaults,
    })"""
    return json.loads(subprocess.check_output(["node", "-p", program], cwd=ROOT, timeout=60))


def test_the_first_job_is_that_of_the_production_page() -> None:
    guide, production = (
        re.findall(r"@LeaderCron\(.*", (ROOT / page).read_text("utf-8"))[0]
        for page in (GUIDE, PRODUCTION)
    )
    assert guide == production


def test_the_table_of_events_makes_these_claims(node: dict) -> None:
    # 31-pages.test.js checks the defaults on that page.
    election = {row[0]: row[4] for row in rows("reference/options.md", "All options")}
    values = {
        "drainLimit": float(election["drainLimit"].removesuffix(" s")),
        "grace": node["defaults"]["grace"] / 1000,
    }
    expected = [[event, *map(" ".join, cells)] for event, cells in CLAIMS.items()]
    assert [[cell.format(**values) for cell in row] for row in expected] == EVENTS


@pytest.mark.parametrize("event", CLAIMS)
def test_the_effects_prove_the_claims(event: str) -> None:
    for cell, retry in zip(CLAIMS[event], (False, True), strict=True):
        proofs = [(effect(words), runs) for it in cell.values() for words, runs in it.items()]
        for row, runs in proofs:
            # A row cannot wait for the real grace.
            assert {"retry": False} | without(options_of(row), {"grace"}) == {"retry": retry}
            assert "; ".join(row["runs"]).replace("report ", "") == runs


@pytest.mark.parametrize("kind", [Election, aio.Election], ids=["threads", "asyncio"])
def test_the_options_and_defaults_are_those_of_python(kind: type) -> None:
    parameters = inspect.signature(kind.every).parameters.values()
    defined = {it.name: it.default for it in parameters if it.kind is it.KEYWORD_ONLY}
    assert {python: default for _, python, default, _ in OPTIONS} == {
        name: UNSET[name] if default is None else shown(default)
        for name, default in defined.items()
    }
    for name, python, *_ in OPTIONS:
        assert re.sub("([A-Z])", r"_\1", name).lower() == python


def test_the_options_and_defaults_are_those_of_node(node: dict) -> None:
    # The core supplies these two. This row shows when a second attempt starts by default.
    _, delay = effect("is repeated until it succeeds")["notBefore"]
    listed = {name: default for name, _, default, _ in OPTIONS}
    assert listed["retryDelay"] == shown(float(delay))
    assert listed["grace"] == shown(node["defaults"]["grace"] / 1000)
    assert sorted(listed) == sorted(EFFECTS["options"]["every"])
    assert listed.keys() - {"timeZone"} == node["options"].keys()


def test_the_other_options_are_those_of_the_nest_decorators() -> None:
    section = (ROOT / "docs/reference/job-options.md").read_text("utf-8")
    subjects = re.findall(r"(?m)^- ((?:`\w+`(?:, | and )?)+)", section)
    *both, cron_only = (re.findall(r"`(\w+)`", subject) for subject in subjects)
    shared = {row[0] for row in OPTIONS}.union(*both)
    assert shared - {"timeZone"} == set(EFFECTS["options"]["LeaderInterval"])
    assert shared.union(cron_only) == set(EFFECTS["options"]["LeaderCron"])


def test_the_mixin_for_pino_names_the_job() -> None:
    mixin = re.search(r"`(mixin: .*?)`", (ROOT / "docs/operating/monitoring.md").read_text())[1]
    program = f"""const {{ current, Election }} = require('interrex');
        const log = require('pino')({{ {mixin} }});
        const election = new Election({{ name: 'reports', url: 'memory:' }});
        election.start()
          .then(() => election.runOnce('report', Date.now(), () => log.info('sending')))
          .then(() => (log.info('finished'), election.stop()));"""
    lines = subprocess.check_output(["node", "-e", program], cwd=ROOT, timeout=60).splitlines()
    assert [json.loads(line).get("job") for line in lines] == ["report", None]
