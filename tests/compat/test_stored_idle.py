"""This checkout reads and writes the row of an idle member as the releases did."""

import pytest

from .idle import PRIORITY, idle_leader
from .processes import Member
from .releases import ROOT, SINCE_POSTGRES_FEEDS
from .stored_elections import fixture, rows_of
from .stores import Redis


@pytest.mark.parametrize("release", SINCE_POSTGRES_FEEDS)
def test_an_idle_member_keeps_its_priority(release, stack, tmp_path):
    store, old = Redis(stack, tmp_path), fixture(release, "idle-redis")
    store.load(old["data"])
    observer = Member(
        store, ROOT, "observer", name="shop", hidden=True, candidate=False, timeout=600
    )
    observer.until(lambda state: state["members"])
    assert observer.call("priorities")["priorities"] == {"web": PRIORITY}
    # No API shows that another member is idle.
    new = idle_leader(ROOT, Redis(stack, tmp_path / "new"))
    assert rows_of(new["data"], "shop") == rows_of(old["data"], "shop")
