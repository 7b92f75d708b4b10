"""Old and new members agree on a table large enough for change logs and departure notices."""

import pytest

from .processes import Member, leader_of
from .releases import BUILDS, RELEASES, ROOT
from .stores import Etcd, Redis


@pytest.mark.parametrize("backend", [Redis, Etcd])
def test_members_agree_on_a_large_table(stack, tmp_path, backend):
    store = backend(stack, tmp_path)
    trees = [ROOT, ROOT, BUILDS / RELEASES[1]]
    members = {f"m{n}": Member(store, trees[n % 3], f"m{n}") for n in range(20)}

    def agree():
        table = {}
        for label, member in members.items():
            state = member.until(lambda state, label=label: label in state["members"])
            table[label] = state["members"][label]
        for member in members.values():
            assert not member.expect(members=table)["errors"]

    agree()
    for label in ("m0", "m2", "m1"):
        members[label].call("set_meta", {"changed": label})
    agree()
    if backend is Redis:
        assert store.client.exists("interrex:{billing}:log")
    for label in ("m3", "m5", "m4"):
        members.pop(label).call("stop")
    agree()
    members.pop(leader_of(members.values()).label).kill()
    agree()
