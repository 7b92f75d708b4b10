"""Writes the previous release's stored fixtures by running it."""

import contextlib
import json
import signal
import sys
import tempfile
from pathlib import Path

from . import (
    feeds,
    idle,
    marks,
    operators,
    previous,
    recovery,
    sources,
    stored_jobs_and_groups,
    workers,
)
from .processes import PROGRAMS, Member, ask, leader_of, until
from .releases import HERE, PREVIOUS, environment, run
from .stores import STORES, Postgres, Redis, RedisMajority

VALUE = {"plan": ["α", 'a "quoted"\nline', None, True, 1.5], "cursor": 2**53 - 1}
TERM, INCARNATION = 41, "0123456789abcdef" * 2
RAISE_FENCE = f"SELECT interrex_fence('stock', '{TERM}-{INCARNATION}')"
NAMESPACE = "staging"
NOON = "2020-06-10T12:00:00+00:00"


def future_clock(directory):
    """New terms start at the clock, so only a term from the future shows that it was restored."""
    library = directory / "future.so"
    run("cc", "-shared", "-fPIC", PROGRAMS / "future.c", "-o", library)
    return {"LD_PRELOAD": library}


def election(tree, store):
    """The state that three members leave behind when all of them crash."""
    clock = None if store.has_server else future_clock(store.directory)
    members = [Member(store, tree, label, clock, candidate=label != "c") for label in "abc"]
    leader = leader_of(members)
    state = leader.until(lambda state: len(state["members"]) == 3)
    if store.has_value:
        leader.call("publish", "replaced")
        leader.call("publish", VALUE)
        for member in members:
            member.expect(value=VALUE)
        state = leader.until(lambda state: state["version"] == [state["token"][0], 2])
    if not store.has_server:  # so that the highest term is not also the value's
        leader.call("resign")
        state = leader_of(members).expect(version=state["version"])
    if isinstance(store, RedisMajority):
        # While the servers differ, what a reader sees depends on which of them answer first.
        until(lambda: len({keys["interrex:{billing}"]["term"] for keys in store.dump()}) == 1)
    # All are stopped first, or a survivor would take over from the first one killed.
    for member in members:
        member.process.send_signal(signal.SIGSTOP)
    for member in members:
        member.kill()
    facts = {key: state[key] for key in ("token", "leader", "members", "value", "version")}
    return {"data": store.dump(), **facts}


def python(tree, code):
    return run(
        sys.executable, "-c", f"from interrex import Token, fence\n{code}", env=environment(tree)
    )


def cron(tree, store):
    assert ask("cron.js", tree, store.url, NOON) == []
    return {"data": store.dump()}


def celery(tree, store):
    assert ask("beat.py", store.url, NOON, tree=tree) == []
    return {"data": store.dump()}


def queue(tree, store):
    return {**ask("queue.js", tree, store.url), "data": store.dump()}


def queue_in_namespace(tree, store):
    return {**ask("queue.js", tree, store.url, NAMESPACE), "data": store.dump()}


def postgres_queue(tree, store):
    store.server.say(python(tree, "print(fence.sql.postgres)"))
    added = ask("queue.js", tree, store.url)
    # BullMQ's own tables hold nothing of ours that the fixture on Redis lacks.
    store.server.say("DROP SCHEMA bullmq CASCADE")
    return {"register": added["register"], "token": added["token"], "data": store.dump()}


def redis_fence(tree, store):
    client, token = f"redis.from_url({store.url!r})", f"Token({TERM}, {INCARNATION!r})"
    for resource in ("stock", "{shop}:stock"):
        python(tree, f"import redis; fence.redis.run({client}, {resource!r}, {token})")
    return {"data": store.dump()}


def postgres_fence(tree, store):
    store.server.say(python(tree, "print(fence.sql.postgres)") + RAISE_FENCE)
    return {"data": store.dump()}


def mysql_fence(tree, _store):
    schema = python(tree, "print(fence.sql.mysql)")
    [row] = ask("mariadb.js", schema, RAISE_FENCE, "SELECT * FROM interrex_fences")[-1]
    return {"data": [*schema.splitlines(), f"INSERT INTO interrex_fences VALUES {tuple(row)}"]}


def raftq(tree, _store):
    return {"data": ask("raftq.js", tree, "null", json.dumps(VALUE))["saved"], "value": VALUE}


INTEGRATIONS = {
    "ticks-cron": (cron, Redis),
    "ticks-celery": (celery, Redis),
    "fence-queue": (queue, Redis),
    "fence-queue-namespace": (queue_in_namespace, Redis),
    "fence-queue-postgres": (postgres_queue, Postgres),
    "fence-redis": (redis_fence, Redis),
    "fence-postgres": (postgres_fence, Postgres),
    "fence-mysql": (mysql_fence, None),
    "raftq": (raftq, None),
}


def write(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text + "\n")
    print(f"wrote {file.relative_to(HERE)}", flush=True)


def main():
    tree = previous.build()
    writers = {backend: (election, store) for backend, store in STORES.items()} | INTEGRATIONS
    for kind in (stored_jobs_and_groups, operators, workers, sources, recovery, marks, feeds, idle):
        writers |= kind.WRITERS
    for name, (writer, kind) in writers.items():
        file = HERE / f"stored/{PREVIOUS}/{name}.json"
        if file.exists():  # identifiers are random, so a rewrite would only add noise
            continue
        with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
            fixture = writer(tree, kind and kind(stack, Path(directory)))
        write(file, json.dumps(fixture, indent=2, sort_keys=True))
    run("prettier", "--write", HERE / "stored" / PREVIOUS)


if __name__ == "__main__":
    main()
