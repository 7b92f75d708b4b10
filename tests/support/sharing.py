"""The pytest hook by which CI runs a fixed share of the cases. INTERREX_TESTS=all runs all.

A test that takes every backend from a common fixture runs on one, which its name selects: on Redis
for half of the tests. The C tests have the backends' contract, so here each backend need not meet
each test. `@pytest.mark.share("redis-Node.js")` names the ids of any other share, and
`@pytest.mark.long` leaves a test out. No file is left out whole.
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
    first_turn = zlib.crc32(cases[0].originalname.encode())
    share = []
    for turn, row in enumerate(rows.values(), first_turn):
        on_redis = [it for it in row if it.callspec.params[fixture] in ("redis", "redis lease")]
        others = [case for case in row if case not in on_redis]
        choices = (on_redis if turn % 2 else others) or row
        share.append(choices[turn // 2 % len(choices)])
    return share


def share_of(cases, is_selected):
    if cases[0].get_closest_marker("long"):
        return []
    if mark := cases[0].get_closest_marker("share"):
        unknown = set(mark.args) - {case.callspec.id for case in cases}
        if unknown and not is_selected:
            raise pytest.UsageError(f"{cases[0].originalname} has no case {sorted(unknown)}")
        return [case for case in cases if case.callspec.id in mark.args] or cases
    fixture = backend_fixture(cases[0])
    return by_backend(cases, fixture) if fixture else cases


@pytest.hookimpl(trylast=True)  # after `-k`, so that a case can be asked for
def pytest_collection_modifyitems(config, items):
    if os.environ.get("INTERREX_TESTS") == "all":
        return
    is_selected = config.option.keyword or any("::" in word for word in config.args)
    tests = collections.defaultdict(list)
    for item in items:
        tests[item.nodeid.partition("[")[0]].append(item)
    kept = {case for cases in tests.values() for case in share_of(cases, is_selected)}
    files = {item.path for item in kept}
    kept |= {item for item in items if item.path not in files}
    config.hook.pytest_deselected(items=[item for item in items if item not in kept])
    items[:] = [item for item in items if item in kept]
