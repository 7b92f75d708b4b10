"""Feeds into a queue on PostgreSQL, and the first start of a feed, which exist since 0323851."""

import time

from .processes import until
from .recovery import HOUR
from .sources import Service, Sources
from .stores import Redis

MINUTE = HOUR // 60
# How long before its feed's first start the only event happened. The limit is ten minutes.
AGES = {"recent": MINUTE, "ancient": HOUR}
# BullMQ's tables and functions are not ours to keep, and its migration creates them again.
DROP_BULLMQ = """
DO $$ DECLARE it record; BEGIN
    FOR it IN
        SELECT type, identity FROM pg_depend, pg_identify_object(classid, objid, 0)
        WHERE refobjid = 'bullmq'::regnamespace AND identity NOT LIKE 'bullmq.interrex%'
    LOOP
        EXECUTE format('DROP %s IF EXISTS %s CASCADE', it.type, it.identity);
    END LOOP;
END $$"""


class SourcesOnPostgres(Sources):
    """The outbox's database also has the queue, and the election in the schema `interrex`."""

    def _service(self, tree, label):
        url = f"{self.postgres.server.url}?schema=interrex"
        service = Service(self.redis, tree, label, url=url)
        service.call("queue", self.postgres.server.url)
        return service

    def count_of(self, rows):
        return int(self.postgres.server.say(f"SELECT count(*) FROM bullmq.{rows}"))

    def checkpoints(self):
        return self.postgres.server.say(
            "SELECT * FROM bullmq.interrex_feed_checkpoints ORDER BY key, ends_at"
        ).splitlines()


def start_without_events(service, count_started):
    """Returns a time just before the first start of the feeds in `AGES`."""
    started_at = time.time_ns() // 1_000_000
    for name in AGES:
        service.call("feedOne", name)
    until(lambda: count_started() == len(AGES), lambda: service.call("feeds"))
    return started_at


def expect_first_start(service, started_at):
    """A feed that forgot its first start would read both events, and with a new one neither."""
    for name, age in AGES.items():
        service.call("feedOne", name, started_at - age)

    def ancient():
        return service.call("feeds")[-1]

    def queued():
        return [name for name, _ in service.call("queued") if name in AGES]

    until(lambda: ancient()["isStopped"] and queued(), lambda: service.call("feeds"))
    assert "over ten minutes older" in ancient()["lastError"]["message"]
    assert queued() == ["recent"]


def first_starts(tree, store):
    def count_started():
        return sum("createdAt" in value for value in store.dump().values() if type(value) is dict)

    old = Service(store, tree, "old")
    old.call("queue", store.url)
    started_at = start_without_events(old, count_started)
    old.call("close")
    return {"data": store.dump(), "startedAt": started_at}


def on_postgres(tree, store):
    """What a reader leaves behind that crashes after two of three events, whose jobs are done."""
    sources = SourcesOnPostgres(store)
    old = sources.reader(tree, "old", migrates=True)
    for _ in range(2):
        sources.add()
        sources.expect_each_once(old)
    unstarted = "interrex_feeds WHERE created_at IS NOT NULL"
    facts = {"startedAt": start_without_events(old, lambda: sources.count_of(unstarted))}
    old.kill()
    facts["done"] = sources.count
    sources.add()
    sources.postgres.server.say(DROP_BULLMQ)
    return {**sources.dump(), **facts}


WRITERS = {"feeds-postgres": (on_postgres, Redis), "first-starts-redis": (first_starts, Redis)}
