"""Starts that do not wait, and what is logged when a process cannot do its leader work."""

import asyncio

from conftest import LASTING, LIMIT, eventually, free_port

from interrex import Election, InterrexError, Partitions, aio
from interrex._member.transport import Transport


def test_a_start_that_does_not_wait_logs_the_outage_and_joins_later(name, own_redis, caplog):
    own_redis.kill()
    election = Election(name, url=own_redis.url, profile="fast")
    group = Partitions(f"{name}-group", url=own_redis.url, profile="fast", partitions=1)
    for member in (election, group):
        member.start(wait=False)
    eventually(lambda: f"{name}: " in caplog.text and f"{name}-group: " in caplog.text)
    work = election.leader_only(otherwise="skipped")(lambda: "done")
    assert work() == "skipped"
    own_redis.restart()
    eventually(lambda: work() == "done" and group.election(0).is_leader())
    election.stop()
    group.stop()
    assert "is not run" not in caplog.text


async def test_the_same_under_asyncio(name, own_redis):
    own_redis.kill()
    election = aio.Election(name, url=own_redis.url, profile="fast")
    group = aio.Partitions(f"{name}-group", url=own_redis.url, profile="fast", partitions=1)
    for member in (election, group):
        await member.start(wait=False)
    await asyncio.to_thread(own_redis.restart)
    await election.wait_leader(LIMIT)
    await asyncio.to_thread(eventually, group.election(0).is_leader)
    await election.stop()
    await group.stop()


def test_work_that_is_skipped_for_want_of_a_start_is_logged_once(name, caplog):
    election = Election(name, url="memory:", **LASTING)

    @election.leader_only()
    def report():
        return "done"

    assert [report(), report()] == [None, None]
    (record,) = caplog.records
    assert "report is not run in process" in record.message
    assert "Call its start() in the process that runs the work" in record.message
    with election:
        eventually(report)
    assert report() is None
    assert caplog.records == [record]  # a stop is the application's own decision


def test_work_that_is_skipped_after_a_failed_start_is_logged_once(name, caplog):
    election = Election(name, url=f"redis://127.0.0.1:{free_port()}", start_timeout=0.05)
    work = election.leader_only()(lambda: "done")
    election.start(wait=False)
    eventually(lambda: work() or "has stopped after an error" in caplog.text)
    assert work() is None
    assert caplog.text.count("is not run") == 1


def test_an_outage_is_logged_where_leader_only_is_the_only_call(name, own_redis, caplog):
    with Election(name, url=own_redis.url, profile="fast") as election:
        work = election.leader_only()(lambda: "done")
        eventually(work)
        own_redis.kill()
        eventually(lambda: not work() and f":{own_redis.port}" in caplog.text)


def test_unusable_credentials_are_logged_and_asked_for_again(name, shared_redis, caplog):
    shared_redis.call("ACL", "SETUSER", name, "on", ">right", "~*", "&*", "+@all")
    answers = [(name, "right"), (name, "\ud800")]

    def credentials():
        return answers.pop() if answers[1:] else answers[0]

    options = {"credentials": credentials, "start_timeout": LIMIT}
    with Election(name, url=shared_redis.url, **options) as election:
        eventually(election.is_leader)
    assert "must be str in UTF-8" in caplog.text


def test_an_error_of_a_groups_thread_is_logged_and_the_group_goes_on(name, caplog):
    def fail():
        raise InterrexError("out of memory", "NO_MEMORY")

    group = Partitions(name, url="memory:", partitions=1)
    group._group.step = fail
    group.start(wait=False)
    eventually(lambda: f"{name}: the group failed: out of memory" in caplog.text)
    del group._group.step
    eventually(lambda: group.owns(0))
    group.stop()


def test_a_transport_that_stops_working_is_logged_once(caplog):
    def send(to, data):
        if data:
            raise OSError("the socket is closed")

    transport = Transport(send, None)
    transport.packets.extend([("b", b""), *[("b", b"lost")] * 300])
    transport.send_all()
    assert caplog.messages == [
        "transport has failed 100 times in a row: OSError('the socket is closed')"
    ]
