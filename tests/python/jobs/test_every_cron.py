"""Cron expressions in `every`: the same ticks and refusals as in Node.js."""

import asyncio
import json
import pathlib
import random
import subprocess
import sys
from datetime import UTC, datetime
from zoneinfo import ZoneInfo

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import ConfigError, Election, aio
from interrex._jobs.cron_calendar import CronCalendar

ROOT = pathlib.Path(__file__).parents[3]
CASES = json.loads((ROOT / "tests/jobs/cron-cases.json").read_text("utf-8"))
CHANGES = {
    "Europe/Vienna": ["2027-03-28T01:00Z", "2027-10-31T01:00Z"],
    "Australia/Lord_Howe": ["2027-04-03T15:00Z", "2027-10-02T15:30Z"],
    "America/Santiago": ["2024-04-07T03:00Z", "2024-09-08T04:00Z"],
}
IN_NODE = """
const { CronCalendar } = require('interrex/internal'), { CronTime } = require('cron');
const ticksOf = ([text, zone, at]) => new CronCalendar(new CronTime(text, zone)).ticksAt(at);
JSON.stringify(JSON.parse(fs.readFileSync(0)).map(ticksOf).map(Object.values))
"""


def ms(text):
    return int(datetime.fromisoformat(text).timestamp() * 1000)


@pytest.mark.parametrize("case", CASES["ticks"], ids=lambda case: case[0])
def test_a_shared_case(case):
    _, expression, zone, start, expected = case
    calendar, at, ticks = CronCalendar(expression, zone), ms(start), []
    for _ in expected.split():
        ticks.append(at := calendar.ticks_at(at)[1])
    shown = (f"{datetime.fromtimestamp(tick / 1000, UTC):%m-%dT%H:%M}" for tick in ticks)
    assert " ".join(shown) == expected
    assert calendar.between(ms(start) + 1, at + 1, at) == ticks


def test_random_expressions_agree_with_node_around_changes_of_the_clocks():
    draw = random.Random(88)

    def field(low, high, stars):
        a, b = sorted(draw.randint(low, high) for _ in range(2))
        forms = [f"{a}", f"{a},{b}", f"{a}-{b}", f"*/{a + 1}", f"{a}/2", f"{a}-{b}/3"]
        return draw.choice(forms + ["*"] * stars)

    cases = []
    for zone in [*CHANGES] * 60:
        ranges = [(0, 59, 1), (0, 59, 1), (0, 3, 2), (1, 28, 12), (1, 12, 30), (0, 7, 12)]
        text = " ".join(field(*it) for it in ranges[draw.randrange(2) :])
        cases.append([text, zone, ms(draw.choice(CHANGES[zone])) + draw.randint(-(2**23), 2**23)])
    given = json.dumps(cases).encode()
    found = json.loads(subprocess.check_output(["node", "-p", IN_NODE], input=given, cwd=ROOT))
    for (text, zone, at), ticks in zip(cases, found, strict=True):
        assert [*CronCalendar(text, zone).ticks_at(at)] == ticks, (text, zone, at)


async def test_a_job_moves_from_threads_to_asyncio_and_loses_no_tick():
    place = {"url": "memory:", "namespace": "cron", **LASTING}
    options = {
        "time_zone": ZoneInfo("Asia/Kathmandu"),
        "overlap": "wait",
        "jitter": 0.1,
        "retry": False,
    }
    runs, later = [], asyncio.Queue()
    async with aio.Election("billing", candidate=False, **place):
        with Election("billing", **place) as old:
            old.every("cleanup", "* * * * * *", runs.append, **options)
            eventually(lambda: runs)
        await asyncio.sleep(2.1)
        async with aio.Election("billing", **place) as new, asyncio.timeout(LIMIT):
            new.every("cleanup", "* * * * * *", later.put, **options)
            assert [(await later.get()).tick - runs[-1].tick for _ in range(3)] == [1e3, 2e3, 3e3]
            assert (await new.jobs())[0].schedule == "* * * * * * Asia/Kathmandu +48 ms"


def test_a_refusal_names_the_fix(name, monkeypatch):
    election = Election(name, url="memory:")

    def refuses(pattern, schedule, zone=None, kind=ValueError):
        with pytest.raises(kind, match=pattern):
            election.every("job", schedule, print, time_zone=zone, retry=False)

    for expression in CASES["refused"]:
        refuses("write five fields", expression)
    for zone in CASES["unknownZones"]:
        refuses("an IANA name", "0 3 * * *", zone)
    for schedule in (None, "", "5 minutes"):
        refuses("or a cron expression", schedule, kind=TypeError)
    refuses("a period has no time_zone", 86400, "UTC")
    monkeypatch.setitem(sys.modules, "cronsim", None)
    refuses("pip install cronsim", "0 3 * * *", kind=ConfigError)
