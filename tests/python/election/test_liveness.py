"""Members that fall silent and stay so leave the member list, on real processes and servers."""

import contextlib
import pathlib
import re
import signal
import sys
import time

import pytest
from conftest import RedisServer, eventually, free_port

from interrex import Election

PACE = {"heartbeat": 0.2, "timeout": 1}
SLOW = 60  # seconds: only a hang takes this long

MEMBER = """
    import sys
    from interrex import Election

    name, label, url, protocol, count = sys.argv[1:]
    elections = [
        Election(f"{name}-{n}" if n else name, label=label, url=url, protocol=protocol,
                 heartbeat=0.2, timeout=1)
        for n in range(int(count))
    ]
    for election in elections:
        election.start()
    print("started")
    sys.stdin.read()
"""


@contextlib.contextmanager
def between_writes(url, name):
    """On a directory, a process that is frozen during a write blocks all other writes."""
    if not url.startswith("local:") or sys.platform == "win32":
        yield
        return
    import fcntl

    with open(f"{url.removeprefix('local://')}/interrex/{name}/lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def minimal_acl(server):
    """The URL of a user with the ACL that the manual prints."""
    page = (pathlib.Path(__file__).parents[3] / "docs/stores/redis.md").read_text()
    assert server.call(*re.search(r"(?m)^ACL SETUSER .*", page)[0].split()) == "+OK"
    return server.url.replace("//", "//interrex:password@")


@pytest.fixture
def three_redis(tmp_path):
    with contextlib.ExitStack() as stack:
        servers = []
        for name in "abc":
            (tmp_path / name).mkdir()
            servers.append(RedisServer(tmp_path / name))
            stack.callback(servers[-1].end)
        yield f"redis+quorum://{','.join(f'127.0.0.1:{it.port}' for it in servers)}"


@pytest.fixture
def urls(request, tmp_path):
    """One URL for each of five members."""
    place = request.param.removesuffix(" quorum")
    if place == "peers":
        peers = [f"127.0.0.1:{free_port()}" for _ in range(5)]
        return [f"peers://{','.join(peers)}?self={peer}" for peer in peers]
    if place == "redis+quorum":
        return [request.getfixturevalue("three_redis")] * 5
    if place == "local":
        return [f"local://{tmp_path}/elections"] * 5
    server = request.getfixturevalue(f"own_{place}")
    return [minimal_acl(server) if place == "redis" else server.url] * 5


def labels(election):
    return sorted(member.label for member in election.members())


def join(programs, name, label, url, protocol="lease", count=1):
    return programs(MEMBER, name, label, url, protocol, str(count))


def leader_among(election, labels):
    seen = []
    eventually(
        lambda: seen.append(getattr(election.leader, "label", "")) or seen[-1] in labels, SLOW
    )
    return seen[-1]


PLACES = ["redis", "postgres", "local", "redis quorum", "etcd", "peers", "redis+quorum"]


@pytest.mark.parametrize("urls", PLACES, indirect=True)
@pytest.mark.share("redis", "etcd", "peers")
def test_silent_standbys_leave_the_list_and_return(request, programs, name, urls):
    protocol = "quorum" if "redis quorum" in request.node.name else "lease"
    own = Election(name, label="own", url=urls[0], protocol=protocol, **PACE)
    others = dict(zip("abcd", urls[1:], strict=True))
    others = {label: join(programs, name, label, url, protocol) for label, url in others.items()}
    with own:
        eventually(lambda: labels(own) == [*"abcd", "own"], SLOW)
        leader = leader_among(own, labels(own))
        # On a directory a frozen leader stays.
        silent = [label for label in "abc" if label != leader][:2]
        with between_writes(urls[0], name):
            for label in silent:
                others[label].signal(signal.SIGSTOP)
                eventually(others[label].is_paused)
        eventually(lambda: labels(own) == sorted({*"abcd", "own"} - {*silent}), SLOW)
        for label in silent:
            others[label].signal(signal.SIGCONT)
        eventually(lambda: labels(own) == [*"abcd", "own"], SLOW)


@pytest.mark.parametrize("urls", [it for it in PLACES if it != "local"], indirect=True)
@pytest.mark.share("postgres", "redis quorum")
def test_leaders_that_stay_frozen_leave_the_list(request, programs, name, urls):
    protocol = "quorum" if "redis quorum" in request.node.name else "lease"
    own = Election(name, label="own", url=urls[0], protocol=protocol, candidate=False, **PACE)
    others = dict(zip("abcd", urls[1:], strict=True))
    others = {label: join(programs, name, label, url, protocol) for label, url in others.items()}
    with own:
        for _ in range(2):
            eventually(lambda: labels(own) == [*others, "own"], SLOW)
            others.pop(leader_among(own, others)).signal(signal.SIGSTOP)
        eventually(lambda: labels(own) == [*others, "own"], SLOW)
        assert leader_among(own, others)


def test_a_process_gives_one_sign_for_all_its_elections(programs, name, own_redis):
    def published():
        lua = "return string.match(redis.call('INFO', 'commandstats'), 'publish:calls=(%d+)') + 0"
        return int(own_redis.call("EVAL", lua, "0")[1:])

    # The long timeout keeps the leader through any pause of this machine.
    lasting = {"url": own_redis.url, "heartbeat": 0.2, "timeout": 20}
    leaders = [Election(f"{name}-{n}" if n else name, **lasting) for n in range(20)]
    try:
        for leader in leaders:
            leader.start()
        eventually(lambda: all(leader.is_leader() for leader in leaders))
        standby = join(programs, name, "standby", own_redis.url, count=20)
        assert standby.line() == "started"
        for _ in range(20):  # until the members' own rows are written, which is published too
            begun, before = time.monotonic(), published()
            eventually(lambda least=before + 3: published() >= least)
            count, most = (
                published() - before,
                2 + (time.monotonic() - begun) / (PACE["timeout"] / 2),
            )
            if count <= most:
                break
        assert count <= most
    finally:
        for leader in leaders:
            leader.stop()


def test_more_silent_members_than_one_round_evicts_all_leave(programs, name, own_redis):
    crowd = """
        import sys
        from interrex import Election

        options = {"url": sys.argv[2], "heartbeat": 0.2, "timeout": 1}
        elections = [Election(sys.argv[1], candidate=False, **options) for _ in range(40)]
        for election in elections:
            election.start()
        sys.stdin.read()
    """
    with Election(name, label="own", url=own_redis.url, **PACE) as own:
        program = programs(crowd, name, own_redis.url)
        eventually(lambda: len(own.members()) == 41, SLOW)
        program.signal(signal.SIGSTOP)
        eventually(lambda: labels(own) == ["own"], SLOW)
        program.signal(signal.SIGCONT)
        eventually(lambda: len(own.members()) == 41, SLOW)
