"""Outbox tables and the positions of Redis Streams, which exist since 706680d."""

import pytest

from .processes import until
from .releases import RELEASES, WITH_SOURCES
from .stores import Postgres, Redis
from .workers import Worker

SINCE_SOURCES = RELEASES[RELEASES.index(WITH_SOURCES) :]


class Service(Worker):
    """programs/service.js, on the packages of `tree`."""

    program = "service.js"


class Sources:
    """An outbox and a stream with the same events. `redis` also has the election and the queue."""

    def __init__(self, redis):
        self.redis, self.postgres = redis, Postgres(redis.stack, redis.directory / "outbox")
        self.count = 0

    def _service(self, tree, label):
        service = Service(self.redis, tree, label)
        service.call("queue", self.redis.url)
        return service

    def reader(self, tree, label, *, migrates):
        service = self._service(tree, label)
        if migrates:
            self.postgres.server.say(service.call("schema"))
        service.call("feed", self.redis.server.port, self.postgres.server.url)
        return service

    def add(self):
        self.postgres.server.say(
            f"""INSERT INTO outbox (type, payload) VALUES ('outbox', '{{"n": {self.count}}}')"""
        )
        self._add_entry()

    def _add_entry(self):
        self.redis.client.xadd("events", {"n": self.count}, id=f"{self.count + 1}-0")
        self.count += 1

    def lose(self):
        """Adds an event, and deletes it unread."""
        self.add()
        self.postgres.server.say("DELETE FROM outbox WHERE feed_number IS NULL")
        self.redis.client.xtrim("events", 0, approximate=False)

    def expect_each_once(self, reader, since=0):
        jobs = [[feed, n] for feed in ("outbox", "stream") for n in range(since, self.count)]
        until(lambda: len(reader.call("queued")) >= len(jobs), lambda: reader.call("feeds"))
        assert sorted(reader.call("queued")) == jobs

    def expect_guards(self):
        """A migration tool cannot drop the feed's columns."""
        for column in ("feed_number", "feed_batch", "feed_previous"):
            with pytest.raises(AssertionError, match="interrex_needs_this_column"):
                self.postgres.server.say(f"ALTER TABLE outbox DROP {column}")

    def dump(self):
        """The stream holds nothing of ours, so `load` adds its entries again."""
        assert self.redis.client.xinfo_groups("events") == []
        self.redis.client.delete("events")
        return {"data": self.redis.dump(), "outbox": self.postgres.dump(), "events": self.count}

    def load(self, stored):
        self.redis.load(stored["data"])
        self.postgres.load(stored["outbox"])
        while self.count < stored["events"]:
            self._add_entry()


def delivered_and_waiting(tree, store):
    """What a reader leaves behind that crashes after two of three events."""
    sources = Sources(store)
    old = sources.reader(tree, "old", migrates=True)
    for _ in range(2):
        sources.add()
        sources.expect_each_once(old)
    old.kill()
    sources.add()
    return sources.dump()


WRITERS = {"sources-redis": (delivered_and_waiting, Redis)}
