"""This checkout opens the locks, pauses, manual runs and succession notes of the releases."""

import pytest

from .operators import BACKENDS, SINCE_LOCKS, Operator
from .processes import Member, until
from .releases import ROOT
from .stored_elections import fixture
from .stores import STORES


@pytest.mark.parametrize("backend", BACKENDS)
@pytest.mark.parametrize("release", SINCE_LOCKS)
def test_what_a_crashed_leader_left_is_kept(release, backend, stack, tmp_path):
    store, old = STORES[backend](stack, tmp_path), fixture(release, f"steering-{backend}")
    store.load(old["data"])
    with store.members_alive():
        observer = Member(
            store, ROOT, "observer", name="shop", hidden=True, candidate=False, timeout=600
        )
        note = ["second", "stopped", None]  # the predecessor's label is not stored
        until(lambda: observer.call("successions")["successions"] == [note], observer.state)
        observer.kill()
    new = Operator(store, ROOT, "new").leading()
    assert new.steering() == old["jobs"]
    assert not new.runs_a_tick()
    assert new.take() > old["lockTerm"]
