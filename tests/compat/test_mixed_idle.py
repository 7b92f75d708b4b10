"""An idle member beside the previous release, whose members are never idle."""

import json
import time

import pytest

from .operators import BACKENDS
from .processes import PROGRAMS, Member, start, until
from .releases import ROOT, environment
from .stores import STORES

TIMEOUT_S = 1.5


class Quiet(Member):
    """programs/idle.js, on the packages of `tree`."""

    def __init__(self, store, tree, label, **settings):
        pace = {"profile": "steady", "heartbeat": 200, "timeout": int(TIMEOUT_S * 1000)}
        settings = {"url": store.url, "label": label, **pace, **settings}
        command = ["node", PROGRAMS / "idle.js", tree, json.dumps(settings)]
        self.label, self.process = label, start(store.stack, command, env=environment(tree))
        self.call("shown")  # it answers once it has joined

    def leads(self):
        return self.call("shown")["role"] == "leader"


@pytest.mark.parametrize("backend", BACKENDS)
def test_an_old_member_gets_the_leadership_and_keeps_it(backend, old_tree, stack, tmp_path):
    store = STORES[backend](stack, tmp_path)
    web = Quiet(store, ROOT, "web", priority=5, preempt=True, meta={"zone": "a"})
    until(web.leads)
    Quiet(store, ROOT, "bare")
    old = Quiet(store, old_tree, "old", preempt=True)
    until(old.leads)
    assert old.call("metas") == [{"zone": "a"}, None, None]

    time.sleep(4 * TIMEOUT_S)  # a preemption takes three timeouts
    assert not web.leads()
    web.call("isLeader")
    until(web.leads)
