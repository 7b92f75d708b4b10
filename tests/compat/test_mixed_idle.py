"""An idle member and a busy one of the other version, for `scripts/compat.sh all`."""

import time

import pytest

from .idle import PRIORITY, TIMEOUT_S, Quiet
from .operators import BACKENDS
from .processes import until
from .releases import ROOT
from .stores import STORES


@pytest.mark.parametrize("step", [1, -1], ids=["new is idle", "old is idle"])
@pytest.mark.parametrize("backend", BACKENDS)
def test_a_busy_member_gets_the_leadership_and_keeps_it(backend, step, old_tree, stack, tmp_path):
    store = STORES[backend](stack, tmp_path)
    one, other = [ROOT, old_tree][::step]
    web = Quiet(store, one, "web", priority=PRIORITY, preempt=True, meta={"zone": "a"})
    until(web.leads)
    Quiet(store, one, "bare")
    busy = Quiet(store, other, "busy", preempt=True)
    busy.call("isLeader")
    until(busy.leads)
    assert busy.call("metas") == [{"zone": "a"}, None, None]

    time.sleep(4 * TIMEOUT_S)  # a preemption takes three timeouts
    assert not web.leads()
    web.call("isLeader")
    until(web.leads)
