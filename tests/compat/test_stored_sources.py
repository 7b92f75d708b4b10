"""This checkout continues in the outbox tables and at the stream positions of the releases."""

import pytest

from .releases import ROOT
from .sources import SINCE_SOURCES, Sources
from .stored_elections import fixture
from .stores import Redis


@pytest.mark.parametrize("release", SINCE_SOURCES)
def test_feeds_continue_before_and_after_the_migration_is_run_again(release, stack, tmp_path):
    sources = Sources(Redis(stack, tmp_path))
    sources.load(fixture(release, "sources-redis"))
    new = sources.reader(ROOT, "new", migrates=False)
    sources.expect_each_once(new)
    sources.postgres.server.say(new.call("schema"))
    sources.expect_guards()
    sources.add()
    sources.expect_each_once(new)
