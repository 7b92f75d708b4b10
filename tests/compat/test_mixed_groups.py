"""A group through an upgrade and a rollback, for `scripts/compat.sh all`."""

import signal

import pytest
from importers import Importers

from .releases import ROOT, environment
from .stores import Postgres, Redis

NEW = environment(ROOT)
BACKENDS = pytest.mark.parametrize("backend", [Redis, Postgres])


@pytest.fixture
def old(old_tree):
    return environment(old_tree)


@BACKENDS
def test_a_group_stays_covered_through_an_upgrade_with_frozen_members(
    old, stack, tmp_path, backend
):
    group = Importers(stack, tmp_path, backend(stack, tmp_path).url, 12)
    for label in ("old1", "old2", "old3"):
        group.add(label, environment=old)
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
def test_a_group_stays_covered_through_a_rollback(old, stack, tmp_path, backend):
    group = Importers(stack, tmp_path, backend(stack, tmp_path).url, 12)
    group.add("new1", environment=NEW)
    group.add("new2", environment=NEW)
    group.expect(new1=6, new2=6)
    group.add("old1", environment=old)
    group.add("old2", environment=old)
    group.said("old1", "started")
    group.said("old2", "started")
    group.signal(signal.SIGTERM, "new1")
    group.expect_among("new2", "old1", "old2")
    group.freeze("new2")
    group.expect(old1=6, old2=6)
    group.assert_no_checkpoint_went_back()


@pytest.mark.parametrize("step", [1, -1], ids=["new", "old"])
def test_a_newcomer_with_another_list_is_refused(old, stack, tmp_path, step):
    first, second = [old, NEW][::step]
    group = Importers(stack, tmp_path, Redis(stack, tmp_path).url, 4)
    group.add("first", environment=first)
    group.expect(first=4)
    group.add("second", environment=second, partitions=5)
    assert group.said("second", "refused")["code"] == "MISMATCH"
    assert not group.lines("begin", "second")
    group.expect(first=4)
