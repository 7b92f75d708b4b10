"""This checkout continues the releases' feeds on PostgreSQL, and keeps their first starts."""

import pytest

from .feeds import SourcesOnPostgres, expect_first_start
from .releases import ROOT, SINCE_POSTGRES_FEEDS
from .sources import Service
from .stored_elections import fixture
from .stores import Redis

pytestmark = pytest.mark.parametrize("release", SINCE_POSTGRES_FEEDS)


def test_feeds_on_postgres_continue_from_their_tables(release, stack, tmp_path):
    sources, old = SourcesOnPostgres(Redis(stack, tmp_path)), fixture(release, "feeds-postgres")
    sources.load(old)
    checkpoints = sources.checkpoints()
    assert checkpoints
    new = sources.reader(ROOT, "new", migrates=False)
    sources.expect_each_once(new, since=old["done"])
    sources.add()
    sources.expect_each_once(new, since=old["done"])
    assert set(checkpoints) < set(sources.checkpoints())
    expect_first_start(new, old["startedAt"])


def test_a_feed_on_redis_keeps_its_first_start(release, stack, tmp_path):
    store, old = Redis(stack, tmp_path), fixture(release, "first-starts-redis")
    store.load(old["data"])
    new = Service(store, ROOT, "new")
    new.call("queue", store.url)
    expect_first_start(new, old["startedAt"])
