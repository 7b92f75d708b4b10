"""Many requests at once: they take their turns, and renewals get theirs in between."""

import asyncio
import contextlib

import pytest
from conftest import LIMIT, eventually

from interrex import aio

# A store that writes one thing at a time needs much longer for the burst than one write may take.
TIMING = {"heartbeat": 0.5, "timeout": 4}
COUNT, PADDING = 1000, "x" * 5000


@pytest.fixture
def far_away(elsewhere):
    """Gives the URL of a store that is 5 ms away, and takes a piece of so many bytes in that time.

    The relay has its own loop. The test's loop stands still while it raises a thousand refusals,
    and the requests under way would time out meanwhile.
    """
    servers = []

    async def carry(reader, writer, delay, piece):
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            while data := await reader.read(piece):
                writer.write(await asyncio.sleep(delay, data))

    async def close():
        for server in servers:
            server.close()
        relays = asyncio.all_tasks() - {asyncio.current_task()}
        for task in relays:
            task.cancel()
        await asyncio.gather(*relays, return_exceptions=True)

    def url_of(store, piece=1 << 16):
        async def relay(from_client, to_client):
            with contextlib.closing(to_client), contextlib.suppress(asyncio.CancelledError):
                from_store, to_store = await asyncio.open_connection("127.0.0.1", store.port)
                with contextlib.closing(to_store):
                    await asyncio.gather(
                        carry(from_client, to_store, 0.005, piece),
                        carry(from_store, to_client, 0, piece),
                    )

        servers.append(elsewhere(asyncio.start_server(relay, "127.0.0.1", 0)))
        return store.url.replace(f":{store.port}", f":{servers[-1].sockets[0].getsockname()[1]}")

    yield url_of
    elsewhere(close())


@pytest.fixture(params=["postgres", "etcd"])
def far_url(request, far_away):
    return far_away(request.getfixturevalue(f"shared_{request.param}"))


def publishes(election, count):
    return asyncio.gather(
        *(election.publish([number, PADDING]) for number in range(count)), return_exceptions=True
    )


def failures(outcomes):
    return {outcome.code for outcome in outcomes if isinstance(outcome, Exception)}


async def test_all_publishes_are_written_in_order(url, name):
    async with aio.Election(name, url=url, **TIMING) as election, election.lead(LIMIT):
        versions = await publishes(election, COUNT)
        assert not failures(versions)
        assert [version.index for version in versions] == list(range(1, COUNT + 1))


async def test_all_messages_arrive_in_order(url, name):
    async with (
        aio.Election(name, url=url, **TIMING) as sender,
        sender.lead(LIMIT),
        aio.Election(name, url=url, **TIMING) as receiver,
    ):
        events = receiver.events()
        await asyncio.gather(*(sender.send("all", [number, PADDING]) for number in range(COUNT)))
        heard = (event.data[0] async for event in events if event.kind == "message")
        assert [await anext(heard) for _ in range(COUNT)] == list(range(COUNT))


@pytest.mark.parametrize("end", ["resign", "stop"])
async def test_an_end_overtakes_none_of_them(url, name, end):
    async with aio.Election(name, url=url, **TIMING) as election:
        await asyncio.to_thread(eventually, election.is_leader)
        burst = publishes(election, 30)
        await asyncio.sleep(0)  # all are asked for now
        await getattr(election, end)()
        assert not failures(await burst)


async def test_nor_does_the_end_of_a_drain(url, name):
    async with aio.Election(name, url=url, **TIMING) as election:
        events = election.events()
        async with election.lead(LIMIT):
            election._handle.resign()  # from outside of the work
            await anext(event async for event in events if event.kind == "draining")
            burst = publishes(election, 30)
            await asyncio.sleep(0)
        assert not failures(await burst)


async def test_a_leader_that_stops_drains_them_in_turns(far_url, name):
    async with aio.Election(name, url=far_url, drain_limit=60, **TIMING) as election:
        await asyncio.to_thread(eventually, election.is_leader)
        sends = [election.send("all", number) for number in range(300)]
        burst = asyncio.gather(*sends, return_exceptions=True), publishes(election, 300)
        await asyncio.sleep(0)
        await election.stop()
        assert not failures(await burst[0] + await burst[1])


async def test_a_follower_that_stops_hands_all_over(far_url, name):
    async with aio.Election(name, url=far_url, candidate=False, timeout=30) as election:
        burst = asyncio.gather(
            *(election.send("all", n) for n in range(30)), return_exceptions=True
        )
        await asyncio.sleep(0)
        await election.stop()
        assert not failures(await burst)


@pytest.mark.parametrize(
    ("backend", "count", "size"), [("postgres", 600, 1), ("etcd", 400, 1), ("redis", 120, 60_000)]
)
async def test_a_follower_that_stops_amid_a_burst_disturbs_nobody(
    request, far_away, name, backend, count, size
):
    url = far_away(request.getfixturevalue(f"shared_{backend}"), 1 << 14)
    async with (
        aio.Election(name, url=url, **TIMING) as leader,
        leader.lead(LIMIT),
        aio.Election(name, url=url, drain_limit=60, **TIMING) as follower,
    ):
        sends = (follower.send("leader", "x" * size) for _ in range(count))
        burst = asyncio.gather(*sends, return_exceptions=True)
        await asyncio.sleep(0)
        stopped = asyncio.ensure_future(follower.stop())
        await asyncio.sleep(0.1)
        await leader.publish("amid the burst")
        await stopped
        assert not failures(await burst)
        assert leader.metrics()["reconnects"] == 0
        await asyncio.to_thread(eventually, lambda: len(leader.members()) == 1)


async def test_a_standby_that_runs_out_of_time_fails_the_rest_and_leaves(far_url, name):
    timing = {"heartbeat": 0.5, "timeout": 3}
    async with (
        aio.Election(name, url=far_url, **timing) as leader,
        leader.lead(LIMIT),
        aio.Election(name, url=far_url, drain_limit=0, **timing) as follower,
    ):
        sends = (follower.send("leader", 1) for _ in range(COUNT))
        burst = asyncio.gather(*sends, return_exceptions=True)
        await asyncio.sleep(0)
        await follower.stop()
        assert failures(await burst) == {"STOPPED"}
        assert leader.metrics()["reconnects"] == 0
        await asyncio.to_thread(eventually, lambda: len(leader.members()) == 1)


async def test_a_store_that_hangs_does_not_hold_up_a_standby_that_stops(own_etcd, name):
    async with aio.Election(name, url=own_etcd.url, candidate=False, drain_limit=3600) as election:
        own_etcd.freeze()
        sends = asyncio.gather(
            *(election.send("all", 1) for _ in range(99)), return_exceptions=True
        )
        await asyncio.sleep(0)
        await asyncio.wait_for(election.stop(), LIMIT)
        assert failures(await sends) <= {"UNREACHABLE", "STOPPED"}
        assert all(isinstance(outcome, Exception) for outcome in await sends)


async def test_the_drain_limit_ends_their_turns(far_url, name):
    async with aio.Election(name, url=far_url, drain_limit=0.05, timeout=60) as election:
        await asyncio.to_thread(eventually, election.is_leader)
        burst = publishes(election, COUNT)
        await asyncio.sleep(0)
        await election.resign()
        assert failures(await burst) == {"NOT_LEADER"}


async def test_a_store_that_hangs_leaves_none_of_them_waiting(own_etcd, name):
    async with aio.Election(name, url=own_etcd.url, **TIMING) as election:
        await asyncio.to_thread(eventually, election.is_leader)
        own_etcd.freeze()
        sends = asyncio.gather(
            *(election.send("all", 1) for _ in range(99)), return_exceptions=True
        )
        assert failures(await publishes(election, 99))
        assert failures(await sends) == {"UNREACHABLE"}
