"""Attempts, gaps and direct locks through an upgrade and a rollback, for `compat.sh all`."""

import pytest

from .operators import KEY
from .processes import LIMIT
from .recovery import ATTEMPTS, BACKENDS, gaps, record, run_hour
from .releases import ROOT
from .sources import Service
from .stores import STORES

pytestmark = pytest.mark.parametrize("backend", BACKENDS)


@pytest.fixture
def deploys(old_tree, backend, stack, tmp_path):
    """Starts each of three services when the test asks for it."""
    store = STORES[backend](stack, tmp_path)
    trees = {"old": old_tree, "upgraded": ROOT, "rolled back": old_tree}
    return (Service(store, tree, label) for label, tree in trees.items())


def test_attempts_count_toward_one_limit(deploys):
    assert next(deploys).leading().call("attempt", ATTEMPTS, 2) == [1, 2]
    assert next(deploys).leading().call("attempt", ATTEMPTS, 4) == [3, 4]
    assert next(deploys).leading().call("attempt", ATTEMPTS) == [5]


def test_each_version_keeps_the_gaps_and_adds_its_own(deploys):
    leader = next(deploys).leading()
    run_hour(leader, 0)
    recent = run_hour(leader, 2)
    for standby, hour in zip(deploys, (5, 9), strict=True):
        leader.call("close")
        leader = standby.leading()
        assert record(leader, "export")["recent"] == recent
        recent = run_hour(leader, hour)
    assert gaps(leader) == [(1, 1), (3, 2), (6, 3)]


def test_short_locks_exclude_each_other_with_increasing_terms(deploys, tmp_path):
    services, file = list(deploys), tmp_path / "terms"
    # A free lock is direct. Under contention, direct and elected locks alternate.
    terms = [service.call("lock", KEY, LIMIT * 1000) for service in services * 5]
    for service in services:
        service.call("contend", KEY, str(file), 20)
    for service in services:
        service.call("contended")
    written = [int(line) for line in file.read_text().split()]
    assert written[::2] == written[1::2]
    terms += written[::2]
    assert terms == sorted(set(terms))
    assert len(terms) == 75


def test_the_direct_lock_of_a_dead_holder_passes_on(deploys):
    terms = [service.call("crashWithLock", KEY) for service in deploys]
    assert terms == sorted(set(terms))
