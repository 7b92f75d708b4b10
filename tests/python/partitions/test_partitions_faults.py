"""Groups of real processes under faults that stay and stack, judged by the work that gets done."""

import contextlib
import pathlib
import signal
import socket
import subprocess
import time

import pytest
from importers import PACE, Importers
from private_servers import eventually, free_port
from relay import Relay


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


def far_away(stack, server):
    """The URL of the server, with a round trip of 50 ms."""
    relay = Relay(server.port)
    stack.callback(relay.end)
    relay.delay_s = 0.025
    return server.url.replace(f":{server.port}", f":{relay.port}")


def pooled(stack, server):
    from private_postgres import stepping_down  # Windows cannot import it

    port, settings = free_port(), pathlib.Path(server.directory, "pgbouncer.ini")
    settings.write_text(
        f"[databases]\n* = host={server.directory} port={server.port} user=postgres\n"
        f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n"
        "auth_type = any\npool_mode = transaction\n"
    )
    settings.chmod(0o644)
    command = [*stepping_down(), "/usr/sbin/pgbouncer", "-q", settings]
    stack.callback(stack.enter_context(subprocess.Popen(command)).kill)

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    eventually(listens)
    return f"postgres://postgres@127.0.0.1:{port}/postgres"


def direct(_stack, server):
    return server.url


PLACES = {
    "far Redis": ("redis", far_away),
    "Redis": ("redis", direct),
    "far PostgreSQL": ("postgres", far_away),
    "pooler": ("postgres", pooled),
    "etcd": ("etcd", direct),
}


@pytest.fixture(params=PLACES)
def group(request, stack, tmp_path):
    store, reach = PLACES[request.param]
    server = request.getfixturevalue(f"own_{store}")
    with contextlib.ExitStack() as members:
        group = Importers(members, tmp_path, reach(stack, server), 12)
        if request.param == "far PostgreSQL":
            group.pace = {"profile": "fast"}  # a shorter heartbeat would fill its one connection
        yield group


@pytest.mark.share("far Redis", "pooler")
def test_members_that_stay_frozen_lose_their_partitions_and_get_a_share_on_return(group):
    for label in "abcd":
        group.add(label)
    group.expect(a=3, b=3, c=3, d=3)
    group.add("joiner", "freezes")
    group.said("joiner", "started")
    group.freeze("a", "b")
    group.expect(c=6, d=6)
    group.signal(signal.SIGKILL, "c")
    group.expect(d=12)
    group.signal(signal.SIGCONT, "a", "joiner")
    group.expect(a=4, d=4, joiner=4)
    group.assert_no_checkpoint_went_back()


def test_a_joiner_gets_partitions_only_once_its_event_loop_runs(stack, tmp_path, own_redis):
    group = Importers(stack, tmp_path, own_redis.url, 4)
    lasting = {"timeout": 10}  # so that no pause of this machine ends a leadership
    group.add("a", **lasting)
    group.expect(a=4)
    group.add("joiner", "blocks", **lasting)
    started = group.said("joiner", "started")
    group.until(lambda: len(group.workers(started["at"] + 2)) == 4)
    assert len(group.lines("begin")) == 4
    group.unblock("joiner")
    group.expect(a=2, joiner=2)


def test_on_a_directory_a_frozen_member_keeps_its_partitions_and_gets_no_more(stack, tmp_path):
    group = Importers(stack, tmp_path, f"local://{tmp_path}/elections", 6)
    # One at a time: after simultaneous joins, shares can look even while a partition still moves.
    for count, label in enumerate("abc", 1):
        group.add(label)
        group.expect(**dict.fromkeys("abc"[:count], 6 // count))
    with group.frozen_with_lock("b", tmp_path / "elections/interrex/imports/lock"):
        pass  # it stays frozen, between two writes
    group.signal(signal.SIGTERM, "c")
    since = group.said("c", "ended")["at"]
    group.until(lambda: list(group.workers(since).values()) == ["a"] * 4)
    group.signal(signal.SIGCONT, "b")
    group.expect(a=3, b=3)


def test_on_a_directory_a_freeze_during_a_write_is_reported_and_a_kill_ends_it(stack, tmp_path):
    group = Importers(stack, tmp_path, f"local://{tmp_path}/elections", 6)
    for label in "abc":
        group.add(label)
    group.expect(a=2, b=2, c=2)
    with group.frozen_with_lock("b", tmp_path / "elections/interrex/imports/lock"):
        group.signal(signal.SIGKILL, "c")
        cause = "imports/lock is held by another process that is making no progress"
        group.until(lambda: cause in (tmp_path / "a.log").read_text())
        group.signal(signal.SIGKILL, "b")
    group.expect(a=6)
    group.assert_no_checkpoint_went_back()


@pytest.mark.parametrize("profile", ["fast", "steady"])
def test_another_list_that_joins_during_a_restart_never_works_beside_the_first(
    stack, tmp_path, own_redis, profile
):
    group = Importers(stack, tmp_path, own_redis.url, 4)
    group.pace = PACE | {"takeover": None, "profile": profile}
    group.add("a")
    group.add("b")
    group.expect(a=2, b=2)
    own_redis.kill()
    group.add("other", partitions=["eu", "us"], successor="newest")
    time.sleep(PACE["timeout"])
    own_redis.restart()
    refused = group.until(lambda: group.lines("refused"))[0]
    assert refused["code"] == "MISMATCH"
    # On a starved machine the first list may return too late, and is then the one that stops.
    if refused["who"] == "other":
        assert not group.lines("begin", "other")
        group.expect(a=2, b=2)
    else:
        since = max(group.said(label, "ended")["at"] for label in "ab")
        group.until(lambda: group.workers(since) == {"eu": "other", "us": "other"})


def test_frozen_members_with_another_list_block_nobody_and_stop_on_return(
    stack, tmp_path, own_redis
):
    group = Importers(stack, tmp_path, own_redis.url, 2)
    group.add("before", partitions=["eu", "us", "asia"])
    group.said("before", "work")
    group.freeze("before")
    group.add("after")
    group.expect(after=2)
    thawed = time.monotonic()
    group.signal(signal.SIGCONT, "before")
    assert group.said("before", "refused")["code"] == "MISMATCH"
    assert not group.lines("begin", "before", since=thawed)
    group.expect(after=2)


@pytest.mark.long
def test_with_newest_a_deploy_moves_each_partition_once(stack, tmp_path, own_redis):
    group = Importers(stack, tmp_path, own_redis.url, 12)
    members = list("abc")
    for label in members:
        group.add(label, successor="newest")
    group.expect(**dict.fromkeys(members, 4))
    time.sleep(21 * PACE["timeout"])  # until then, joiners are taken for the group's start
    since = time.monotonic()
    for label in "abc":
        group.add(f"{label}2", successor="newest")
        group.said(f"{label}2", "started")
        time.sleep(PACE["timeout"])
        group.signal(signal.SIGTERM, label)
        members[members.index(label)] = f"{label}2"
        group.expect(**dict.fromkeys(members, 4))
    assert sorted(line["partition"] for line in group.lines("begin", since=since)) == [*range(12)]


def test_a_paused_member_with_another_list_is_waited_for_by_its_own_timeout(
    stack, tmp_path, own_redis
):
    group = Importers(stack, tmp_path, own_redis.url, 2)
    group.add("patient", timeout=30)
    group.expect(patient=2)
    group.freeze("patient")
    group.add("other", partitions=4)
    time.sleep(5 * PACE["timeout"])
    group.signal(signal.SIGCONT, "patient")
    assert group.said("other", "refused")["code"] == "MISMATCH"
    assert not group.lines("begin", "other")
    group.expect(patient=2)
