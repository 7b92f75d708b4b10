"""How a credential plugin is found, started and ended, with a plugin that runs on every system."""

import contextlib
import json
import os
import socket
import sys
import threading

import pytest
from conftest import LIMIT, eventually
from credential_plugins import BETA
from lease_server import LeaseServer

from interrex import Election, InterrexError

WORDS = ["", "two words", "back\\", "a & b | c", "$HOME; *", "größe 日本"]
ECHO = f"""
import json, os, sys
token = json.dumps([os.environ["GIVEN"], os.environ["INHERITED"], *sys.argv[1:]]).encode().hex()
print(json.dumps(dict(kind="ExecCredential", apiVersion="{BETA}", status=dict(token=token))))
"""


@pytest.fixture
def server(tmp_path, monkeypatch):
    monkeypatch.setenv("INHERITED", "über")
    with LeaseServer(tmp_path) as server:
        yield server


@contextlib.contextmanager
def running(server, command, *arguments):
    """Starts a member without waiting for it, and yields its events."""

    def start():
        with contextlib.suppress(InterrexError):  # the test has ended first
            member.start()

    section = {"apiVersion": BETA, "command": command, "args": arguments}
    section["env"] = [{"name": "GIVEN", "value": "日本"}]
    member = Election("billing", url=server.url({"exec": section}), timeout=300)
    events = member.events(timeout=LIMIT)
    thread = threading.Thread(target=start)
    thread.start()
    try:
        yield events
    finally:
        member.stop()
        thread.join()


def received(server):
    """What ECHO was given."""
    eventually(lambda: server.requests)
    return json.loads(bytes.fromhex(server.requests[0].token))


def test_a_program_gets_its_arguments_and_variables_unchanged(server):
    words = [*WORDS, 'a "quoted\\" word', "%PATH%"]
    with running(server, sys.executable, "-c", ECHO, *words):
        assert received(server) == ["日本", "über", *words]


def test_a_script_is_found_on_the_path(server, monkeypatch):
    here = server.directory / "with space"
    here.mkdir()
    (here / "echo.py").write_text(ECHO)
    command = f'"{sys.executable}" "{here / "echo.py"}"'
    (here / "plugin.cmd").write_text(f"@{command} %*\n")
    (here / "plugin").write_text(f'#!/bin/sh\nexec {command} "$@"\n')
    (here / "plugin").chmod(0o755)
    monkeypatch.setenv("PATH", f"{here}{os.pathsep}{os.environ['PATH']}")
    with running(server, "plugin", *WORDS):
        assert received(server) == ["日本", "über", *WORDS]


@pytest.mark.parametrize(
    ("code", "words"),
    [
        ("import sys; print('log in', file=sys.stderr); exit(3)", "exited with status 3: log in"),
        ("while True: print('x' * 1000)", "printed more than 256 KiB"),
    ],
    ids=["status", "endless"],
)
def test_a_failure_is_explained(server, code, words):
    with running(server, sys.executable, "-c", code) as events:
        error = next(event.error for event in events if event.kind == "error")
    assert error.code == "AUTH"
    assert words in str(error)


def test_a_missing_plugin_is_explained(server):
    with running(server, "absent-plugin") as events:
        error = next(event.error for event in events if event.kind == "error")
    assert "absent-plugin was not found" in str(error)


def test_what_a_waiting_plugin_started_ends_with_the_election(server):
    parent = "import subprocess, sys; subprocess.run([sys.executable, '-c', *sys.argv[1:]])"
    child = "import socket, sys; socket.create_connection(('127.0.0.1', sys.argv[1])).recv(1)"
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(LIMIT)
        with running(server, sys.executable, "-c", parent, child, str(listener.getsockname()[1])):
            connection, _ = listener.accept()
    with connection, contextlib.suppress(ConnectionResetError):
        connection.settimeout(LIMIT)
        assert connection.recv(1) == b""
