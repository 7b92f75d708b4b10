"""A pytest hook for tests whose cases take too long for CI, which then runs a fixed share.

`@pytest.mark.share("Node.js-redis")` names the ids of that share. INTERREX_TESTS=all runs all.
"""

import collections
import os

import pytest


def pytest_collection_modifyitems(config, items):
    cases = collections.defaultdict(dict)
    for item in items:
        if mark := item.get_closest_marker("share"):
            cases[item.path, item.originalname, mark.args][item.callspec.id] = item
    left_out = set()
    for (_, name, share), by_id in cases.items():
        if len(by_id) == 1:  # it was asked for by its id
            continue
        if not share or set(share) - set(by_id):
            raise pytest.UsageError(f"the share of {name} must name some of {', '.join(by_id)}")
        left_out |= {item for case, item in by_id.items() if case not in share}
    if left_out and os.environ.get("INTERREX_TESTS") != "all":
        config.hook.pytest_deselected(items=list(left_out))
        items[:] = [item for item in items if item not in left_out]
