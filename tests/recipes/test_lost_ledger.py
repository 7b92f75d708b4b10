"""Redis returns empty or from a snapshot, and the members that remember the ledger restore it."""

import contextlib
import itertools
import os
import time

import pytest
from private_servers import RedisServer

from interrex import Election

CASES = [("snapshot", "steady", "newcomer"), ("empty", "fast", "same")]
if os.environ.get("INTERREX_TESTS") == "all":
    CASES = list(itertools.product(["snapshot", "empty"], ["steady", "fast"], ["newcomer", "same"]))


def wait_for(condition):
    until = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < until
        time.sleep(0.05)


def is_complete(election):
    jobs = {record.job: record for record in election.jobs()}
    return (
        jobs.keys() - {"other"} == {"daily", "mail"}
        and jobs["mail"].paused
        and jobs["daily"].last_success == 2
    )


@pytest.mark.parametrize(("loss", "profile", "leader"), CASES)
def test_the_ledger_does_not_go_back(loss, profile, leader, tmp_path, caplog):
    with contextlib.ExitStack() as stack:
        server = RedisServer(tmp_path)
        stack.callback(server.end)
        options = {"url": server.url, "links": "off", "heartbeat": 0.2, "timeout": 4}
        options |= {"profile": profile}

        def member(**more):
            return stack.enter_context(Election("billing", **options, **more))

        def run(election, job, tick):
            return election.run_once(job, tick, lambda run: run.last_success, retry=True)

        first = member()
        for job in ("daily", "mail", "gone"):
            assert run(first, job, 1)
        if loss == "snapshot":
            assert server.call("SAVE") == "+OK"
        assert run(first, "daily", 2)
        first.reset_job("gone")
        first.pause_job("mail")
        wait_for(lambda: is_complete(first))
        witness = first
        if leader == "newcomer":
            witness = member(candidate=False)
            assert run(witness, "daily", 2) is None
            wait_for(lambda: is_complete(witness))
            first.stop()
        server.kill()
        server.restart()
        second = member() if leader == "newcomer" else first
        assert all(run(second, "other", tick) for tick in (1, 2, 3))

        def is_stored():
            with Election("billing", **options, candidate=False) as reader:
                return is_complete(reader)

        wait_for(is_stored)
        assert run(second, "daily", 2) is None
        assert run(second, "mail", 2) is None
        assert run(second, "other", 3) is None
        assert run(second, "daily", 3).value == 2
        wait_for(lambda: witness.jobs() and "the store has lost data" in caplog.text)
