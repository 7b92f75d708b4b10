"""Calls beside old members, which refuse quickly and see no message (`scripts/compat.sh all`)."""

import subprocess

import pytest

from .processes import LIMIT, Member, Program, leader_of
from .releases import BUILDS, RELEASES, ROOT
from .stores import Redis

HANDLER = """
const election = new (require('interrex').Election)({ name: 'billing', url: process.argv[1] });
election.handle('echo', (payload) => payload);
election.start().then(() => election.whenLeader()).then(() => console.log('leads'));
process.stdin.resume().on('end', () => election.stop());
"""


@pytest.mark.parametrize("release", RELEASES)
def test_an_old_member_sees_no_call_and_refuses_one_as_the_leader(release, stack, tmp_path):
    store = Redis(stack, tmp_path)

    def interrex(verb, *words):
        command = [ROOT / "build/interrex", verb, "--url", store.url, "--name", "billing", *words]
        return subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)

    new = Program(store.stack, ["node", "-e", HANDLER, store.url], ROOT)
    new.expect("leads")
    old = Member(store, BUILDS / release, "old")
    old.until(lambda state: len(state["members"]) == 2)
    assert interrex("ask", "echo", "7").stdout == "7\n"
    new.process.stdin.close()
    leader_of([old])
    refused = interrex("ask", "--wait", "1h", "echo", "7")
    assert (refused.returncode, "runs an earlier release" in refused.stderr) == (69, True)
    assert interrex("send", "first").returncode == 0
    state = old.until(lambda state: state["messages"])
    assert (state["messages"], state["errors"]) == (["first"], [])
