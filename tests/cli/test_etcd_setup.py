"""etcd as people set it up: without compaction, before authentication is enabled, with a server
certificate that its gateway cannot use, and on IPv6."""

import base64
import contextlib
import http.client
import json
import re
import socket
import socketserver
import subprocess
import threading
import time

import pytest
from private_servers import EtcdServer, eventually

from interrex import Election

from .command import interrex

MIB = 1 << 20


@pytest.fixture
def start(tmp_path, request):
    def call(*flags, **options):
        server = EtcdServer(tmp_path, *flags, **options)
        request.addfinalizer(server.end)
        return server

    return call


def doctor(*words):
    lines = interrex("doctor", "--json", *words).stdout.splitlines()
    return {one["check"]: one for one in map(json.loads, lines)}


def post(server, path, body, times=1):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.port)) as connection:
        for _ in range(times):
            connection.request("POST", path, json.dumps(body))
            answer = connection.getresponse()
            text = answer.read()
            assert answer.status == 200, text
    return json.loads(text)


def write_history(server, mib):
    """Enough revisions for a leader to look at it. Returns the last."""
    put = {"key": "YQ==", "value": base64.b64encode(bytes(mib * MIB // 512)).decode()}
    return post(server, "/v3/kv/put", put, times=512)["header"]["revision"]


@contextlib.contextmanager
def member(url):
    """A leader that no pause of the machine deposes, and what it reports."""
    told = []

    def listen():
        for event in election.events():
            if event.kind in ("warning", "error", "defeated"):
                told.append((event.kind, event.error))

    with Election("setup", url=url, heartbeat=0.05, timeout=30) as election:
        listener = threading.Thread(target=listen, daemon=True)
        listener.start()
        eventually(election.is_leader)
        yield election, told
    listener.join()


def await_renewals(server, count, *login):
    def version():
        said = server.say(*login, "get", "interrex/record/setup", "-w", "json")
        return json.loads(said)["kvs"][0]["version"]

    goal = version() + count
    eventually(lambda: version() >= goal)


@contextlib.contextmanager
def front(server, metrics):
    """A proxy that answers /metrics itself, with 404 for None. Yields its port, and the path and
    the Host header of each connection's first request."""
    asked = []

    def forward(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            head = b""
            while b"\r\n\r\n" not in head:
                if not (data := self.request.recv(65536)):
                    return
                head += data
            path, host = re.match(r"\w+ (\S+) HTTP/1.1\r\nHost: (\S+)", head.decode()).groups()
            asked.append((path, host))
            if path == "/metrics":
                status, body = ("200 OK", metrics) if metrics else ("404 Not Found", "")
                answer = f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}"
                self.request.sendall(answer.encode())
                return
            with socket.create_connection(("127.0.0.1", server.port)) as behind:
                behind.sendall(head)
                threading.Thread(target=forward, args=(behind, self.request), daemon=True).start()
                forward(self.request, behind)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as proxy:
        proxy.daemon_threads = True
        threading.Thread(target=proxy.serve_forever, args=(0.02,)).start()
        try:
            yield proxy.server_address[1], asked
        finally:
            proxy.shutdown()


# ---- history -------------------------------------------------------------------------------------


def test_history_that_is_never_compacted(start):
    server = start(f"--quota-backend-bytes={16 * MIB}")
    young = doctor("--url", server.url)["history"]
    assert young["state"] == "ok"
    assert "never been compacted, and uses 0 MiB of its 16 MiB quota" in young["found"]
    assert "--auto-compaction-retention" in young["mend"]

    with member(server.url) as (election, told):
        write_history(server, 0)  # so the leader's first look finds nothing to report
        await_renewals(server, 3)
        revision = write_history(server, 1)
        # The leader looks again as the revision grows.
        eventually(lambda: told or (write_history(server, 0) and told))
        assert election.is_leader()
        assert {(event, error.code) for event, error in told} == {("warning", "FULL")}
    assert "never been compacted" in str(told[0][1])
    assert "--auto-compaction-retention" in str(told[0][1])
    assert doctor("--url", server.url)["history"]["state"] == "warning"

    server.say("compact", str(revision))
    compacted = doctor("--url", server.url)["history"]
    assert (compacted["state"], compacted["mend"]) == ("ok", None)


@pytest.mark.parametrize(
    ("compacted", "used_mib", "age_days", "state", "found"),
    [
        (-1, 127, 1, "ok", "fills it in about 38.9 days"),
        (-1, 128, 0, "warning", "never been compacted, and uses 128 MiB of its 2048 MiB"),
        (0, 1, 3, "warning", "never been compacted"),
        (7, 1023, 100, "ok", "has been compacted"),
        (7, 1024, 100, "warning", "uses 1024 MiB"),
        ("NaN", 1024, 100, "ok", "not checked"),
    ],
)
def test_when_history_is_worth_a_warning(etcd, compacted, used_mib, age_days, state, found):
    metrics = f"""# TYPE etcd_server_quota_backend_bytes gauge
etcd_debugging_mvcc_compact_revision {compacted}
etcd_mvcc_db_total_size_in_use_in_bytes {used_mib * MIB:.9e}
etcd_server_quota_backend_bytes 2.147483648e+09
process_start_time_seconds {time.time() - age_days * 86400:.11e}
"""
    with front(etcd, metrics) as (port, _):
        history = doctor("--url", f"etcd://127.0.0.1:{port}")["history"]
    assert history["state"] == state
    assert found in history["found"]


def test_a_leader_does_without_metrics(start):
    server = start()
    write_history(server, 0)
    with (
        front(server, None) as (port, asked),
        member(f"etcd://127.0.0.1:{port}") as (election, told),
    ):
        eventually(lambda: any(path == "/metrics" for path, _ in asked))
        await_renewals(server, 3)
        assert election.is_leader()
        assert told == []
        assert [path for path, _ in asked].count("/metrics") == 1


# ---- connecting ----------------------------------------------------------------------------------


def test_a_password_is_rolled_out_before_authentication(start):
    server = start("--bcrypt-cost=4")
    url = server.url.replace("//", "//worker:secret@")
    root = "--user=root:secret"
    assert "authentication is off" in doctor("--url", url)["login"]["found"]
    with member(url) as (election, told):
        server.add_users("worker")
        await_renewals(server, 3, root)
        assert "login" not in doctor("--url", url)
        server.say(root, "auth", "disable")
        await_renewals(server, 3)
        assert election.is_leader()
        assert told == []


def test_a_server_certificate_without_client_auth(start, tmp_path):
    server = start(tls=True, plain=False)  # a newer gateway would use a plain port if it had one
    server.kill()
    issue = (
        "openssl req -x509 -CA ca.pem -CAkey key.pem -key key.pem -subj /CN=server -out server.pem"
    )
    issue += " -addext subjectAltName=IP:127.0.0.1 -addext extendedKeyUsage=serverAuth"
    subprocess.run(issue.split(), cwd=tmp_path, check=True, capture_output=True)
    server.restart()
    words = ["--url", server.tls_url, "--tls-ca", f"{tmp_path}/ca.pem"]
    words += ["--tls-key", f"{tmp_path}/key.pem", "--tls-cert", f"{tmp_path}/nameless.pem"]
    cause = "(--cert-file), which lacks the extended key usage clientAuth"
    eventually(lambda: cause in doctor(*words)["connection"]["found"])


def test_an_ipv6_address_has_brackets_in_the_host_header(etcd):
    # An IPv4-mapped address, because many containers have no ::1.
    with front(etcd, None) as (port, asked):
        found = doctor("--url", f"etcd://[::ffff:127.0.0.1]:{port}")
    assert "not checked" in found["history"]["found"]
    assert {host for _, host in asked} == {f"[::ffff:127.0.0.1]:{port}"}
