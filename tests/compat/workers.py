"""Feeds, steady leases, job histories and lists of supervised work, which exist since 8bb99ec."""

import json

from .operators import Operator
from .processes import PROGRAMS, start, until
from .releases import RELEASES, WITH_FEEDS, environment
from .stores import Redis

SINCE_FEEDS = RELEASES[RELEASES.index(WITH_FEEDS) :]
FEEDS = ["number", "string", "bigint"]


class Worker(Operator):
    """programs/worker.js, on the packages of `tree`."""

    program = "worker.js"

    def __init__(self, store, tree, label, **settings):
        settings = {"url": store.url, "label": label, "timeout": 5000, **settings}
        command = ["node", PROGRAMS / self.program, tree, json.dumps(settings)]
        self.label, self.process = label, start(store.stack, command, env=environment(tree))
        self.call("isLeader")  # it answers once it has joined

    def expect_events(self, count):
        """Each feed has added a job for each of these events, once."""
        until(lambda: all([feed, count - 1] in self.call("queued") for feed in FEEDS))
        assert sorted(self.call("queued")) == [[f, n] for f in sorted(FEEDS) for n in range(count)]

    def history(self):
        fields = ("lastSuccess", "lastFailure", "recent")
        return [{key: job[key] for key in fields} for job in self.call("jobs")]

    def succeed_and_fail(self, tick):
        """Runs this tick and fails the next. Returns the `lastSuccess` that the first was given."""
        seen = self.call("tick", tick)
        assert self.call("tick", tick + 1, "no disk in Zürich") == "no disk in Zürich"
        until(lambda: (self.history()[0]["lastFailure"] or {}).get("tick") == tick + 1)
        return seen

    def conflict(self):
        return until(lambda: self.call("get", "jobConflict"))


def work(tree, store):
    """What a steady leader leaves behind that crashes with feeds, a job and supervised work."""
    steady = {"profile": "steady", "timeout": 3000}
    old = Worker(store, tree, "old", work=["poll"], **steady).leading()
    old.call("feed", store.server.port, 2)
    old.expect_events(2)
    old.succeed_and_fail(1)
    standby = Worker(store, tree, "standby", work=["sweep"], **steady)
    standby.conflict()  # by then the leader has listed its work
    standby.call("close")
    facts = {"history": old.history(), "term": old.call("get", "term")}
    old.kill()
    return {**facts, "data": store.dump()}


WRITERS = {"work-redis": (work, Redis)}
