"""A leader hands over to a member that joined after it last read the member list."""

import asyncio
import contextlib

import pytest
from private_servers import LIMIT, eventually

from interrex import Election, InterrexError, aio

from .command import Place

# No periodic read comes within a test, so only the transfer can find the newcomer.
SLOW = {"heartbeat": 60.0, "timeout": 600.0, "stall_limit": 0}


@pytest.fixture(params=["redis", "postgres", "etcd", "local"])
def url(request, tmp_path):
    if request.param == "local":
        return f"local://{tmp_path}"
    return request.getfixturevalue(request.param).url


@pytest.fixture
def name(url, request):
    """An election that was held before: a new one may wait a timeout for its first leader."""
    with Election(request.node.name, url=url) as first:
        eventually(first.is_leader)
    return request.node.name


def test_by_the_command(url, name):
    with Election(name, url=url, **SLOW) as old:
        eventually(old.is_leader)
        with Election(name, url=url, **SLOW), Election(name, url=url, label="new", **SLOW) as new:
            asked = Place(url, name).ask("transfer", "new")
            assert (asked.returncode, asked.stderr) == (0, "")
            eventually(new.is_leader)


def test_by_the_library(url, name):
    with Election(name, url=url, **SLOW) as old:
        eventually(old.is_leader)
        with pytest.raises(InterrexError) as refused:
            old.transfer("f" * 32)
        assert (refused.value.code, old.is_leader()) == ("NO_MEMBER", True)
        with Election(name, url=url, **SLOW), Election(name, url=url, **SLOW) as new:
            old.transfer(new.id)
            eventually(new.is_leader)


def test_by_asyncio(url, name):
    async def hand_over():
        async with aio.Election(name, url=url, **SLOW) as old:
            await asyncio.to_thread(eventually, old.is_leader)
            with Election(name, url=url, **SLOW) as new:
                await old.transfer(new.id)
                eventually(new.is_leader)

    asyncio.run(hand_over())


class Relay:
    """Stands before a server, and can hold its answers back."""

    def __init__(self, port):
        self.port = port
        self.is_open, self.holds_one = asyncio.Event(), asyncio.Event()
        self.is_open.set()

    async def carry(self, reader, writer, is_answer):
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            while data := await reader.read(1 << 16):
                if is_answer and not self.is_open.is_set():
                    self.holds_one.set()
                    await self.is_open.wait()
                writer.write(data)

    async def serve(self, from_client, to_client):
        from_server, to_server = await asyncio.open_connection("127.0.0.1", self.port)
        await asyncio.gather(
            self.carry(from_client, to_server, False), self.carry(from_server, to_client, True)
        )


async def read_members(leader):
    with pytest.raises(InterrexError) as refused:
        await leader.transfer("f" * 32)
    assert refused.value.code == "NO_MEMBER"


@pytest.mark.parametrize("under_way", ["read", "renewal"])
def test_while_an_older_answer_is_under_way(redis, under_way):
    """A read's answer has a member list from before, and a renewal's has none."""
    timing = SLOW | ({"heartbeat": 0.5} if under_way == "renewal" else {})

    async def hand_over():
        relay = Relay(redis.port)
        with contextlib.closing(await asyncio.start_server(relay.serve, "127.0.0.1", 0)) as server:
            far = f"redis://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            async with aio.Election("x", url=far, **timing) as old:
                await asyncio.to_thread(eventually, old.is_leader)
                await read_members(old)  # what follows an election is done after this
                relay.is_open.clear()
                calls = [asyncio.ensure_future(read_members(old))] if under_way == "read" else []
                await relay.holds_one.wait()
                async with aio.Election("x", url=redis.url, **timing) as new:
                    calls.append(asyncio.ensure_future(old.transfer(new.id)))
                    await asyncio.sleep(0.6)  # the next renewal falls due meanwhile
                    relay.is_open.set()
                    await asyncio.wait_for(asyncio.gather(*calls), LIMIT)
                    await asyncio.to_thread(eventually, new.is_leader)

    asyncio.run(hand_over())


class LossyRelay(Relay):
    """Loses the first message that the server pushes once `loses` is set."""

    loses = False

    async def carry(self, reader, writer, is_answer):
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            while data := await reader.read(1 << 16):
                if is_answer and self.loses and b"\r\nmessage\r\n" in data and b"presence" in data:
                    self.loses = False
                else:
                    writer.write(data)


@pytest.mark.parametrize("words", [["transfer", "new"], ["resign"]], ids=lambda words: words[0])
def test_the_command_repeats_a_request_that_was_lost(redis, words):
    async def hand_over():
        relay = LossyRelay(redis.port)
        with contextlib.closing(await asyncio.start_server(relay.serve, "127.0.0.1", 0)) as server:
            far = f"redis://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            async with aio.Election("x", url=far, **SLOW) as old:
                await asyncio.to_thread(eventually, old.is_leader)
                term = old.token.term
                async with aio.Election("x", url=redis.url, label="new", **SLOW) as new:
                    relay.loses = True
                    asked = await asyncio.to_thread(Place(redis.url).ask, *words)
                    assert not relay.loses
                    assert (asked.stdout, asked.stderr) == (f"new leads, term {term + 1}\n", "")
                    await asyncio.to_thread(eventually, new.is_leader)

    asyncio.run(hand_over())
