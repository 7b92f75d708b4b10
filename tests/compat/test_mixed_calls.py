"""Calls beside old members, which refuse quickly and see no message (`scripts/compat.sh all`)."""

import signal
import subprocess

import pytest
from importers import Importers

from .processes import LIMIT, Member, Program, leader_of
from .releases import BUILDS, RELEASES, ROOT, WITH_GROUPS, WITH_LOCKS, environment
from .stores import Redis

HANDLER = """
const election = new (require('interrex').Election)({ name: 'billing', url: process.argv[1] });
election.handle('echo', (payload) => payload);
election.start().then(() => election.whenLeader()).then(() => console.log('leads'));
process.stdin.resume().on('end', () => election.stop());
"""

# A call that waited would outlast the test.
ASKER = """
const options = { name: 'imports', url: process.argv[1], partitions: 1, label: 'new' };
const group = new (require('interrex').Partitions)({ ...options, heartbeat: 200, timeout: 30000 });
const ask = () => group.ask('acme', 'echo', 7, { timeout: 3600000 }).then(
  (answer) => console.log('answered', answer),
  (error) => console.log(error.code, error.message));
group.handle('echo', (payload) => payload);
group.on('assigned', ask).start().then(ask);
"""


@pytest.mark.parametrize("release", RELEASES[: RELEASES.index(WITH_LOCKS)])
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


def test_a_call_for_a_key_is_refused_while_an_old_member_owns_it(stack, tmp_path):
    store = Redis(stack, tmp_path)
    group = Importers(stack, tmp_path, store.url, 1)
    group.add("old", environment=environment(BUILDS / WITH_GROUPS), timeout=30)
    group.expect(old=1)
    new = Program(stack, ["node", "-e", ASKER, store.url], ROOT)
    new.expect("\n")
    assert new.output.startswith("UNSUPPORTED ")
    assert "the owner runs an earlier release" in new.output
    command = [ROOT / "build/interrex", "ask", "--url", store.url, "--name", "imports"]
    command += ["--key", "acme", "--wait", "1h", "echo", "7"]
    refused = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)
    assert (refused.returncode, "runs an earlier release" in refused.stderr) == (69, True)
    group.expect(old=1)
    group.signal(signal.SIGTERM, "old")
    new.expect("answered 7")
