"""A steady group after a crash that no kernel proves. The lease is longer than the test."""

import contextlib
import signal

import pytest
from importers import Importers

from interrex import Election

PACE = {"profile": "steady", "links": "off", "heartbeat": 0.2, "timeout": 30}


@pytest.mark.parametrize("store", ["redis", "etcd"])
def test_a_survivor_stands_by_at_once_and_the_restarted_member_takes_nothing(
    store, request, tmp_path
):
    url = request.getfixturevalue(f"own_{store}").url
    with contextlib.ExitStack() as stack:
        group = Importers(stack, tmp_path, url, 4)
        group.pace = PACE

        def await_readiness(label):
            """A new member takes its share after a tenth of the timeout."""
            ready_at = group.said(label, "started")["at"] + 4
            group.until(lambda: group.workers(ready_at))

        group.add("healthy")
        group.add("crashing")
        await_readiness("healthy")
        group.expect(healthy=2, crashing=2)
        group.signal(signal.SIGKILL, "crashing")
        group.add("restarted")
        await_readiness("restarted")

        def members(name):
            with Election(name, url=url, candidate=False, hidden=True, **PACE) as observer:
                return {member.label for member in group.until(observer.members)}

        group.until(lambda: all("healthy" in members(f"imports/{n}") for n in range(4)))
        assert "crashing" in members("imports")
        assert group.lines("begin", "restarted") == []
