"""On etcd, the previous release refuses a record that is renewed without a write."""

import os
import re
import time

import pytest

from .processes import Member, leader_of, until
from .releases import ROOT, run
from .stores import Etcd

LEASE = 3
OPTIONS = {"profile": "steady", "heartbeat": 1, "timeout": LEASE, "links": "off"}


def roll_back_as_documented(store):
    page = (ROOT / "core/medium/etcd/README.md").read_text()
    (commands,) = re.findall(r"(?s)### Rolling back.*?```sh\n(.*?)```", page)
    endpoints = {"ETCDCTL_ENDPOINTS": f"127.0.0.1:{store.server.port}"}
    run("sh", "-ec", commands, env=os.environ | endpoints)


@pytest.mark.parametrize("ending", ["stop", "crash"])
def test_an_old_member_leads_only_after_the_new_one(old_tree, ending, stack, tmp_path):
    store = Etcd(stack, tmp_path)
    new = leader_of([Member(store, ROOT, "new", **OPTIONS)])
    new.call("publish", "kept")
    token = new.state()["token"]
    until(lambda: "beacon" in store.dump()["interrex/record/billing"])

    old = Member(store, old_tree, "old", **OPTIONS)
    old.until(lambda state: len(state["members"]) == 2)
    time.sleep(3 * LEASE)
    assert old.state()["first_token"] is None
    assert new.state()["token"] == token
    old.call("stop")

    if ending == "stop":
        new.call("stop")
    else:
        new.kill()
        roll_back_as_documented(store)
    state = leader_of([Member(store, old_tree, "rolled back", **OPTIONS)]).state()
    assert state["token"][0] > token[0]
    assert state["value"] == "kept"
