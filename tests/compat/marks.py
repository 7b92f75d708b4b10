"""A job ledger's marks for the jobs of crashed standbys, removed jobs and made-up ticks."""

from .processes import until
from .recovery import HOUR, record
from .sources import Service
from .stores import Redis

YEAR = 365 * 24 * HOUR


def page(store):
    return store.client.hget("interrex:{shop.cron}", "value") or ""


def problems(service):
    return [(it["kind"], it["name"]) for it in service.call("problems")]


def leader_with(store, tree, job):
    leader = Service(store, tree, job).leading()
    leader.call("add", job, YEAR)
    until(lambda: any(row["job"] == job and row["schedule"] for row in leader.call("jobs")))
    return leader


def standby_with_a_failed_job(store, leaders_tree, standbys_tree):
    """Returns a leader that lacks the job `legacy`, and a standby that has it."""
    owner = Service(store, standbys_tree, "owner").leading()
    owner.call("fail", "legacy", 50 * YEAR)
    owner.call("add", "legacy", YEAR)
    until(lambda: record(owner, "legacy")["schedule"])
    owner.call("close")

    leader = leader_with(store, leaders_tree, "other")
    standby = Service(store, standbys_tree, "standby")
    standby.call("add", "legacy", YEAR)
    until(lambda: '"crashed":' in page(store), lambda: page(store))
    return leader, standby


def crashed_and_removed(tree, store):
    """A standby crashes with a failed job, and the leader removes one with a long grace."""
    leader, standby = standby_with_a_failed_job(store, tree, tree)
    standby.kill()
    leader.call("add", "sync", YEAR, {"grace": 50 * YEAR})
    until(lambda: any(row["job"] == "sync" and row["schedule"] for row in leader.call("jobs")))
    leader.call("remove", "sync")
    until(lambda: '"removed":' in page(store), lambda: page(store))
    leader.kill()
    return {"data": store.dump()}


def made_up(tree, store):
    """A manual run makes up for a tick that has failed."""
    leader = Service(store, tree, "old").leading()
    leader.call("fail", "report", 50 * YEAR)
    leader.call("add", "report", YEAR)
    until(lambda: record(leader, "report")["schedule"])
    leader.call("runNow", "report", {"tick": 50 * YEAR})
    until(lambda: '"madeUp":' in page(store), lambda: page(store))
    facts = {"record": record(leader, "report")}
    leader.kill()
    return {**facts, "data": store.dump()}


WRITERS = {"marks-redis": (crashed_and_removed, Redis), "made-up-redis": (made_up, Redis)}
