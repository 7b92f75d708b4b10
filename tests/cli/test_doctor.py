"""What `interrex doctor` says of stores that are well, and of those that aren't."""

import http.client
import json
import os
import pty
import socket
import subprocess
import threading
from collections.abc import Callable
from socketserver import BaseRequestHandler, TCPServer

import psycopg
import pytest
from private_servers import EtcdServer, PostgresServer, RedisServer, eventually, free_port

from interrex import Election, schema
from interrex.sources import outbox_schema

from .command import PROGRAM, ROOT, clean_environment, interrex

Finding = dict[str, str | None]


@pytest.fixture
def doctor() -> Callable[..., tuple[int, dict[str, Finding]]]:
    """Its exit status and, by check, the worst that it found."""

    def call(*words: str, **environment: str) -> tuple[int, dict[str, Finding]]:
        said = interrex("doctor", "--json", *words, **environment)
        assert said.stderr == ""
        order = ["ok", "warning", "problem"]
        found: dict[str, Finding] = {}
        for one in map(json.loads, said.stdout.splitlines()):
            assert one["mend"] or one["state"] == "ok"
            known = found.setdefault(one["check"], one)
            if order.index(one["state"]) > order.index(known["state"]):
                found[one["check"]] = one
        return said.returncode, found

    return call


def keep_data(server):
    assert server.call("CONFIG", "SET", "appendonly", "yes", "appendfsync", "no") == "+OK"
    return server


@pytest.fixture
def redis(redis):
    return keep_data(redis)


def states(found):
    return {check: one["state"] for check, one in found.items() if one["state"] != "ok"}


def test_an_etcd_that_is_well(doctor, etcd):
    status, found = doctor("--url", etcd.url)
    assert (status, states(found)) == (0, {})
    assert {"server", "size", "round trip"} <= found.keys()
    assert "exclusive with takeover=safe" in found["guarantee"]["found"]


@pytest.mark.parametrize("hosts", ["127.0.0.1:1,{}", "{},127.0.0.1:1"])
def test_an_etcd_member_that_is_down(doctor, etcd, hosts):
    status, found = doctor("--url", "etcd://" + hosts.format(f"127.0.0.1:{etcd.port}"))
    assert (status, states(found)) == (0, {"connection": "warning"})
    assert "etcd://127.0.0.1:1: " in found["connection"]["found"]
    assert "server" in found


def test_mistakes_in_an_etcd_url(etcd):
    for url, advice in {
        f"etcd://127.0.0.1:{etcd.peer_port}": "client port",
        f"etcds://127.0.0.1:{etcd.port}": "does this port use TLS",
        "etcd://http://a:2379": "without a scheme",
        "etcd://a:2379,etcd://b:2379": "without a scheme",
    }.items():
        said = interrex("doctor", "--url", url)
        assert said.returncode != 0
        assert advice in " ".join((said.stdout + said.stderr).split())


def test_an_etcd_that_asks_for_a_user_and_a_certificate(doctor, tmp_path, request):
    server = EtcdServer(tmp_path, tls=True)
    request.addfinalizer(server.end)
    server.add_users("worker")
    words = ["--url", server.tls_url.replace("//", "//worker:secret@")]
    words += ["--tls-ca", f"{tmp_path}/ca.pem", "--tls-key", f"{tmp_path}/key.pem", "--tls-cert"]
    status, found = doctor(*words, f"{tmp_path}/nameless.pem")
    assert (status, states(found)) == (0, {})
    status, found = doctor(*words, f"{tmp_path}/client.pem")
    assert status != 0
    assert "without a common name" in str(found)


def test_an_etcd_that_is_full(doctor, tmp_path, request):
    server = EtcdServer(tmp_path)
    request.addfinalizer(server.end)
    assert doctor("--url", server.url)[0] == 0
    connection = http.client.HTTPConnection("127.0.0.1", server.port)
    request.addfinalizer(connection.close)
    connection.request("POST", "/v3/maintenance/alarm", '{"action":"ACTIVATE","alarm":"NOSPACE"}')
    assert connection.getresponse().status == 200
    _, found = doctor("--url", server.url)
    assert found["alarm"]["state"] == "problem"
    assert "NOSPACE" in found["alarm"]["found"]


# ---- redis ---------------------------------------------------------------------------------------


def test_a_redis_that_is_well(doctor, redis):
    status, found = doctor("--url", redis.url)
    assert (status, states(found)) == (0, {})
    assert {"server", "rights", "eviction", "persistence", "round trip", "clock"} <= found.keys()
    assert "exclusive with takeover=safe" in found["guarantee"]["found"]
    assert redis.call("DBSIZE") == ":0"  # nothing is left behind


def test_the_rights_of_the_page_suffice(doctor, redis):
    page = (ROOT / "docs/stores/redis.md").read_text()
    line = next(line for line in page.splitlines() if line.startswith("ACL SETUSER"))
    assert redis.call(*line.split()) == "+OK"
    url = redis.url.replace("://", "://interrex:password@")
    status, found = doctor("--url", url)
    assert (status, states(found)) == (0, {})
    assert "password" not in str(found)

    redis.call("ACL", "SETUSER", "interrex", "-subscribe")
    status, found = doctor("--url", url)
    assert (status, states(found)) == (0, {"presence": "warning"})

    redis.call("ACL", "SETUSER", "interrex", "-evalsha")
    status, found = doctor("--url", url)
    assert (status, states(found)) == (1, {"connection": "problem"})
    assert "evalsha" in found["connection"]["found"]


def test_who_hears_at_once_of_a_leaders_end(doctor, redis):
    assert "links" not in doctor("--url", redis.url)[1]
    elsewhere = socket.create_connection(("127.0.0.1", redis.port))
    with Election("job", url=redis.url), elsewhere:
        elsewhere.sendall(b"SUBSCRIBE interrex:presence:" + b"7" * 32 + b"\r\n")
        elsewhere.recv(100)
        found = doctor("--url", redis.url)[1]["links"]["found"]
        assert found.startswith("participating processes: 2, on this machine: 1;")
        assert "others by default wait for its lease" in found


def test_an_eviction_that_may_drop_the_record(doctor, redis):
    redis.call("CONFIG", "SET", "maxmemory", "100mb")
    redis.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
    status, found = doctor("--url", redis.url)
    assert (status, states(found)) == (0, {"eviction": "warning"})


def test_jobs_and_feeds_need_persistence(doctor, redis):
    redis.call("CONFIG", "SET", "appendonly", "no")
    status, found = doctor("--url", redis.url)
    assert (status, states(found)) == (0, {"persistence": "warning"})
    assert "jobs or feeds" in found["persistence"]["mend"]


def test_a_replica(doctor, redis):
    redis.call("REPLICAOF", "127.0.0.1", str(free_port()))
    status, found = doctor("--url", redis.url)
    assert (status, states(found)) == (1, {"connection": "problem"})
    assert "replica" in found["connection"]["found"]


def test_nobody_answers(doctor, redis):
    redis.freeze()
    assert doctor("--url", redis.url)[0] == 69
    assert doctor("--url", f"redis://127.0.0.1:{free_port()}")[0] == 69
    assert doctor("--url", f"postgres://127.0.0.1:{free_port()}/app")[0] == 69


def test_several_servers(doctor, redis, tmp_path_factory):
    other = keep_data(RedisServer(tmp_path_factory.mktemp("other")))
    try:
        hosts = [f"127.0.0.1:{port}" for port in (redis.port, other.port, free_port())]
        status, found = doctor("--url", f"redis+quorum://{','.join(hosts)}")
        assert (status, states(found)) == (0, {"connection": "warning"})
        assert found["guarantee"]["found"].startswith("majority")
    finally:
        other.end()
    status, found = doctor("--url", f"redis+quorum://{','.join(hosts)}")
    assert (status, found["majority"]["state"]) == (1, "problem")


def test_peers(doctor):
    hosts = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    url = f"peers://{','.join(hosts)}"
    members = [
        subprocess.Popen(
            [PROGRAM, "run", "--name", "billing", "--url", f"{url}?self={host}", "sleep", "60"],
            stderr=subprocess.DEVNULL,
        )
        for host in hosts[:2]
    ]
    try:
        eventually(lambda: doctor("--url", url)[0] == 0)
        _, found = doctor("--url", url)
        assert "2 of 3 peers are reachable" in found["majority"]["found"]
    finally:
        for member in members:
            member.terminate()
            member.wait()
    status, found = doctor("--url", url)
    assert "0 of 3 peers are reachable" in found["majority"]["found"]


def test_a_peer_that_is_none_of_ours():
    hosts = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    url = f"peers://{','.join(hosts)}"
    command = [PROGRAM, "run", "--name", "billing", "--url", f"{url}?self={hosts[0]}&secret=ours"]
    member = subprocess.Popen([*command, "sleep", "60"], stderr=subprocess.DEVNULL)

    class Foreign(BaseRequestHandler):
        def handle(self):
            self.request.sendall(b"SSH-2.0-other\r\n")
            self.request.recv(1000)

    other = TCPServer(("127.0.0.1", int(hosts[1].split(":")[1])), Foreign)
    threading.Thread(target=other.serve_forever, daemon=True).start()

    def mends(secret):
        said = interrex("doctor", "--json", "--url", f"{url}?secret={secret}").stdout
        found = [json.loads(line) for line in said.splitlines()]
        return [one["mend"] for one in found if one["check"] == "connection"]

    try:
        eventually(lambda: "secret" in mends("theirs")[0])
        assert "a port that no other program uses" in mends("theirs")[1]
        assert "start that peer" in mends("theirs")[2]
    finally:
        other.shutdown()
        other.server_close()
        member.terminate()
        member.wait()


def test_what_an_application_carries(doctor):
    url = "host:a,b,c?self=a"
    assert (
        "the application provides the transport" in doctor("--url", url)[1]["connection"]["found"]
    )
    for command in (["run", "true"], ["status"]):
        said = interrex(command[0], "--name", "billing", "--url", url, *command[1:])
        assert said.returncode == 64
        assert "needs a transport" in said.stderr


# ---- postgres ------------------------------------------------------------------------------------


def test_a_postgres_that_is_well(doctor, postgres):
    status, found = doctor("--url", postgres.url)
    assert (status, states(found)) == (0, {})
    assert "exclusive with takeover=safe" in found["guarantee"]["found"]
    assert postgres.say("SELECT count(*) FROM pg_class WHERE relname ~ 'interrex'") == "0"
    status, found = doctor("--url", postgres.url, "--create-table=false")
    assert (status, states(found)) == (1, {"table": "problem"})


def test_the_statement_that_gives_a_right_is_told(doctor, postgres):
    postgres.say("CREATE ROLE weak LOGIN")
    url = postgres.url.replace("postgres@", "weak@")
    status, found = doctor("--url", url)
    assert (status, states(found)) == (1, {"table": "problem"})
    postgres.say(found["table"]["mend"])
    status, found = doctor("--url", url)
    assert (status, states(found)) == (0, {})

    postgres.say("CREATE SCHEMA other")
    postgres.say("CREATE TABLE other.interrex_ledger ()")
    status, found = doctor("--url", f"{url}?schema=other")
    assert status == 1
    assert "GRANT USAGE ON SCHEMA other" in found["rights"]["mend"]


def test_what_a_migration_tool_can_drop_or_has_dropped(doctor, postgres):
    postgres.say("CREATE DATABASE migrated")
    url = f"{postgres.url.rpartition('/')[0]}/migrated"

    def finding():
        status, found = doctor("--url", f"{url}?schema=public")
        assert status == 0
        return found["migrations"]

    status, found = doctor("--url", url)
    assert (status, states(found)) == (1, {"table": "problem"})
    assert "add schema=interrex" in found["table"]["mend"]
    assert "migrations" not in doctor("--url", f"{url}?schema=interrex")[1]
    with psycopg.connect(url, autocommit=True) as database:
        database.execute(f"{schema('public')} DROP TABLE interrex_ledger")
        assert "was dropped" in finding()["found"]
        database.execute(schema("public") + outbox_schema("outbox"))
        database.execute(finding()["mend"].partition("run: ")[2])
        assert "exclude this table, or move it" in finding()["found"]
        assert doctor("--url", url)[0] == 0
        assert "schema=public" in doctor("--url", f"{url}?schema=interrex")[1]["table"]["mend"]
        database.execute("DROP TRIGGER interrex_needs_this_column ON outbox")
        assert "outboxSchema()" in finding()["mend"]


def test_a_postgres_that_may_forget(doctor):
    server = PostgresServer("--no-fsync")
    try:
        status, found = doctor("--url", server.url)
    finally:
        server.end()
    assert (status, states(found)) == (0, {"fsync": "warning"})
    assert found["guarantee"]["found"].startswith("term: ")
    assert "takeover=safe with profile=steady" in found["guarantee"]["mend"]


# ---- local ---------------------------------------------------------------------------------------


def test_a_directory_and_why_it_is_meant(doctor, tmp_path):
    status, found = doctor("--url", "local:")
    assert (status, states(found)) == (0, {"company": "warning"})
    assert f"/tmp/interrex-{os.geteuid()}" in found["directory"]["found"]
    assert "PrivateTmp" in found["company"]["found"]

    place = tmp_path / "place\x1b[31m"
    status, found = doctor("--url", "local:", INTERREX_DIR=str(place))
    assert (status, states(found)) == (0, {})
    assert found["directory"]["found"] == f"{tmp_path}/place?[31m, from $INTERREX_DIR"
    assert not place.exists()

    tmp_path.chmod(0o777)
    status, found = doctor("--url", f"local://{tmp_path}")
    assert (status, states(found)) == (1, {"locks": "problem"})


# ---- how it is said ------------------------------------------------------------------------------


@pytest.mark.parametrize("terminal", [True, False])
def test_colours_are_for_terminals(terminal):
    ours, theirs = pty.openpty() if terminal else os.pipe()
    environment = clean_environment(TERM="xterm", INTERREX_URL="local:")
    environment.pop("NO_COLOR", None)
    subprocess.run([str(PROGRAM), "doctor"], env=environment, stdout=theirs, check=True)
    said = os.read(ours, 4096)
    os.close(ours)
    os.close(theirs)
    assert (b"\033[32mok" in said) == terminal


def test_a_url_that_is_none():
    said = interrex("doctor", "--url", "nowhere")
    assert (said.returncode, said.stdout) == (64, "")
