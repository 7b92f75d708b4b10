"""Settings as the environment gives them, deeply nested JSON, and the log of an outage."""

import logging
import os
import subprocess
import sys

import pytest
from conftest import LIMIT, eventually

from interrex import ConfigError, Election
from interrex._common import option_values as _options

WRAPPINGS = ["{}", "{}\n", "\ufeff{}\r\n", ' "{}" ', "'{}'\r"]
SAMPLES = {"flag": [True, False], "count": [7], "milliseconds": [2, 0.25], "fraction": [0.01]}


@pytest.mark.parametrize("wrapping", WRAPPINGS)
def test_every_number_and_boolean_may_be_a_str(wrapping):
    for option in _options.TABLE:
        for value in SAMPLES.get(option.kind, []):
            got = _options.converted({option.name: wrapping.format(value)})[option.name]
            assert (got, type(got)) == (value, type(value))


def test_an_election_takes_them(name, monkeypatch):
    monkeypatch.setenv("INTERREX_URL", '"memory:"\r\n')
    with (
        Election(f"{name}\n", timeout="60", candidate="False", stall_limit="600") as observer,
        Election(name, url="\ufeffmemory:\n", timeout=60, takeover='"fast"') as leader,
    ):
        assert observer.name == name
        eventually(lambda: observer.leader and observer.leader.id == leader.id)
        with pytest.raises(ConfigError, match="candidate"):
            observer.run(print)


def test_the_scheme_of_a_quoted_url_is_known(name, monkeypatch):
    monkeypatch.setenv("INTERREX_URL", '"host:"\n')
    election = Election(name, label="a\n", voters=["a"], transport=lambda to, data: None)
    assert "host:a?self=a" in repr(election)


@pytest.mark.parametrize("option", ["timeout", "candidate", "protocol", "max_members", "tls_key"])
@pytest.mark.parametrize("value", ["redis://:s3cret@db", "-----BEGIN KEY-----\ns3cret\0"])
def test_a_refusal_shows_no_secret(name, option, value):
    value += "\0" if option == "tls_key" else ""
    with pytest.raises(ConfigError) as caught:
        Election(name, url="memory:", **{option: value})
    assert caught.value.option == option
    assert "s3cret" not in str(caught.value)


def test_a_directory_with_a_line_break_is_kept_with_a_warning(name, tmp_path, monkeypatch, caplog):
    (tmp_path / "run\r").mkdir()
    monkeypatch.setenv("INTERREX_DIR", f"{tmp_path}/run\r")
    with Election(name, url="local:") as election:
        eventually(lambda: election.is_leader() and "INTERREX_DIR" in caplog.text)
    assert "ends with a line break" in caplog.text
    assert list((tmp_path / "run\r").iterdir())


def test_the_command_takes_them(name, tmp_path):
    program = os.path.join(os.path.dirname(sys.executable), "interrex")
    variables = {**os.environ, "INTERREX_URL": '"local:"\r', "INTERREX_DIR": f'"{tmp_path}"'}
    command = [program, "run", "--name", f"{name}\n", "--timeout", '"60s"\r', "--", "echo", "led"]
    ran = subprocess.run(command, env=variables, capture_output=True, timeout=LIMIT, check=False)
    assert (ran.returncode, ran.stdout) == (0, b"led\n"), ran.stderr
    assert list(tmp_path.iterdir())


def nested(depth):
    value = []
    for _ in range(depth - 1):
        value = [value]
    return value


def depth_of(value):
    depth = 1
    while value:
        value, depth = value[0], depth + 1
    return depth


def test_json_is_carried_up_to_its_limit(name, caplog):
    told = "nested too deeply, and the limit is 1000 levels"
    recursion_limit = sys.getrecursionlimit()
    with (
        Election(name, url="memory:", timeout=60) as leader,
        Election(name, url="memory:", timeout=60, candidate=False) as follower,
    ):
        eventually(lambda: leader.is_leader() and follower.leader)
        events = follower.events(timeout=LIMIT)
        leader._handle.send("all", b"[" * 32_000 + b"]" * 32_000)
        leader.send("all", nested(1000), timeout=LIMIT)
        assert depth_of(next(event.data for event in events if event.kind == "message")) == 1000
        eventually(lambda: told in caplog.text)
        for call in (leader.publish, leader.set_meta, lambda value: leader.send("all", value)):
            for depth in (1001, 100_000):
                with pytest.raises(TypeError, match=told):
                    call(nested(depth))
    assert sys.getrecursionlimit() == recursion_limit


def test_the_end_of_an_outage_is_logged(own_redis, name, caplog):
    def logged(level):
        election.is_leader()  # takes the events
        return [record.getMessage() for record in caplog.records if record.levelno == level]

    back = f"{name}: the backend is reachable again"
    with Election(name, url=own_redis.url, timeout=60) as election:
        assert back not in logged(logging.WARNING)
        own_redis.kill()
        eventually(lambda: logged(logging.ERROR) and not election.connected)
        assert back not in logged(logging.WARNING)
        own_redis.restart()
        eventually(lambda: back in logged(logging.WARNING))
    assert logged(logging.WARNING).count(back) == 1
