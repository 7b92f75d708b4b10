"""Writes the fixtures of job ledgers, preferences and groups, which exist since 532043b."""

import json
import signal
import sys

from importers import Importers

from .processes import Member, ask, leader_of
from .releases import environment, run
from .stores import STORES, Redis

PARTITIONS = ["eu", "us", "Zürich"]
KEYS = ["acme", "Zürich", "", 42]
PREFERENCES = {
    "high": {"priority": 1_000_000, "preempt": True},
    "newest": {"successor": "newest", "meta": None},
    "low": {"priority": -7},
    "plain": {},
}


def more_jobs(store):
    """Enough for a second page. Pages do not depend on the backend, so one backend has them."""
    return 200 if isinstance(store, Redis) else 0


def ledger(tree, store):
    jobs = ask("ledger.py", "write", store.url, more_jobs(store), tree=tree)
    return {**jobs, "data": store.dump()}


def preferring_members(store, tree):
    members = [Member(store, tree, "high", **PREFERENCES["high"])]
    leader_of(members)
    members += [Member(store, tree, label, **PREFERENCES[label]) for label in list(PREFERENCES)[1:]]
    members[0].until(lambda state: len(state["members"]) == len(PREFERENCES))
    members[2].call("set_eligible", False)
    return members, members[0].until(lambda state: not state["members"]["low"][1])


def preferences(tree, store):
    members, state = preferring_members(store, tree)
    for member in members:
        member.process.send_signal(signal.SIGSTOP)
    for member in members:
        member.kill()
    facts = {key: state[key] for key in ("token", "leader", "members", "value", "version")}
    return {"data": store.dump(), **facts}


def partitions_of_keys(tree):
    group = f"interrex.Partitions('imports', url='memory:', partitions={PARTITIONS})"
    code = f"import interrex, json; print(json.dumps([*map({group}.partition_of, {KEYS})]))"
    return json.loads(run(sys.executable, "-c", code, env=environment(tree)))


def group(tree, store):
    """What two members leave behind when both crash."""
    importers = Importers(store.stack, store.directory, store.url, len(PARTITIONS))
    for label, weight in (("a", 2), ("b", 1)):
        importers.add(label, environment=environment(tree), partitions=PARTITIONS, weight=weight)
    importers.expect(a=2, b=1)
    importers.freeze("a", "b")
    data = store.dump()
    importers.signal(signal.SIGKILL, "a", "b")
    # A write that was under way may have arrived after the dump.
    copy = type(store)(store.stack, store.directory / "copy")
    copy.load(data)
    checkpoints = {}
    for name in PARTITIONS:
        reader = Member(copy, tree, "reader", name=f"imports/{name}", hidden=True, candidate=False)
        state = reader.until(lambda state: state["version"])
        checkpoints[name] = {"offset": state["value"], "term": state["version"][0]}
    return {"data": data, "checkpoints": checkpoints, "partitionsOfKeys": partitions_of_keys(tree)}


BACKENDS = ["local", "redis", "postgres", "etcd"]
WRITERS = {
    f"{writer.__name__}-{backend}": (writer, STORES[backend])
    for writer in (ledger, preferences, group)
    for backend in BACKENDS
}
