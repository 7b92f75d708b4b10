"""This checkout opens what the releases stored. renew.py shows how each fixture was written."""

import json

import psycopg
import pytest

from interrex import Token, fence

from .processes import ask
from .releases import RELEASES, ROOT, SINCE_POSTGRES_FEEDS, SINCE_QUEUES
from .renew import INCARNATION, NAMESPACE, TERM
from .stored_elections import check_reading, check_succession, fixture
from .stores import STORES, Kubernetes, Postgres, Redis, ReplayedKubernetes, backends

later_releases = pytest.mark.parametrize("release", RELEASES[1:])

# Against the stored token: an older term, another incarnation, the same token, a newer term.
TOKENS = [
    Token(TERM - 1, INCARNATION),
    Token(TERM, "f" * 32),
    Token(TERM, INCARNATION),
    Token(TERM + 1, "f" * 32),
]
WRITES = [f"SELECT interrex_fence('stock', '{term}-{whose}')" for term, whose in TOKENS]
TWO_DAYS_LATER = "2020-06-12T12:00:00+00:00"


@pytest.fixture
def restore(release, stack, tmp_path):
    def restore(kind, name):
        store, old = kind(stack, tmp_path), fixture(release, name)
        store.load(old["data"])
        return store, old

    return restore


@pytest.mark.parametrize(
    ("release", "backend"),
    [(one, backend) for one in RELEASES for backend in backends(one) if backend != "kubernetes"],
)
def test_an_election_continues(restore, backend):
    store, old = restore(STORES[backend], backend)
    if store.has_server:
        with store.members_alive():
            check_reading(store, old)
    check_succession(store, old)


@later_releases
def test_kubernetes_leases_are_read(restore):
    check_reading(*restore(ReplayedKubernetes, "kubernetes"))


@pytest.mark.long
@later_releases
def test_kubernetes_leases_continue_on_a_real_api_server(restore):
    store, old = restore(Kubernetes, "kubernetes")
    check_reading(store, old)
    check_succession(store, old)


@later_releases
def test_cron_catches_up_on_the_missed_tick_only(restore):
    store, _ = restore(Redis, "ticks-cron")
    assert ask("cron.js", ROOT, store.url, TWO_DAYS_LATER) == ["daily"]


@later_releases
def test_celery_sends_the_overdue_task_only(restore):
    store, _ = restore(Redis, "ticks-celery")
    assert ask("beat.py", store.url, TWO_DAYS_LATER) == ["daily"]


@later_releases
def test_raftq_restores_its_data(release):
    old = fixture(release, "raftq")
    assert ask("raftq.js", ROOT, json.dumps(old["data"]))["data"] == old["value"]


@later_releases
def test_a_fenced_queue_keeps_its_register_slots_and_origins(restore):
    store, old = restore(Redis, "fence-queue")
    assert store.client.get(old["register"]) == old["token"]
    new = ask("queue.js", ROOT, store.url)
    assert new["origins"] == old["origins"]
    assert store.client.get(old["register"]) == new["token"] != old["token"]


@pytest.mark.parametrize("release", SINCE_POSTGRES_FEEDS)
def test_a_queue_in_a_namespace_keeps_its_register(restore):
    store, old = restore(Redis, "fence-queue-namespace")
    assert store.client.get(old["register"]) == old["token"]
    new = ask("queue.js", ROOT, store.url, NAMESPACE)
    assert store.client.get(old["register"]) == new["token"] != old["token"]


@pytest.mark.parametrize("release", SINCE_QUEUES)
def test_a_queue_on_postgres_keeps_its_register(restore):
    store, old = restore(Postgres, "fence-queue-postgres")

    def registers():
        return store.server.say("SELECT resource, term FROM interrex_fences").split("|")

    assert registers() == [old["register"], old["token"].split("-")[0]]
    new = ask("queue.js", ROOT, store.url)
    assert registers() == [old["register"], new["token"].split("-")[0]]
    assert len(new["origins"]) == 1
    store.server.say("UPDATE interrex_fences SET term = term * 2")
    assert ask("queue.js", ROOT, store.url)["error"] == "FENCED"


@later_releases
@pytest.mark.parametrize("resource", ["stock", "{shop}:stock"])
def test_a_redis_fence_holds(restore, resource):
    store, _ = restore(Redis, "fence-redis")
    for token in TOKENS[:2]:
        with pytest.raises(fence.FencedError):
            fence.redis.run(store.client, resource, token)
    for token in TOKENS[2:]:
        assert fence.redis.run(store.client, resource, token, "return 1") == 1


@later_releases
def test_a_postgres_fence_holds_after_its_sql_is_run_again(restore):
    store, _ = restore(Postgres, "fence-postgres")
    with psycopg.connect(store.url, autocommit=True) as connection:
        connection.execute(fence.sql.postgres)
        for write in WRITES[:2]:
            with pytest.raises(psycopg.Error) as refused:
                connection.execute(write)
            assert isinstance(fence.refusal(refused.value), fence.FencedError)
        for write in WRITES[2:]:
            assert connection.execute(write).fetchone() == (True,)


@later_releases
def test_a_mysql_fence_holds_after_its_sql_is_run_again(release):
    old = "\n".join(fixture(release, "fence-mysql")["data"])
    # The SQL leaves an existing function in place, and it is this checkout's that is under test.
    results = ask("mariadb.js", old, "DROP FUNCTION interrex_fence", fence.sql.mysql, *WRITES)
    assert results[3:] == ["IRX01", "IRX01", [[1]], [[1]]]
