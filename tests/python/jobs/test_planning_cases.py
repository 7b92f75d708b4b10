"""Runs the cases that tests/jobs/README.md describes."""

import json
import pathlib
from types import SimpleNamespace

import pytest

from interrex import ConfigError
from interrex._jobs import period_plan
from interrex._jobs.once import Once
from interrex._once import Overlap

TABLE = json.loads((pathlib.Path(__file__).parents[2] / "jobs/cases.json").read_text("utf-8"))


def plan_of(options):
    options = dict(options)
    catch_up = options.pop("catchUp", False)
    if "grace" in options:
        options["grace"] /= 1000
    if "overlap" in options:
        options["overlap"] = Overlap.named(options["overlap"])
    once = Once("job", **options)
    return period_plan.Plan("billing", once, id, TABLE["period"] / 1000, 0, catch_up)


def record_of(row, schedule):
    times = {"started_at": row.get("startedAt"), "paused_until": row.get("pausedUntil")}
    times["duration"] = row["durationMs"] / 1000 if "durationMs" in row else None
    times["manual"] = record_of(row["manual"], None) if "manual" in row else None
    times["_queued_tick"] = row.get("queuedTick", 0)
    return SimpleNamespace(**{"schedule": schedule, **row, **times})


def shown(once):
    following = "" if once.next == once.tick + TABLE["period"] else f" next {once.next}"
    return f"{once.mode.name.lower().replace('_', '-')} {once.tick}{following}"


@pytest.mark.parametrize("case", TABLE["cases"], ids=lambda case: case["name"])
def test_case(case, monkeypatch):
    monkeypatch.setattr(period_plan, "now_ms", lambda: TABLE["start"])
    plan = plan_of(case.get("options", {}))
    cursor = period_plan.Cursor(plan, TABLE["start"], lambda _: case.get("extension", 0) / 1000)
    record = record_of(case["record"], plan.once.schedule) if "record" in case else None
    own_term = None
    for term, step in enumerate(case["steps"], 1):
        if "leader" in step:
            own_term = term if step["leader"] == "self" else None
            follows = own_term is None or case.get("hasElder", False)
            known = record if cursor.needs_record(follows=follows) else None
            requests = cursor.announce(step["at"], term, own_term, known, follows=follows)
        else:
            requests = cursor.advance(step["at"], own_term)
        asked, asks = [shown(once) for once in requests], step["asks"]
        if "runTick" in step:
            try:
                asked.append(f"manual {plan.manual_request(step['runTick']).tick}")
            except ConfigError as error:
                asked.append(error.code)
        if "difference" in case and "python" in asks:
            asks = asks["python"]
        found = {"count": len(asked), "first": asked[0]} if "count" in asks else asked
        assert found == asks, step["at"]
