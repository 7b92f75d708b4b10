"""Notes of problems and of locks beside 8bb99ec, which has neither, for `scripts/compat.sh all`."""

import json

import pytest

from .operators import BACKENDS, KEY
from .processes import until
from .releases import BUILDS, ROOT, WITH_FEEDS
from .stores import STORES
from .workers import Worker, interrex

OLD = BUILDS / WITH_FEEDS
META = {"zone": "Zürich"}


@pytest.fixture(params=BACKENDS, ids=lambda backend: f"{backend}-{WITH_FEEDS}")
def store(request, stack, tmp_path):
    return STORES[request.param](stack, tmp_path)


def rows(store, verb):
    asked = interrex(store, verb, "--json")
    assert asked.returncode in (0, 1), asked.stderr
    return [json.loads(line) for line in asked.stdout.splitlines()]


def problems(store):
    return [(row["kind"], row["name"]) for row in rows(store, "check")]


def test_a_note_leaves_the_rest_of_a_row_readable(store):
    new = Worker(store, ROOT, "new", work=["poll"], meta=META).leading()
    new.call("fail", "poll")
    [(kind, name)] = noted = until(lambda: problems(store))
    assert (kind, "Work.poll" in name) == ("work-failing", True)

    # It would name `poll` if the note hid the list of work from it.
    old = Worker(store, OLD, "old", work=["poll", "sweep"])
    assert "Work.sweep" in old.conflict()
    assert [row["meta"] for row in old.call("members") if row["label"] == "new"] == [META]
    assert problems(store) == noted

    new.call("resign")
    old.leading()
    assert problems(store) == noted  # a note outlasts its leadership
    new.call("close")
    until(lambda: not problems(store))


def test_an_old_leaders_failed_job_is_a_problem_until_it_recovers(store):
    old = Worker(store, OLD, "old", work=["poll"]).leading()
    old.succeed_and_fail(1)
    until(lambda: problems(store) == [("job-failed", "export")])
    old.call("tick", 3)
    until(lambda: not problems(store))


def test_a_summary_of_older_failures_leaves_the_history_readable(store):
    new = Worker(store, ROOT, "new").leading()
    new.succeed_and_fail(1)
    for tick in range(3, 26):  # more than the history keeps
        assert new.call("tick", tick, "no disk") == "no disk"
    until(lambda: new.history()[0]["lastFailure"]["tick"] == 25)
    old, before = Worker(store, OLD, "old"), new.history()
    new.call("close")
    assert old.leading().history() == before
    assert old.call("tick", 26) == 1
    until(lambda: not problems(store))


def test_a_lock_with_its_key_stored_excludes_an_old_member_until_it_is_released(store):
    new, old = Worker(store, ROOT, "new"), Worker(store, OLD, "old")
    term = new.take()
    until(lambda: [row["key"] for row in rows(store, "locks") if row["since"]] == [KEY])
    assert old.call("lockHolder", KEY)["label"] == "new"
    assert old.call("hold", KEY, 0) is None

    assert interrex(store, "locks", "--release", KEY).returncode == 0
    assert not new.call("holds")
    assert old.take() > term
    # The earlier holder's note is not taken for this one's.
    [row] = until(lambda: rows(store, "locks"))
    assert (row["key"][0], row["holder"]["label"], row["since"]) == ("~", "old", None)


def test_an_old_members_lock_is_refused_and_freed_by_stopping_it(store):
    old, new = Worker(store, OLD, "old"), Worker(store, ROOT, "new")
    term = old.take()
    [row] = until(lambda: rows(store, "locks"))  # etcd lists it from its first heartbeat
    for key in (KEY, row["key"]):
        asked = interrex(store, "locks", "--release", key)
        assert asked.returncode == 69
        assert "old runs version 0.5 or older" in asked.stderr
        assert "stop that process" in asked.stderr
    assert old.call("holds")
    assert new.call("hold", KEY, 0) is None
    old.process.terminate()
    assert new.take() > term
