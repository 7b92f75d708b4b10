"""The pytest hook by which CI runs a fixed share of a test's cases. INTERREX_TESTS=all runs all.

A test that takes every backend from a common fixture runs on Redis and on one other, which its name
selects. The C tests have the backends' contract, so here each backend need not meet each test.
`@pytest.mark.share("redis-Node.js")` names the ids of any other share.
"""

import collections
import os
import zlib

import pytest

EVERY_BACKEND = ("anywhere", "far_url", "place", "shared_place", "shared_url", "url", "urls")


def backend_fixture(item):
    """A test that lists its own values has chosen them."""
    marks = item.iter_markers("parametrize")
    given = str([mark.args[0] for mark in marks])
    params = item.callspec.params if hasattr(item, "callspec") else ()
    return next((name for name in EVERY_BACKEND if name in params and name not in given), None)


def by_backend(cases, fixture):
    """Each combination of the other parameters has a share of its own."""
    rows = collections.defaultdict(list)
    for case in cases:
        others = {name: repr(it) for name, it in case.callspec.params.items() if name != fixture}
        rows[tuple(others.items())].append(case)
    turn = zlib.crc32(cases[0].originalname.encode())
    share = []
    for number, row in enumerate(rows.values(), turn):
        on_redis = [it for it in row if it.callspec.params[fixture] in ("redis", "redis lease")]
        if others := [case for case in row if case not in on_redis]:
            share.append(others[number % len(others)])
        share += on_redis
    return share


def share_of(cases):
    if mark := cases[0].get_closest_marker("share"):
        return [case for case in cases if case.callspec.id in mark.args] or cases
    fixture = backend_fixture(cases[0])
    return by_backend(cases, fixture) if fixture else cases


@pytest.hookimpl(trylast=True)  # after `-k`, so that a case can be asked for
def pytest_collection_modifyitems(config, items):
    if os.environ.get("INTERREX_TESTS") == "all":
        return
    tests = collections.defaultdict(list)
    for item in items:
        tests[item.nodeid.partition("[")[0]].append(item)
    kept = {case for cases in tests.values() for case in share_of(cases)}
    config.hook.pytest_deselected(items=[item for item in items if item not in kept])
    items[:] = [item for item in items if item in kept]
