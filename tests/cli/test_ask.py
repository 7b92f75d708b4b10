"""`interrex ask` prints a handler's answer, and its exit status says whether that may have run."""

import json
import signal
import subprocess

import pytest
from private_servers import LIMIT, eventually

from interrex import Election

from .command import ROOT, Place

LEADER = """
const { Election } = require('interrex');
const election = new Election({ name: 'x', url: process.argv[1], timeout: 5000 });
election.handle('echo', (payload) => payload);
election.handle('fail', () => Promise.reject(new Error('no \\x1b stock')));
election.handle('slow', (_, { signal }) => new Promise((resolve) => {
  console.log('runs');
  signal.onabort = () => resolve(console.log('aborted'));
}));
election.start().then(() => election.whenLeader()).then(() => console.log('leads'));
"""


@pytest.fixture(params=["redis", "local"])
def served(request, tmp_path):
    url = f"local://{tmp_path}"
    if request.param == "redis":
        url = request.getfixturevalue("redis").url
    command = ["node", "-e", LEADER, url]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True) as leader:
        try:
            assert leader.stdout.readline() == "leads\n"
            yield Place(url), leader
        finally:
            leader.kill()


def test_it_prints_the_answer_or_says_why_not(served):
    place, _ = served
    asked = place.ask("ask", "echo", '{"a": ["ü"]}')
    assert (asked.returncode, json.loads(asked.stdout)) == (0, {"a": ["ü"]})
    asked = place.ask("ask", "echo")
    assert (asked.returncode, asked.stdout) == (0, "")
    for words, status, text in [
        (["fail"], 1, "its handler failed: no ? stock"),
        (["other"], 69, "has no handler on the leader"),
        (["echo", "text"], 64, "not valid JSON"),
        (["echo", json.dumps("x" * 70_000)], 64, "too large"),
        (["--wait", "0", "echo"], 64, "--wait is 0"),
        (["--wait", "300ms", "slow"], 75, "within its timeout of 300 ms"),
    ]:
        asked = place.ask("ask", *words)
        assert (asked.returncode, asked.stdout) == (status, ""), asked.stderr
        assert text in asked.stderr


def test_a_signal_aborts_the_handler(served):
    place, leader = served
    for _ in range(20):  # its exit races with its last message
        with subprocess.Popen(place.command("ask", "--wait", "1h", "slow")) as asking:
            try:
                assert leader.stdout.readline() == "runs\n"
                asking.send_signal(signal.SIGTERM)
                assert asking.wait(LIMIT) == 75
            finally:
                asking.kill()
        assert leader.stdout.readline() == "aborted\n"


def test_a_python_leader_answers_once_it_has_a_handler_and_sees_no_message(redis):
    place = Place(redis.url)
    with Election("x", url=redis.url, timeout=5) as leader:
        eventually(leader.is_leader)
        events = leader.events(LIMIT)
        asked = place.ask("ask", "echo", "1")
        assert (asked.returncode, "has no handler" in asked.stderr) == (69, True)
        leader.handle("echo", lambda payload, _: [payload])
        asked = place.ask("ask", "echo", "1")
        assert (asked.returncode, json.loads(asked.stdout)) == (0, [1])
        assert place.ask("send", "first").returncode == 0
        assert next(event.data for event in events if event.kind == "message") == "first"
