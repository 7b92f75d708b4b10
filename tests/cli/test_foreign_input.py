"""What operators, members and HTTP clients give the command is checked, and stays text."""

import json
import os
import pty
import re
import socket
import subprocess

import pytest
from private_servers import LIMIT, eventually

from interrex import Election

from .command import Place, interrex
from .test_http import PATHS, sidecar

HOSTILE = "a\x1b[2J\x9b2J\x07\x7f\rz"
CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


@pytest.mark.parametrize("text", ["{bad", "", "'a'", "1 2", "NaN", "[" * 1001 + "]" * 1001])
def test_send_refuses_what_is_no_json_before_it_connects(text):
    asked = Place("redis://127.0.0.1:1").ask("send", "--json", text)
    assert asked.returncode == 64
    assert re.search(r"not valid JSON, or is nested more than 1000 levels", asked.stderr)


def test_send_refuses_text_that_it_could_only_alter():
    asked = Place("redis://127.0.0.1:1").ask("send", b"caf\xe9")
    assert (asked.returncode, asked.stderr) == (64, "interrex: the message is not valid UTF-8\n")


def test_a_pasted_command_line_is_not_echoed():
    asked = interrex("doctor", "--url", "redis-cli -h 127.0.0.1 -a Zqx")
    assert (asked.returncode, "redis-cli" in asked.stderr, "Zqx" in asked.stderr) == (
        64,
        True,
        False,
    )


@pytest.mark.parametrize("backend", ["redis", "postgres"])
def test_send_states_the_limit_and_takes_a_message_of_that_size(backend, request):
    url = request.getfixturevalue(backend).url
    place = Place(url, "sizes")
    with Election("sizes", url=url, profile="wide") as leader:
        eventually(leader.is_leader)
        asked = place.ask("send", "x" * 100_000)
        assert asked.returncode == 64
        limit = int(re.search(r"100002 bytes.*limit on this backend is (\d+)", asked.stderr)[1])
        assert place.ask("send", "x" * (limit - 1)).returncode == 64
        assert place.ask("send", "x" * (limit - 2)).returncode == 0
        assert place.ask("send", "--json", "[" * 1000 + "]" * 1000).returncode == 0


def on_terminal(command):
    ours, theirs = pty.openpty()
    subprocess.run(command, stdout=theirs, check=True, timeout=LIMIT)
    os.write(theirs, b"END")
    shown = b""
    while not shown.endswith(b"END"):
        shown += os.read(ours, 4096)
    os.close(ours)
    os.close(theirs)
    return shown.decode().replace("\r\n", "\n")


def test_text_of_members_does_not_control_the_terminal(redis):
    place = Place(redis.url)
    with Election("x", url=redis.url, profile="wide", meta=HOSTILE) as leader:
        eventually(leader.is_leader)
        leader.publish(HOSTILE)
        row = f"99 - 0 {HOSTILE}"  # a label that no option would accept
        redis.call("HSET", "interrex:{x}:members", "f" * 32, row, "#version", "1")
        for words in (["members"], ["members", "--json"], ["value"]):
            shown = on_terminal(place.command(*words))
            assert "2J" in shown
            assert not CONTROL.search(shown), words
        members = [json.loads(line) for line in place.ask("members", "-j").stdout.splitlines()]
        assert [member["meta"] for member in members] == [HOSTILE, None]
        assert members[1]["label"] == "a?[2J??2J???z"
        assert json.loads(place.ask("value").stdout) == HOSTILE


def test_no_name_reorders_the_text_around_it(redis):
    place, name = Place(redis.url), "שלום\u202ez"
    with Election("x", url=redis.url, heartbeat=0.2, label=name, meta=name) as leader:
        eventually(leader.is_leader)
        with pytest.raises(ZeroDivisionError):
            leader.run_once(name, 1, lambda _: 1 / 0)
        eventually(lambda: "failed" in place.ask("jobs").stdout)
        for words in (["status"], ["jobs"], ["members"], ["check"], ["jobs", "--reset", name * 2]):
            asked = place.ask(*words)
            shown = asked.stdout + asked.stderr
            assert ("שלום\\u202ez" in shown, "\u202e" in shown) == (True, False), words
        assert "\u202e" not in on_terminal(place.command("jobs"))
        listed = place.ask("jobs", "--json").stdout
        assert ("\u202e" in listed, json.loads(listed)["job"]) == (False, name)


def test_a_forged_label_of_the_leader_reaches_no_log(redis):
    assert Place(redis.url).ask("run", "--", "true").returncode == 0
    redis.call("HSET", "interrex:{x}", "session", "f" * 32, "label", HOSTILE, "hold", "60000000")
    with Election("x", url=redis.url, candidate=False) as observer:
        eventually(lambda: observer.leader)
        assert observer.leader.label == "a?[2J??2J???z"
        assert not CONTROL.search("".join(observer.history()))


def test_loopback_answers_no_foreign_host(tmp_path):
    with sidecar(Place(f"local://{tmp_path}")) as one:
        eventually(one.leads)
        for path in PATHS:
            status, body = one.ask(path, Host="foreign.example")
            assert (status, "--http-host" in body, "token" in body) == (403, True, False)
        for host in ("localhost.example", "notlocalhost", "127.0.0.1.example", "[::1.example]"):
            assert one.ask("/leader", Host=host)[0] == 403, host
        for host in ("localhost:80", "LOCALHOST.", "a.localhost", "10.1.2.3:8080", "[fd00::1]:80"):
            assert one.ask("/leader", Host=host)[0] == 200, host
        with one.connect() as client:
            client.sendall(b"GET /leader HTTP/1.1\r\nHost: x\r\nHost: localhost\r\n\r\n")
            assert client.recv(12) == b"HTTP/1.1 400"


def test_other_names_can_be_allowed(tmp_path):
    with sidecar(Place(f"local://{tmp_path}"), "--http-host", "a.internal, b:8080") as one:
        hosts = ("A.internal:80", "b", "localhost", "a", "c")
        assert [one.ask("/healthz", Host=host)[0] for host in hosts] == [200, 200, 200, 403, 403]


@pytest.mark.parametrize(("words", "status"), [((), 200), (("--http-host", "other"), 403)])
def test_an_open_address_answers_any_name_unless_some_are_given(tmp_path, words, status):
    with Place(f"local://{tmp_path}").running("--http", "0.0.0.0:0", *words) as process:
        port = int(process.stderr.readline().rpartition(":")[2])
        with socket.create_connection(("127.0.0.1", port), LIMIT) as client:
            client.sendall(b"GET /healthz HTTP/1.1\r\nHost: billing.default.svc\r\n\r\n")
            assert client.recv(12) == b"HTTP/1.1 %d" % status


@pytest.mark.parametrize("hosts", ["", "a,", "http://a", "*.a", "a b"])
def test_a_malformed_host_name_is_refused(hosts):
    asked = interrex("run", "--name", "x", "--http", "0", "--http-host", hosts)
    assert asked.returncode == 64
    assert "--http-host is" in asked.stderr
