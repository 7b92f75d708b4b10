"""An election and a lock beside the previous release, for `scripts/compat.sh all`."""

import subprocess
import sys

import pytest

from .processes import Member, leader_of
from .releases import ROOT, environment
from .stores import STORES


def lead(store, leader, members, value):
    """Has all members agree on the leader and its new value, and returns its term."""
    state = leader_of([leader]).state()
    if store.has_value:
        leader.call("publish", value)
    for member in members:
        seen = member.expect(value=value if store.has_value else None, leader=state["leader"])
        assert bool(seen["token"]) == (member is leader)
        assert not {"FOREIGN", "MISMATCH"} & set(seen["errors"])
    return state["token"][0]


@pytest.mark.parametrize("backend", STORES)
def test_old_and_new_processes_share_an_election(old_tree, backend, stack, tmp_path):
    store = STORES[backend](stack, tmp_path)
    old = Member(store, old_tree, "a")
    witness = Member(store, old_tree, "c", candidate=False)
    leader_of([old])
    new = Member(store, ROOT, "b")
    members = [old, new, witness]
    terms = [lead(store, old, members, "from the release")]

    table = new.until(lambda state: len(state["members"]) == 3)["members"]
    old.expect(members=table)
    if store.has_messages:
        for sender, receiver in ((old, new), (new, old)):
            sender.call("send", table[receiver.label][0], sender.label)
            receiver.expect(messages=[sender.label])

    for leader, successor in ((old, new), (new, old)):
        leader.expect(members=table)
        leader.call("transfer", table[successor.label][0])
        terms.append(lead(store, successor, members, f"handed to {successor.label}"))

    old.kill()
    assert leader_of([new]).state()["value"] == ("handed to a" if store.has_value else None)
    terms.append(lead(store, new, [new, witness], "after the crash"))
    assert terms == sorted(set(terms))


# Most turns end within a millisecond, and a few outlast a heartbeat. Two holders fail the mkdir.
LOCKER = """
import os, random, sys, time, interrex
with interrex.Election("mixed", url=sys.argv[1], candidate=False, links="off") as election:
    for turn in range(100):
        with election.lock("key", timeout=None) as lock:
            os.mkdir("inside")
            with open("terms", "a") as terms:
                print(lock.token.term, file=terms)
            time.sleep(0.4 if turn == 50 else 0)
            os.rmdir("inside")
        time.sleep(random.random() / 25)
"""


@pytest.mark.parametrize("backend", ["redis", "postgres"])
def test_old_and_new_processes_share_a_lock(old_tree, backend, stack, tmp_path):
    command = [sys.executable, "-c", LOCKER, STORES[backend](stack, tmp_path).url]
    lockers = []
    for tree in (old_tree, ROOT, ROOT):
        lockers.append(subprocess.Popen(command, cwd=tmp_path, env=environment(tree)))
        stack.callback(lockers[-1].kill)
    assert [locker.wait(120) for locker in lockers] == [0, 0, 0]
    terms = [int(line) for line in (tmp_path / "terms").read_text().split()]
    assert len(terms) == 300
    assert terms == sorted(set(terms))
