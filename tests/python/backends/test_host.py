"""``host:``: elections whose members reach one another by the application's own network."""

import asyncio
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import eventually

import interrex
from interrex import aio

NAMES = ["a", "b", "c"]
TIMING = {"heartbeat": 0.1, "timeout": 1.0}


def url(name):
    return f"host:{','.join(NAMES)}?self={name}"


def leader_of(members):
    return next((member for member in members if member.is_leader()), None)


def test_threads_carry_it():
    members = {}

    def carrier(sender):
        return lambda to, data: members[to].receive(sender, data)

    for name in NAMES:
        members[name] = interrex.Election(
            "billing", url=url(name), transport=carrier(name), label=name, **TIMING
        )
    with ThreadPoolExecutor() as threads:  # each waits for a majority
        list(threads.map(lambda member: member.start(), members.values()))
    everyone = list(members.values())
    eventually(lambda: leader_of(everyone))
    first = leader_of(everyone)
    first.publish("hello")
    first.set_voters(NAMES)
    with pytest.raises(interrex.InterrexError, match="does not support messages"):
        first.send("all", 1)
    with pytest.raises(interrex.ConfigError, match="not a valid name"):
        first.set_voters(["a", "", "b"])
    first.stop()
    eventually(lambda: leader_of(everyone))
    second = leader_of(everyone)
    eventually(lambda: second.value == "hello")
    for member in everyone:
        member.stop()


def test_a_destination_that_hangs_holds_up_no_other():
    members, hung = {}, set()

    def carrier(sender):
        def send(to, data):
            if hung & {to, sender}:
                time.sleep(1.0)
                raise TimeoutError
            members[to].receive(sender, data)

        return send

    for name in NAMES:
        members[name] = interrex.Election(
            "hangs", url=url(name), transport=carrier(name), label=name, **TIMING
        )
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda member: member.start(), members.values()))
    eventually(lambda: leader_of(members.values()))
    leader = leader_of(members.values())
    hung.add(next(name for name, member in members.items() if member is not leader))
    end = time.monotonic() + 4
    while time.monotonic() < end:
        assert leader.is_leader()
        time.sleep(0.01)
    hung.clear()
    for member in members.values():
        member.stop()
    eventually(lambda: not any("transport-hangs" in one.name for one in threading.enumerate()))


def test_sends_that_do_not_end_are_few():
    async def run():
        under_way = dict.fromkeys(NAMES, 0)

        async def send(to, data):
            under_way[to] += 1
            await asyncio.Event().wait()

        member = aio.Election("few", url=url("a"), transport=send, heartbeat=0.01, timeout=0.03)
        starting = asyncio.ensure_future(member.start())
        await asyncio.sleep(1)
        assert 0 < max(under_way.values()) <= 8
        starting.cancel()
        await member.stop()

    asyncio.run(run())


def test_tasks_carry_it():
    async def run():
        members = {}

        def carrier(sender):
            async def send(to, data):
                await asyncio.sleep(0.001)
                members[to].receive(sender, data)

            return send

        for name in NAMES:
            members[name] = aio.Election(
                "billing", url=url(name), transport=carrier(name), label=name, **TIMING
            )
        await asyncio.gather(*(member.start() for member in members.values()))
        everyone = list(members.values())
        while not leader_of(everyone):
            await asyncio.sleep(0.01)
        await leader_of(everyone).publish([1])
        while any(member.value != [1] for member in everyone):
            await asyncio.sleep(0.01)
        await asyncio.gather(*(member.stop() for member in everyone))

    asyncio.run(run())


def test_one_goes_with_the_other():
    with pytest.raises(interrex.ConfigError, match="needs a function"):
        interrex.Election("billing", url=url("a"))
    with pytest.raises(interrex.ConfigError, match="begins with host:"):
        interrex.Election("billing", url="memory:", transport=print)


def test_a_transport_that_never_works_is_told_of(caplog: pytest.LogCaptureFixture) -> None:
    def send(to: str, data: bytes) -> None:
        raise OSError("no such route")

    url = "host:a,b,c,d,e,f,g?self=a"
    election = interrex.Election("broken", url=url, transport=send, start_timeout=0.3)
    while "no such route" not in caplog.text:
        with pytest.raises(TimeoutError):
            election.start()
