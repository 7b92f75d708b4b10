"""This checkout keeps the marks of crashed and removed jobs that the releases stored."""

import re

import pytest

from .marks import leader_with, page, problems
from .processes import until
from .recovery import record
from .releases import ROOT, SINCE_QUEUES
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
