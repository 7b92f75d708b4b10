"""This checkout keeps the marks of crashed, removed and made-up jobs that the releases stored."""

import re

import pytest

from .marks import leader_with, page, problems
from .processes import until
from .recovery import record
from .releases import ROOT, SINCE_POSTGRES_FEEDS, SINCE_QUEUES
from .stored_elections import fixture
from .stores import Redis


def removal(store):
    return re.search(r'"removed":\{"at":(\d+),"grace":(\d+)', page(store)).groups()


@pytest.mark.parametrize("release", SINCE_QUEUES)
def test_a_crashed_job_stays_a_problem_and_a_removed_one_keeps_its_grace(release, stack, tmp_path):
    store = Redis(stack, tmp_path)
    store.load(fixture(release, "marks-redis")["data"])
    stored = removal(store)
    leader = leader_with(store, ROOT, "deployed")  # a new job, so that it writes the page
    until(lambda: record(leader, "legacy")["unscheduled"])
    assert ("job-failed", "legacy") in problems(leader)
    assert removal(store) == stored


@pytest.mark.parametrize("release", SINCE_POSTGRES_FEEDS)
def test_a_tick_that_was_made_up_keeps_its_manual_run(release, stack, tmp_path):
    store, old = Redis(stack, tmp_path), fixture(release, "made-up-redis")
    store.load(old["data"])
    leader = leader_with(store, ROOT, "deployed")
    until(lambda: '"deployed":' in page(store), lambda: page(store))
    assert '"madeUp":' in page(store)
    new = record(leader, "report")
    for field in ("tick", "outcome", "attempt", "runner", "manual", "recent", "lastSuccess"):
        assert new[field] == old["record"][field], field
