"""Priority, preemption, the successor and eligibility."""

import asyncio

import pytest
from conftest import LASTING, LIMIT, eventually, look_around, refused

from interrex import Election, _settings, aio


@pytest.mark.parametrize(
    ("second", "third"),
    [({}, {"priority": "1"}), ({"priority": -1}, {}), ({"successor": "newest"},) * 2],
)
def test_the_preferred_candidate_succeeds(name, second, third):
    options = {"url": "memory:", **LASTING}
    with Election(name, **options) as leader:
        eventually(leader.is_leader)
        with Election(name, **second, **options) as old, Election(name, **third, **options) as new:
            assert (old.is_leader(), new.is_leader()) == (False, False)  # so neither is idle
            look_around(old, new, leader, old)
            leader.stop()
            eventually(lambda: old.is_leader() or new.is_leader())
            assert new.is_leader()


def test_a_raised_priority_preempts(name):
    options = {"url": "memory:", "preempt": True, "heartbeat": 0.05, "timeout": 0.3}
    with Election(name, **options) as first:
        eventually(first.is_leader)
        with Election(name, meta={"zone": 2}, **options) as second:
            second.set_priority(5)
            with second.lead(LIMIT):
                eventually(lambda: first.leader and first.leader.meta == {"zone": 2})


async def test_an_ineligible_member_drains_and_stays_out(name):
    async with aio.Election(name, url="memory:", **LASTING) as election:
        steps = []

        async def work():
            async with election.lead() as leadership:
                steps.append("began")
                await leadership.draining.wait()
                await asyncio.sleep(0.1)
                steps.append("drained")

        await election.wait_leader(LIMIT)
        working = asyncio.create_task(work())
        await asyncio.sleep(0)
        await election.set_eligible(False)
        assert steps == ["began", "drained"]
        await working
        assert [member.candidate for member in election.members()] == [False]
        with pytest.raises(TimeoutError):
            await election.wait_leader(0.2)
        await election.set_eligible(True)
        await election.wait_leader(LIMIT)


def test_leader_work_may_make_its_member_ineligible(name):
    with Election(name, url="memory:", drain_limit=600, **LASTING) as election:
        with election.lead(LIMIT) as leadership:
            election.set_eligible(False, timeout=LIMIT)
            assert leadership.draining
            assert leadership.check()
        assert election.token is None


def test_bad_input(name):
    election = Election(name, url="memory:")
    for bad in (1.5, True, "1", None, 1_000_001, -(2**70)):
        refused("CONFIG", lambda bad=bad: election.set_priority(bad), "whole number")
    with pytest.raises(TypeError, match="True or False"):
        election.set_eligible("false")
    refused("CONFIG", lambda: Election(name, url="memory:", successor="youngest"), "newest")
    refused("CONFIG", lambda: Election(name, url="memory:", priority=1.5), "priority")
    observer = Election(name, url="memory:", candidate=False)
    refused("STATE", lambda: observer.set_eligible(True), "only observes")
    refused("CONFIG", lambda: Election(name, url="memory:", meta="x" * 4090), "0 to 3072")


def test_the_settings_of_django_and_celery_know_the_options():
    _settings.refuse_unknown(["priority", "preempt", "successor"], "{}")
    refused("CONFIG", lambda: _settings.refuse_unknown(["priorty"], "{}"), "is priority meant")
