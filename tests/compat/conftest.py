import contextlib

import pytest

from . import previous
from .releases import RELEASES, WITH_FEEDS

pytest.register_assert_rewrite(
    "compat.processes",
    "compat.stored_elections",
    "compat.workers",
    "compat.sources",
    "compat.recovery",
    "compat.marks",
    "compat.feeds",
)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """CI loads each kind of stored data as it was first written, and as the latest release writes
    it on Redis. A release takes most of a minute on all backends, so the rest is left to `all`.
    The kinds since feeds are slow to load, so on Redis their latest form has to do."""
    kinds = set()
    for item in items:
        if not item.path.name.startswith("test_stored"):
            continue
        given = dict(item.callspec.params)
        release = given.pop("release")
        kind = (item.function, *given.values())
        is_on_redis = given.get("backend", "redis") == "redis"
        is_latest = is_on_redis and release == RELEASES[-1]
        is_slow = is_on_redis and RELEASES.index(release) >= RELEASES.index(WITH_FEEDS)
        if (kind in kinds or is_slow) and not is_latest:
            item.add_marker("long")
        kinds.add(kind)


@pytest.fixture
def old_tree():
    """The previous release's built checkout."""
    return previous.build()


@pytest.fixture
def stack():
    """Ends the servers and processes of one test."""
    with contextlib.ExitStack() as stack:
        yield stack
