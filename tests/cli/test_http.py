"""`interrex run --http`: what an application beside it hears, and what foreign clients can't do."""

import contextlib
import http.client
import json
import re
import socket
import subprocess
import time
from collections.abc import Iterator

import pytest
from private_servers import LIMIT, eventually
from prometheus_client.parser import text_string_to_metric_families

from interrex import Election

from .command import Place

PATHS = ["/", "/leader", "/healthz", "/readyz", "/metrics", "/events"]


class Sidecar:
    """`interrex run --http` on a port of its own choice."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process
        line = process.stderr.readline()
        self.port = int(re.fullmatch(r"interrex: http://127\.0\.0\.1:(\d+)\n", line)[1])

    def connect(self) -> socket.socket:
        return socket.create_connection(("127.0.0.1", self.port), LIMIT)

    def ask(self, path: str, method: str = "GET", **headers: str) -> tuple[int, str]:
        """The status, and the body."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=LIMIT)
        with contextlib.closing(connection):
            connection.request(method, path, headers=headers)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def leads(self) -> bool:
        return self.ask("/leader")[0] == 200


@contextlib.contextmanager
def sidecar(place: Place, *words: str) -> Iterator[Sidecar]:
    with place.running("--label", "one", "--http", "0", *words) as process:
        yield Sidecar(process)


@pytest.fixture
def leader(tmp_path):
    """It leads, and runs nothing."""
    with sidecar(Place(f"local://{tmp_path}", 'a "b"')) as one:
        eventually(one.leads)
        yield one


def states(stream: str) -> list[dict[str, object]]:
    return [json.loads(data) for data in re.findall(r"^data: (.*)\n\n", stream, re.MULTILINE)]


# ---- what is told --------------------------------------------------------------------------------


def test_an_application_hears_that_it_leads_and_with_which_token(leader):
    status, body = leader.ask("/leader?who=me")
    told = json.loads(body)
    term, label = told["term"], told["leader"].pop("label")
    assert (status, told["leads"], label) == (200, True, "one")
    assert re.fullmatch(rf"{term}-[0-9a-f]{{32}}", told["token"])
    assert told["remainingMs"] is None  # on local: it leads for as long as it lives
    assert told["leader"] == {"id": told["leader"]["id"], "term": term}


def test_a_standby_says_no_and_who_leads(redis):
    with Election("x", url=redis.url, label="two") as election:
        eventually(election.is_leader)
        with sidecar(Place(redis.url)) as one:
            eventually(lambda: json.loads(one.ask("/leader")[1])["leader"])
            status, body = one.ask("/leader")
            told = {"leads": False, "term": election.term, "token": None, "remainingMs": None}
            two = {"id": election.id, "label": "two", "term": election.term}
            assert (status, json.loads(body)) == (503, told | {"leader": two})


def test_a_leadership_that_is_lost_while_one_asks(redis):
    with sidecar(Place(redis.url), "--heartbeat", "100ms", "--timeout", "1s") as one:
        eventually(one.leads)
        redis.freeze()
        frozen = time.monotonic()
        asked = frozen
        while (answer := one.ask("/leader"))[0] == 200:
            last = json.loads(answer[1])["remainingMs"]
            assert 0 <= last < 1000
            assert asked - frozen < 1, "it led on after its timeout"
            asked = time.monotonic()
        assert json.loads(answer[1])["token"] is None
        eventually(lambda: one.ask("/readyz")[0] == 503)
        assert one.ask("/healthz")[0] == 200
        redis.thaw()
        eventually(one.leads)


def test_once_means_once_without_a_command_too(redis):
    place = Place(redis.url)
    with sidecar(place, "--once") as one:
        eventually(one.leads)
        place.ask("resign")
        assert one.process.wait(LIMIT) == 75


def test_prometheus_reads_the_metrics(leader):
    _, body = leader.ask("/metrics")
    families = {family.name: family for family in text_string_to_metric_families(body)}
    assert families["interrex_is_leader"].type == "gauge"
    assert families["interrex_elected"].type == "counter"
    for name in ("leader_election_master_status", "interrex_elected"):
        [sample] = families[name].samples
        assert (sample.labels, sample.value) == ({"name": 'a "b"'}, 1)
    assert {"name": 'a "b"', "reason": "resigned"} in [
        sample.labels for sample in families["interrex_defeated"].samples
    ]


def test_the_page_and_its_events(leader):
    assert leader.ask("/")[1].startswith("<!doctype html>")
    with leader.connect() as page:
        page.sendall(b"GET / HTTP/1.1\r\naccept:text/event-stream\r\n\r\n")
        for stream in (leader.ask("/events")[1], page.makefile().read()):  # they end by themselves
            told = states(stream)
            assert [state["leader"]["label"] for state in told] == ["one"] * 10
            assert told[0]["members"][0]["role"] == "leader"


def test_a_head_has_no_body(leader):
    for path in PATHS:
        assert leader.ask(path, "HEAD") == (200, "")


def test_the_command_runs_beside_it(tmp_path):
    with sidecar(Place(f"local://{tmp_path}"), "sh", "-c", "echo ran; exec sleep 1000") as one:
        assert one.process.stdout.readline() == "ran\n"
        assert one.leads()
        one.process.terminate()
        assert one.process.wait(LIMIT) == 143


# ---- foreign clients -----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("request_", "status"),
    [
        (b"POST /leader HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc", 405),
        (b"GET /nobody HTTP/1.1\r\n\r\n", 404),
        (b"GET /leaderleaderleader HTTP/1.1\r\n\r\n", 404),
        (b"GET /leader HTTP/2.0\r\n\r\n", 400),
        (b"GET leader HTTP/1.1\r\n\r\n", 400),
        (b"GET /leader\r\n\r\n", 400),
        (b"GET /leader HTTP/1.1\r\nHost : x\r\n\r\n", 400),
        (b"GET /leader HTTP/1.1\r\nX: y\r\n folded\r\n\r\n", 400),
        (b"GET /leader HTTP/1.1\r\nX: \0\r\n\r\n", 400),
        (b"GET /leader HTTP/1.1\nHost: x\n\r\n\r\n", 400),
        (b"\x16\x03\x01\x02\x00\x01\x00", 400),  # TLS
        (b"GET /" + b"x" * 100_000, 431),
        (b"GET /leader HTTP/1.0\r\n\r\n" + b"more" * 10_000, 200),
    ],
)
def test_each_request_gets_the_answer_it_deserves(leader, request_, status):
    with leader.connect() as client:
        client.sendall(request_)
        answer = client.makefile("rb").read()
        assert answer.startswith(b"HTTP/1.1 %d " % status)


def test_who_is_slow_holds_up_nobody_and_is_sent_away(leader):
    with leader.connect() as slow:
        slow.sendall(b"GET /leader HTTP/1.1\r\n")
        assert leader.leads()
        assert slow.recv(100).startswith(b"HTTP/1.1 408 ")
        assert leader.leads()


def test_the_oldest_of_too_many_clients_makes_room(leader):
    with contextlib.ExitStack() as clients:
        idle = [clients.enter_context(leader.connect()) for _ in range(100)]
        assert leader.leads()
        assert idle[0].recv(1) == b""
        idle[-1].sendall(b"GET /leader HTTP/1.1\r\n\r\n")
        assert idle[-1].recv(100).startswith(b"HTTP/1.1 200 ")


def test_open_streams_do_not_hold_up_the_end(leader):
    with leader.connect() as client:
        client.sendall(b"GET /events HTTP/1.1\r\n\r\n")
        stream = client.makefile("rb")
        assert stream.readline() == b"HTTP/1.1 200 OK\r\n"
        leader.process.terminate()
        assert leader.process.wait(LIMIT) == 143
        stream.read()


# ---- the address ---------------------------------------------------------------------------------


@pytest.mark.parametrize("address", ["", "x", "65536", "host:80", "::1:80", "[::1]", ":80", "1 "])
def test_what_is_no_address_is_refused(tmp_path, address):
    asked = Place(f"local://{tmp_path}").ask("run", "--http", address)
    assert asked.returncode == 64
    assert asked.stderr.startswith(f'interrex: --http is "{address}": it must be')


def test_an_address_that_is_taken_is_refused(leader, tmp_path):
    asked = Place(f"local://{tmp_path}").ask("run", "--http", str(leader.port), "true")
    assert (asked.returncode, asked.stdout) == (69, "")
    assert "Address already in use" in asked.stderr


def test_other_addresses_than_that_of_this_host(tmp_path):
    with Place(f"local://{tmp_path}").running("--http", "0.0.0.0:0") as process:
        assert process.stderr.readline().startswith("interrex: http://0.0.0.0:")
