"""This checkout opens the job ledgers, preferences and groups that the releases stored."""

import pytest
from importers import Importers

from .processes import Member, ask, leader_of
from .releases import RELEASES, ROOT, SINCE_POSTGRES_FEEDS, WITH_GROUPS, environment
from .stored_elections import check_reading, fixture, rows_of
from .stored_jobs_and_groups import (
    BACKENDS,
    PARTITIONS,
    PREFERENCES,
    more_jobs,
    partitions_of_keys,
    preferring_members,
)
from .stores import STORES, Redis

pytestmark = pytest.mark.parametrize("release", RELEASES[RELEASES.index(WITH_GROUPS) :])
each_backend = pytest.mark.parametrize("backend", BACKENDS)


@pytest.fixture
def restore(release, backend, stack, tmp_path):
    def restore(kind):
        store, old = STORES[backend](stack, tmp_path), fixture(release, f"{kind}-{backend}")
        store.load(old["data"])
        return store, old

    return restore


@each_backend
def test_a_job_ledger_keeps_its_records_and_repeats_only_the_retry(restore, release):
    store, old = restore("ledger")
    new = ask("ledger.py", "resume", store.url, more_jobs(store))
    assert new["again"] == dict.fromkeys(old["jobs"]) | {"retried": 2}
    assert new["following"] == [1] * len(old["jobs"])
    del new["jobs"]["retried"], old["jobs"]["retried"]
    crashed = old["jobs"]["crashed"]
    for run in (crashed, *crashed.get("recent", [])):
        run["outcome"] = "interrupted"
    failure = new["jobs"]["failed"]["last_failure"]
    if failure and release not in SINCE_POSTGRES_FEEDS:
        assert failure.pop("at") > 0  # these releases stored it, but did not list it
    fields = old["jobs"]["done"].keys()  # a release may add others
    assert {job: {key: row[key] for key in fields} for job, row in new["jobs"].items()} == old[
        "jobs"
    ]


@each_backend
def test_members_keep_their_priorities_and_metadata(restore):
    store, old = restore("preferences")
    with store.members_alive():
        check_reading(store, old)
        observer = Member(store, ROOT, "observer", hidden=True, candidate=False, timeout=600)
        observer.expect(members=old["members"])
        assert observer.call("priorities")["priorities"] == {
            label: options.get("priority", 0) for label, options in PREFERENCES.items()
        }
        observer.kill()
    assert leader_of([Member(store, ROOT, "new")]).state()["token"][0] > old["token"][0]


def test_preferences_are_written_as_the_release_wrote_them(release, stack, tmp_path):
    """No API shows another member's `preempt` or `successor`, so the rows are compared."""
    store = Redis(stack, tmp_path)
    preferring_members(store, ROOT)
    old = fixture(release, "preferences-redis")
    assert rows_of(store.dump(), "billing") == rows_of(old["data"], "billing")


@each_backend
def test_a_group_resumes_at_its_checkpoints(restore):
    store, old = restore("group")
    group = Importers(store.stack, store.directory, store.url, len(PARTITIONS))
    group.add("new", environment=environment(ROOT), partitions=PARTITIONS)
    group.expect(new=len(PARTITIONS))
    first = {line["partition"]: line for line in reversed(group.lines("begin"))}
    for name, checkpoint in old["checkpoints"].items():
        assert first[name]["offset"] == checkpoint["offset"] > 0
        assert first[name]["term"] > checkpoint["term"]


def test_keys_stay_in_their_partitions(release):
    assert partitions_of_keys(ROOT) == fixture(release, "group-redis")["partitionsOfKeys"]
