import contextlib

import pytest

from .releases import WITH_FEEDS

pytest.register_assert_rewrite("compat.processes", "compat.stored_elections", "compat.workers")


def pytest_configure(config):
    config.addinivalue_line("markers", "long: only `scripts/compat.sh all` runs it")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """A release's stored data takes most of a minute on all backends, which CI does not have."""
    for item in items:
        given = item.callspec.params if hasattr(item, "callspec") else {}
        if given.get("release") == WITH_FEEDS and given.get("backend", "redis") != "redis":
            item.add_marker("long")


@pytest.fixture
def stack():
    """Ends the servers and processes of one test."""
    with contextlib.ExitStack() as stack:
        yield stack
