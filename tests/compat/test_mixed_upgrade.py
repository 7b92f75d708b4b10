"""A Nest application through an upgrade and a rollback, for `scripts/compat.sh all`."""

import pytest

from .operators import BACKENDS, KEY, Operator
from .processes import until
from .releases import ROOT
from .stores import STORES

pytestmark = pytest.mark.parametrize("backend", BACKENDS)


@pytest.fixture
def deploys(old_tree, backend, stack, tmp_path):
    """Yields a leader and a standby of the other version, twice. The test ends each leader."""

    def pairs():
        store = STORES[backend](stack, tmp_path)
        leader = Operator(store, old_tree, "old")
        for tree, label in ((ROOT, "upgraded"), (old_tree, "rolled back")):
            yield leader.leading(), (leader := Operator(store, tree, label))

    return pairs()


def test_calls_are_answered_and_successions_noted(deploys):
    large = "ü" * 2000
    for leader, standby in deploys:
        assert standby.call("ask", "echo", large) == [leader.label, large]
        assert standby.call("quote", "tea") == {"item": "tea", "by": leader.label}
        assert standby.call("quote", "nothing") == 404
        leader.call("resign")
        for member in (leader, standby):
            member.expect_succession(standby.label, "resigned", leader.label)
        leader.call("close")


def test_pauses_and_manual_runs_are_kept(deploys):
    for leader, standby in deploys:
        until(leader.runs_a_tick)
        standby.run_now(leader)
        standby.pause()
        assert not leader.runs_a_tick()
        before = leader.steering()
        leader.call("close")
        assert not standby.leading().runs_a_tick()
        assert standby.steering() == before
        for job in before:
            standby.call("resumeJob", job)
    until(standby.runs_a_tick)


def test_a_lock_has_one_holder_and_outlasts_no_crash(deploys):
    terms = []
    for leader, standby in deploys:
        terms.append(standby.take())
        assert leader.call("hold", KEY, 0) is None
        standby.call("release")
        terms.append(leader.take())
        assert standby.call("hold", KEY, 0) is None
        leader.kill()
    terms.append(standby.take())
    assert terms == sorted(set(terms))
