"""The tables of the guide to jobs agree with tests/effects/jobs.json and with the bindings.

The bindings' own suites run the rows of that file, and check that it lists all their options.
"""

import inspect
import json
import re
import subprocess

import pytest
from pages import PRODUCTION, ROOT, blocks_of
from test_pages_reference import rows

from interrex import Election, aio

GUIDE = "docs/guides/jobs.md"
EFFECTS = json.loads((ROOT / "tests/effects/jobs.json").read_text("utf-8"))
EVENTS = rows("guides/jobs.md", "What happens to my job?")
OPTIONS = rows("guides/jobs.md", "Options")
SHORTENED = {"grace", "retryDelay", "timeLimit"}  # a row cannot wait for the real times

# For each event, its two cells. Each sentence has the rows that prove it, with their runs.
CLAIMS = {
    "A deploy stops the leader, and the run needs more than another {drainLimit:g} s.": (
        {
            "The run is aborted, and is not repeated.": {
                "Without options, a run that a deploy aborts": "0 on a, aborted",
            },
        },
        {
            "The run is aborted, and the next leader repeats it at once.": {
                "recommended options, a run that a deploy": "0 on a, aborted; 0 on b, attempt 2",
            },
        },
    ),
    "The leader crashes during a run.": (
        {"The run is not repeated.": {"Without options, a run that a crash": "0 on a, crashed"}},
        {
            "The next leader repeats the run after the failover.": {
                "recommended options, a run that a crash": "0 on a, crashed; 0 on b, attempt 2",
            },
        },
    ),
    "All instances are shut down when the job is due.": (
        {
            "The latest tick runs if it is at most {grace:g} s late.": {
                "a tick runs after a short downtime": "0 on b",
                "has no leader within grace is missed": "",
            },
            "Earlier ticks are missed.": {"only the latest tick of a downtime": "0 on a; 8 on b"},
        },
        {
            "The latest tick runs, however late it is.": {
                "recommended options, a tick runs after a downtime": "0 on b",
            },
            "Earlier ticks run if they are at most {grace:g} s late.": {
                "every tick of a downtime within grace": "0 on a; 4 on b; 8 on b",
                "only the latest tick from beyond grace": "0 on a; 12 on b",
            },
        },
    ),
    "The function throws.": (
        {"The run fails, and is not repeated.": {"a tick that throws is over": "0 on a, throws"}},
        {
            "The run is first repeated after {retryDelay:g} s.": {
                "recommended options, an error": "0 on a, throws; 0 on b, attempt 2",
            },
            "The tick fails after {attempts} attempts.": {
                "fails once they are used up": "0 on a, throws; 0 on a, attempt 2, throws",
            },
        },
    ),
    "The function hangs.": (
        {
            "The run continues, and the next tick starts beside it.": {
                "Without options, a run that hangs": "0 on a, running; 4 on a, overlapping",
            },
        },
        {
            "The run is aborted after {timeLimit:g} minutes, and is repeated.": {
                "recommended options, a run that hangs": "0 on a, aborted; 0 on a, attempt 2",
            },
        },
    ),
}


def printed_options(page: str) -> dict[str, object]:
    """The options of the first Nest job on a page, without its name and time zone."""
    text = next(block.text for block in blocks_of(page) if block.language == "ts")
    text = text.partition("@Module(")[0]  # a module has options of its own
    return {
        name: json.loads(value.replace("'", '"').replace("_", ""))
        for name, value in re.findall(r"(?m)^ +(\w+): ([\w']+),$", text)
        if name not in ("name", "timeZone")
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


def test_the_recommended_options_are_those_of_the_production_page_and_the_effects() -> None:
    row = effect("recommended options, a run that a deploy")
    assert printed_options(GUIDE) == printed_options(PRODUCTION) == options_of(row)


def test_python_gets_the_same_recommended_options() -> None:
    (text,) = re.findall(r"`recommended = (dict\(.*\))`", (ROOT / GUIDE).read_text())
    assert eval(text) == {
        re.sub("([A-Z])", r"_\1", name).lower(): value / 1000 if name in SHORTENED else value
        for name, value in printed_options(GUIDE).items()
    }


def test_the_table_of_events_makes_these_claims(node: dict) -> None:
    recommended = printed_options(GUIDE)
    # 31-pages.test.js checks the defaults on that page.
    election = {row[0]: row[4] for row in rows("reference/options.md", "All options")}
    values = {
        "drainLimit": float(election["drainLimit"].removesuffix(" s")),
        "grace": node["defaults"]["grace"] / 1000,
        "attempts": recommended["attempts"],
        "retryDelay": recommended["retryDelay"] / 1000,
        "timeLimit": recommended["timeLimit"] / 60_000,
    }
    expected = [[event, *map(" ".join, cells)] for event, cells in CLAIMS.items()]
    assert [[cell.format(**values) for cell in row] for row in expected] == EVENTS


@pytest.mark.parametrize("event", CLAIMS)
def test_the_effects_prove_the_claims(event: str) -> None:
    for cell, options in zip(CLAIMS[event], ({}, printed_options(GUIDE)), strict=True):
        proofs = [(effect(words), runs) for it in cell.values() for words, runs in it.items()]
        # The first row has all the options of its column. The others may show only some.
        assert without(options_of(proofs[0][0]), SHORTENED) == without(options, SHORTENED)
        for row, runs in proofs:
            assert options_of(row).keys() <= {*options, "grace"}
            assert "; ".join(row["runs"]).replace("report ", "") == runs


@pytest.mark.parametrize("kind", [Election, aio.Election], ids=["threads", "asyncio"])
def test_the_options_and_defaults_are_those_of_python(kind: type) -> None:
    parameters = inspect.signature(kind.every).parameters.values()
    defined = {it.name: shown(it.default) for it in parameters if it.kind is it.KEYWORD_ONLY}
    assert defined["time_zone"] == "none"
    defined["time_zone"] = "UTC, but the host's zone in NestJS"
    assert {python: default for _, python, default, _ in OPTIONS} == defined
    for name, python, *_ in OPTIONS:
        assert re.sub("([A-Z])", r"_\1", name).lower() == python


def test_the_options_and_defaults_are_those_of_node(node: dict) -> None:
    # The core supplies these two. This row shows when a second attempt starts by default.
    _, delay = effect("is repeated until it succeeds")["notBefore"]
    of_core = {"grace": node["defaults"]["grace"], "retryDelay": delay * 1000}

    def default_of(name: str, option: dict) -> object:
        value = option.get("default", of_core.get(name))
        if option["type"] == "boolean":
            return bool(value)
        return value / 1000 if "unit" in option and value is not None else value

    listed = {name: default for name, _, default, _ in OPTIONS}
    defined = {name: shown(default_of(name, option)) for name, option in node["options"].items()}
    assert sorted(listed) == sorted(EFFECTS["options"]["every"])
    assert without(listed, {"timeZone"}) == defined


def test_the_other_options_are_those_of_the_nest_decorators() -> None:
    section = (ROOT / GUIDE).read_text("utf-8").split("\n## Options\n")[1].split("\n## ")[0]
    subjects = re.findall(r"(?m)^- ((?:`\w+`(?:, | and )?)+)", section)
    *both, cron_only = (re.findall(r"`(\w+)`", subject) for subject in subjects)
    shared = {row[0] for row in OPTIONS}.union(*both)
    assert shared - {"timeZone"} == set(EFFECTS["options"]["LeaderInterval"])
    assert shared.union(cron_only) == set(EFFECTS["options"]["LeaderCron"])


def test_the_mixin_for_pino_names_the_job() -> None:
    mixin = re.search(r"`(mixin: .*?)`", (ROOT / GUIDE).read_text())[1]
    program = f"""const {{ current, Election }} = require('interrex');
        const log = require('pino')({{ {mixin} }});
        const election = new Election({{ name: 'reports', url: 'memory:' }});
        election.start()
          .then(() => election.runOnce('report', Date.now(), () => log.info('sending')))
          .then(() => (log.info('finished'), election.stop()));"""
    lines = subprocess.check_output(["node", "-e", program], cwd=ROOT, timeout=60).splitlines()
    assert [json.loads(line).get("job") for line in lines] == ["report", None]
