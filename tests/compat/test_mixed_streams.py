"""A stream's position and checkpoints between versions and languages, for `compat.sh all`."""

import contextlib
import json
import sys

import pytest

from .processes import LIMIT, PROGRAMS, Member, start, until
from .releases import ROOT, environment
from .stores import Redis

BASE = 1700000000000
COMMANDS = {"node": ["node", PROGRAMS / "stream.js"]}
COMMANDS["python"] = [sys.executable, PROGRAMS / "stream.py"]
DEPLOYS = [("old", "new"), ("new", "old")]


class Reader(Member):
    def __init__(self, store, tree, language):
        command = [*COMMANDS[language], tree, store.url]
        self.label, self.process = language, start(store.stack, command, env=environment(tree))


class Stream:
    """The entry "b4" has the id 4, and was written to the primary b. Its job has that name."""

    def __init__(self, store, old_tree):
        self.trees = {"old": old_tree, "new": ROOT}
        self.store, self.client, self.expected = store, store.client, []
        self.base = BASE

    def add(self, *names):
        for name in names:
            self.client.xadd("events", {"name": name}, id=f"{self.base + int(name[1:])}-0")
        self.expected += names

    def save(self, copy):
        assert self.client.copy("events", copy)

    def fail_over(self, copy):
        assert self.client.copy(copy, "events", replace=True)

    def origin(self):
        report = self.client.hget("interrex:{shop.feed.stream}", "value")
        return json.loads(report or "{}").get("origin")

    def jobs(self):
        ids = self.client.lrange("bull:mail:wait", 0, -1)
        return [self.client.hget(f"bull:mail:{it}", "name") for it in reversed(ids)]

    @contextlib.contextmanager
    def reader(self, version, language):
        reader = Reader(self.store, self.trees[version], language)
        yield reader
        reader.process.stdin.close()
        assert reader.process.wait(LIMIT) == 0

    def deliver(self, version, language, *names):
        """Each entry so far gets one job, in order. Returns the position."""
        self.add(*names)
        with self.reader(version, language) as reader:
            until(
                lambda: self.expected[-1] in self.jobs() or reader.state()["isStopped"],
                reader.state,
            )
            state = reader.state()
        assert self.jobs() == self.expected, state
        return state["position"]


@pytest.fixture
def stream(old_tree, stack, tmp_path):
    return Stream(Redis(stack, tmp_path), old_tree)


@pytest.mark.parametrize("language", COMMANDS)
def test_a_rollback_continues_from_a_count_with_a_leading_zero(stream, language):
    stream.add("a1")
    stream.save("copy")
    assert stream.deliver("new", language, "a2") == f"{BASE + 2}-0/2"
    stream.fail_over("copy")
    assert stream.deliver("new", language, "b2") == f"{BASE + 2}-0/02"
    assert stream.deliver("old", language, "b3") == f"{BASE + 3}-0/3"


@pytest.mark.parametrize("deploy", DEPLOYS, ids="-".join)
@pytest.mark.parametrize("language", COMMANDS)
def test_a_failover_that_has_had_no_new_entry_outlasts_a_deploy(stream, language, deploy):
    first, second = deploy
    stream.add("a1", "a2")
    stream.save("copy")
    stream.deliver(first, language, "a3")
    stream.fail_over("copy")
    with stream.reader(first, language) as reader:
        reader.until(lambda state: "has gone back" in (state.get("error") or ""))
    assert stream.deliver(second, language, "b4") == f"{BASE + 4}-0/3"


@pytest.mark.parametrize("deploy", DEPLOYS, ids="-".join)
@pytest.mark.parametrize("language", COMMANDS)
def test_the_origin_tells_a_stream_that_was_replaced_during_a_deploy(stream, language, deploy):
    first, second = deploy
    stream.base = 0  # only ids that are not times get reused
    stream.add("a1", "a2")
    stream.save("original")
    with stream.reader(first, language):
        until(lambda: stream.jobs() == stream.expected and stream.origin())
    # The counts and the entry at the position agree, so nothing else shows the replacement.
    stream.client.delete("events")
    for number, name in enumerate(["b1", "a2", "b3"], 1):
        stream.client.xadd("events", {"name": name}, id=f"{number}-0")
    with stream.reader(second, language) as reader:
        state = reader.until(lambda state: state["isStopped"] or "b3" in stream.jobs())
        assert stream.jobs() == ["a1", "a2"]
        assert "replaced" in state["error"]
        stream.fail_over("original")
        stream.add("a3")
        until(lambda: stream.jobs() == stream.expected, reader.state)


@pytest.mark.parametrize("versions", [("new", "new"), *DEPLOYS], ids="-".join)
@pytest.mark.parametrize("step", [1, -1], ids=["node first", "python first"])
def test_checkpoints_pass_between_versions_and_languages(stream, step, versions):
    one, other = zip(versions, [*COMMANDS][::step], strict=True)
    stream.add("a1")
    stream.save("b")
    stream.deliver(*one, "a2", "a4")
    stream.save("a")
    stream.fail_over("b")
    stream.deliver(*other, "b3", "b4")
    stream.save("later b")
    stream.fail_over("a")
    stream.deliver(*one, "a5")
    stream.fail_over("later b")
    assert stream.deliver(*other, "b5") == f"{BASE + 5}-0/04"
