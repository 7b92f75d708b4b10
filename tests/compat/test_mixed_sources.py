"""An outbox and a stream through an upgrade and a rollback, for `scripts/compat.sh all`."""

import pytest

from .processes import until
from .releases import ROOT
from .sources import Sources
from .stores import Redis


@pytest.fixture
def sources(stack, tmp_path):
    return Sources(Redis(stack, tmp_path))


@pytest.mark.parametrize("ending", ["stop", "crash"])
@pytest.mark.parametrize("migrating", [[], ["upgraded"], ["upgraded", "rolled back"]], ids=len)
def test_each_event_gives_one_job(sources, old_tree, migrating, ending):
    owner = sources.reader(old_tree, "old", migrates=True)
    sources.add()
    sources.expect_each_once(owner)
    for tree, label in ((ROOT, "upgraded"), (old_tree, "rolled back")):
        standby = sources.reader(tree, label, migrates=label in migrating)
        sources.expect_guards()
        sources.add()
        sources.expect_each_once(owner)
        if ending == "stop":
            owner.call("close")
        owner.kill()
        sources.add()
        sources.expect_each_once(owner := standby)


@pytest.mark.parametrize("step", [1, -1], ids=["upgrade", "rollback"])
def test_an_event_that_is_lost_during_a_deploy_stops_the_feeds(sources, old_tree, step):
    first, second = [old_tree, ROOT][::step]
    before = sources.reader(first, "before", migrates=True)
    sources.add()
    sources.expect_each_once(before)
    before.call("close")
    before.kill()
    sources.lose()
    sources.add()
    after = sources.reader(second, "after", migrates=False)
    until(lambda: all(it["isStopped"] for it in after.call("feeds")), lambda: after.call("feeds"))
    assert sorted(after.call("queued")) == [["outbox", 0], ["stream", 0]]
