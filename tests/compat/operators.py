"""Locks, pauses, manual runs, calls and succession notes, which exist since 70fa42d."""

import time

from .processes import LIMIT, PROGRAMS, Member, start, until
from .releases import RELEASES, WITH_LOCKS, environment
from .stores import STORES

SINCE_LOCKS = RELEASES[RELEASES.index(WITH_LOCKS) :]
BACKENDS = ["redis", "postgres", "etcd"]
KEY = "tenant/Zürich 7"
YEAR_2100 = 4_102_444_800_000


class Operator(Member):
    """programs/operator.js, on the packages of `tree`."""

    def __init__(self, store, tree, label):
        command = ["node", PROGRAMS / "operator.js", tree, store.url, label]
        self.label, self.process = label, start(store.stack, command, env=environment(tree))
        assert f'"version": "{self.call("version")}"' in (tree / "package.json").read_text()

    def leading(self):
        until(lambda: self.call("isLeader"))
        return self

    def take(self):
        return self.call("hold", KEY, LIMIT * 1000)

    def runs_a_tick(self):
        return self.call("tick", "export", time.time_ns() // 1_000_000)

    def steering(self):
        fields = ("paused", "pausedUntil", "manual")
        return {row["job"]: {key: row[key] for key in fields} for row in self.call("jobs")}

    def run_now(self, leader):
        def is_done():
            run = self.steering().get("report", {}).get("manual")
            return run and (run["runner"], run["outcome"]) == (leader.label, "done")

        self.call("runNow", "report")
        until(is_done, self.steering)

    def pause(self):
        self.call("pauseJob", "export")
        self.call("pauseJob", "report", {"until": YEAR_2100})
        until(lambda: all(job["paused"] for job in self.steering().values()))

    def expect_succession(self, *facts):
        def last():
            return [
                (each["label"], each["reason"], each["predecessor"])
                for each in self.call("successions")[-1:]
            ]

        until(lambda: last() == [facts], last)


def steering(tree, store):
    """What a leader leaves behind that crashes with a lock, two pauses and a manual run."""
    first = Operator(store, tree, "first").leading()
    second = Operator(store, tree, "second")
    first.call("close")
    assert second.leading().runs_a_tick()
    second.run_now(second)
    second.pause()
    facts = {"jobs": second.steering(), "lockTerm": second.take()}
    second.kill()
    return {**facts, "data": store.dump()}


WRITERS = {f"steering-{backend}": (steering, STORES[backend]) for backend in BACKENDS}
