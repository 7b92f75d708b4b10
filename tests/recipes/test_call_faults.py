"""Calls from three processes under faults, counted from their journal.

INTERREX_TESTS=all makes 10,000 calls on each store, and INTERREX_SEED picks another sequence.
"""

import concurrent.futures
import os
import pathlib
import sys
import threading

import pytest

sys.path.append(str(pathlib.Path(__file__).parents[1] / "support"))

from call_trial import CallTrial, askers, audit
from faults import (
    distant_deploy,
    distant_store,
    dropped_connections,
    handover,
    refused_writes,
    rolling_deploy,
    sigkill,
    sigstop,
    sigterm,
    stays_frozen,
    store_restart,
    two_at_once,
)
from journal import Line
from stores import STORES, PostgresStore, RedisStore

SEED = int(os.environ.get("INTERREX_SEED", "1"))
IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
FAULTS = [sigkill, sigstop, stays_frozen, handover, dropped_connections, two_at_once]
FAULTS += [sigterm, refused_writes, store_restart, distant_store]


def audits(recipe, faults_by_store, folder, calls=0):
    trials = [
        CallTrial(recipe, store, faults, SEED, folder / store.name, ticks=calls)
        for store, faults in faults_by_store.items()
    ]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda trial: trial.run(threading.Event()), trials))
    for trial in trials:
        print(f"{trial}, seed {SEED}, {trial.applied} faults: {dict(trial.audit.outcomes)}")
        print(f"at most {trial.pause_s:.1f} s without work")
    return [trial.audit for trial in trials]


@pytest.mark.timeout(800)
def test_no_call_runs_twice_goes_astray_or_hangs(tmp_path):
    faults = {RedisStore: [sigkill, sigstop, handover], PostgresStore: [dropped_connections]}
    if IN_FULL:
        faults = dict.fromkeys(STORES, FAULTS * 4)
    for found in audits(askers("faults", True), faults, tmp_path, 10_000 if IN_FULL else 0):
        assert found.violations == {}


@pytest.mark.timeout(800)
def test_a_rolling_deploy_fails_no_call(tmp_path):
    """The long timeout keeps a loaded machine from costing a leader its lease."""
    faults = {RedisStore: [distant_deploy]}
    if IN_FULL:
        faults = {store: [rolling_deploy, distant_deploy] * 5 for store in STORES}
    for found in audits(askers("deploys", False, timeout=10_000), faults, tmp_path):
        assert (found.violations, list(found.outcomes)) == ({}, ["answered"])


@pytest.mark.parametrize(
    ("story", "violations"),
    [
        ("start -, answered 7", []),
        ("start -, failed OUTCOME_UNKNOWN", []),
        ("awake 1, refused TIMEOUT, awake 1", []),
        ("awake 2, awake 2", []),
        ("start -, start -, answered 7", ["ran twice"]),
        ("start -, answered 8", ["got another's answer"]),
        ("answered 7", ["answered without a run"]),
        ("refused TIMEOUT, start -", ["refused but ran"]),
        ("awake 1, awake 1, failed TIMEOUT", ["outlasted its timeout"]),
        ("awake 1, awake 1", ["outlasted its timeout"]),
        ("refused UNREACHABLE", ["failed needlessly"]),
    ],
)
def test_the_audit_notices_each_way_of_going_wrong(story, violations):
    lines = [Line(*step.split(), 7, 0, 1000) for step in f"asked 1, {story}".split(", ")]
    assert audit(lines).violations == {violation: [7] for violation in violations}
