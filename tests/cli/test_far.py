"""The verbs that only visit work on a backend that is far away."""

import asyncio
import contextlib

import pytest
from private_servers import eventually

from interrex import Election

from .command import Place, interrex

ROUND_TRIP = 0.12


async def carry(reader, writer, delay):
    with contextlib.closing(writer), contextlib.suppress(ConnectionError):
        while data := await reader.read(1 << 16):
            await asyncio.sleep(delay)
            writer.write(data)


def from_afar(redis, *words):
    async def serve(from_client, to_client):
        from_server, to_server = await asyncio.open_connection("127.0.0.1", redis.port)
        await asyncio.gather(
            carry(from_client, to_server, 0), carry(from_server, to_client, ROUND_TRIP)
        )

    async def ask():
        with contextlib.closing(await asyncio.start_server(serve, "127.0.0.1", 0)) as server:
            url = f"redis://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            return await asyncio.to_thread(interrex, *words, "--url", url)

    asked = asyncio.run(ask())
    assert asked.returncode == 0, asked.stderr
    return asked.stdout


@pytest.mark.parametrize("verb", ["status", "list", "members"])
def test_the_leader_is_named(redis, verb):
    with Election("far", url=redis.url, label="web-1", heartbeat=0.2, timeout=10) as leader:
        eventually(leader.is_leader)
        assert "web-1" in from_afar(redis, verb, "--name", "far")


def test_an_unused_election_is_purged(redis):
    assert Place(redis.url, "unused").ask("run", "--", "true").returncode == 0
    assert from_afar(redis, "purge", "unused") == "unused\tforgotten\n"


def test_a_poll_is_paused_and_resumed(redis):
    with Election("steered", url=redis.url) as leader:
        leader.poll("due", 0.1, lambda _: None)
        eventually(leader.jobs)
        for verb, is_paused in (("--pause", True), ("--resume", False)):
            from_afar(redis, "jobs", "--name", "steered", verb, "due")
            eventually(lambda wanted=is_paused: leader.jobs()[0].paused == wanted)
