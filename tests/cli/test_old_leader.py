"""A leader of 0.8 is refused while it lives. It is imitated by its writes to a real Redis."""

import contextlib
import json
import threading

import pytest
from private_servers import LIMIT, eventually

from interrex import ConfigError, Election, Partitions

from .command import Place

SESSION = "0badc0de9e71d5070badc0de10b51ed6"
REFUSAL = "old:1 leads with Interrex 0.8 or older"
QUICK = ("--heartbeat", "50ms", "--timeout", "500ms", "--links", "off")


@contextlib.contextmanager
def old_leader(redis, name):
    assert Place(redis.url, name).ask("run", *QUICK, "--", "true").returncode == 0
    key = f"interrex:{{{name}}}"
    redis.call("HSET", key, "session", SESSION, "label", "old:1", "presence_seen", "0")
    has_died = threading.Event()

    def renew():
        while not has_died.wait(0.05):
            redis.call("HINCRBY", key, "beat", "1")

    thread = threading.Thread(target=renew)
    thread.start()
    try:
        yield
    finally:
        has_died.set()
        thread.join()


def test_it_is_refused_while_it_lives_and_replaced_afterwards(redis):
    place = Place(redis.url)
    with old_leader(redis, "x"):
        refused = place.ask("run", *QUICK, "--", "echo", "ran")
        assert (refused.returncode != 0, refused.stdout) == (True, "")
        assert REFUSAL in refused.stderr
    assert place.ask("run", *QUICK, "--", "echo", "ran").stdout == "ran\n"


def test_the_command_can_still_look_at_its_election(redis):
    place = Place(redis.url)
    with old_leader(redis, "x"):
        assert json.loads(place.ask("status", "--json").stdout)["leader"]["label"] == "old:1"
        assert place.ask("check").returncode == 0


def test_a_lock_that_it_holds_fails_with_the_same_reason(redis):
    with old_leader(redis, "x.lock.key"), Election("x", url=redis.url, links="off") as election:
        with pytest.raises(ConfigError, match=REFUSAL), election.lock("key", timeout=LIMIT):
            pass


def test_a_partition_that_it_holds_is_reported_and_taken_over_afterwards(redis):
    with Partitions("x", url=redis.url, partitions=2, links="off") as group:
        group.set_eligible(False)
        eventually(lambda: not group.owned())
        events = group.events(LIMIT)
        with old_leader(redis, "x/1"):
            group.set_eligible(True)
            error = next(event for event in events if event.kind == "error")
            assert (error.partition, REFUSAL in str(error.error)) == (1, True)
        eventually(lambda: group.owned() == [0, 1])
