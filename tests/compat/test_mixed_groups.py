"""Members of 532043b, which give no signs of life, beside this release's."""

import signal
import time

import pytest
from importers import PACE, Importers

from .processes import Member, leader_of
from .releases import BUILDS, ROOT, WITH_GROUPS, environment
from .stores import Postgres, Redis

OLD = environment(BUILDS / WITH_GROUPS)
NEW = environment(ROOT)
BACKENDS = pytest.mark.parametrize("backend", [Redis, Postgres])


@BACKENDS
def test_an_old_member_is_evicted_only_after_it_was_deposed(stack, tmp_path, backend):
    store = backend(stack, tmp_path)
    new = Member(store, ROOT, "new", **PACE)
    leader_of([new])
    old = Member(store, BUILDS / WITH_GROUPS, "old", **PACE)
    new.until(lambda state: "old" in state["members"])
    for _ in range(25):
        assert "old" in new.state()["members"]
        time.sleep(PACE["timeout"] / 5)
    new.call("resign")
    leader_of([old])
    old.process.send_signal(signal.SIGSTOP)
    new.until(lambda state: state["token"] and list(state["members"]) == ["new"])
    old.process.send_signal(signal.SIGCONT)
    new.until(lambda state: "old" in state["members"])


@BACKENDS
def test_a_group_stays_covered_through_an_upgrade_with_frozen_members(stack, tmp_path, backend):
    group = Importers(stack, tmp_path, backend(stack, tmp_path).url, 12)
    for label in ("old1", "old2", "old3"):
        group.add(label, environment=OLD)
    group.expect(old1=4, old2=4, old3=4)
    group.add("new1", environment=NEW)
    group.said("new1", "started")
    group.expect_among("old1", "old2", "old3", "new1")
    group.freeze("old1")
    group.expect_among("old2", "old3", "new1")
    group.add("new2", environment=NEW)
    group.add("new3", "freezes", environment=NEW)
    group.said("new3", "started")
    group.signal(signal.SIGKILL, "old2")
    group.expect_among("old3", "new1", "new2")
    group.signal(signal.SIGTERM, "old3")
    group.expect(new1=6, new2=6)
    group.assert_no_checkpoint_went_back()


@BACKENDS
def test_a_group_stays_covered_through_a_rollback(stack, tmp_path, backend):
    group = Importers(stack, tmp_path, backend(stack, tmp_path).url, 12)
    group.add("new1", environment=NEW)
    group.add("new2", environment=NEW)
    group.expect(new1=6, new2=6)
    group.add("old1", environment=OLD)
    group.add("old2", environment=OLD)
    group.said("old1", "started")
    group.said("old2", "started")
    group.signal(signal.SIGTERM, "new1")
    group.expect_among("new2", "old1", "old2")
    group.freeze("new2")
    group.expect(old1=6, old2=6)
    group.assert_no_checkpoint_went_back()


@pytest.mark.parametrize(("first", "second"), [(OLD, NEW), (NEW, OLD)], ids=["new", "old"])
def test_a_newcomer_with_another_list_is_refused(stack, tmp_path, first, second):
    group = Importers(stack, tmp_path, Redis(stack, tmp_path).url, 4)
    group.add("first", environment=first)
    group.expect(first=4)
    group.add("second", environment=second, partitions=5)
    assert group.said("second", "refused")["code"] == "MISMATCH"
    assert not group.lines("begin", "second")
    group.expect(first=4)
