"""A store's least term through an upgrade and a rollback, for `scripts/compat.sh all`."""

import contextlib
from pathlib import Path

import pytest

from .operators import KEY
from .processes import LIMIT, until
from .recovery import BACKENDS, HOUR
from .releases import ROOT
from .sources import Service
from .stores import STORES, Postgres, Redis


def step_clock_back(store: Redis | Postgres) -> None:
    """Raising the least term imitates a clock that has stepped back by as much."""
    if isinstance(store, Redis):
        store.client.hincrby("interrex:store", "least_term", HOUR)
    else:
        store.server.say(f"UPDATE interrex_ledger SET joins = joins + {HOUR} WHERE name = ''")


def has_lock_record(store: Redis | Postgres) -> bool:
    if isinstance(store, Redis):
        return bool(store.client.keys("interrex:{shop.lock.*"))
    return bool(store.server.say("SELECT name FROM interrex_ledger WHERE name LIKE 'shop.lock.%'"))


@pytest.mark.parametrize("options", [{}, {"takeover": "fast"}], ids=["direct", "elected"])
@pytest.mark.parametrize("backend", BACKENDS)
def test_lock_terms_stay_above_those_of_records_that_the_other_version_deleted(
    old_tree: Path,
    backend: str,
    options: dict[str, str],
    stack: contextlib.ExitStack,
    tmp_path: Path,
) -> None:
    store = STORES[backend](stack, tmp_path)

    def terms_of(tree: Path) -> list[int]:
        service = Service(store, tree, "holder", heartbeat=200, timeout=2000)
        # The last is direct, which makes its process sweep.
        terms = [service.call("lock", KEY, LIMIT * 1000, how) for how in (options, options, {})]
        until(lambda: not has_lock_record(store))  # only the least term remembers them now
        service.call("close")
        return terms

    terms = [terms_of(old_tree)[-1] + HOUR]
    step_clock_back(store)
    for tree in (old_tree, ROOT, old_tree):
        terms += terms_of(tree)
    assert terms == sorted(set(terms))
