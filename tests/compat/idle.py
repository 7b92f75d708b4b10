"""The rows of idle members, which exist since 0323851."""

import json

from .processes import PROGRAMS, Member, start, until
from .releases import environment
from .stores import Redis

TIMEOUT_S = 1.5
PRIORITY = 5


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


def idle_leader(tree, store):
    """What a leader leaves behind that crashes before it has used its leadership."""
    web = Quiet(store, tree, "web", priority=PRIORITY, preempt=True)
    until(web.leads)
    web.kill()
    return {"data": store.dump()}


WRITERS = {"idle-redis": (idle_leader, Redis)}
