"""One of several processes that elect a leader over asyncio streams.

Each saves its state in a directory, so the count of leaderships goes on after all of them were
down. In three terminals, with 7001, 7002 and 7003:

    python leader.py 7001 7001,7002,7003 /tmp/election

Where others can reach the port, add &secret=… to the URL.
"""

import asyncio
import contextlib
import struct
import sys
from collections import defaultdict
from urllib.parse import quote

from interrex import InterrexError, NotLeaderError, aio

HEAD = struct.Struct("!HI")  # the sender's port, and the length of the packet
PACKET_MAX = 8 << 20


class Network:
    """Keeps a connection to each of the others, and opens a new one where it has ended."""

    election: aio.Election

    def __init__(self, port: int) -> None:
        self.port = port
        self.writers: dict[str, asyncio.StreamWriter] = {}
        self.turns: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def send(self, to: str, data: bytes) -> None:
        async with asyncio.timeout(1.5), self.turns[to]:
            if to not in self.writers or self.writers[to].is_closing():
                _, self.writers[to] = await asyncio.open_connection("127.0.0.1", int(to))
            await self.writers[to].drain()  # first, so that nothing piles up for one that hangs
            self.writers[to].write(HEAD.pack(self.port, len(data)) + data)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        ends = (EOFError, OSError, asyncio.CancelledError)
        with contextlib.closing(writer), contextlib.suppress(*ends):
            while True:
                sender, length = HEAD.unpack(await reader.readexactly(HEAD.size))
                if length > PACKET_MAX:
                    return
                self.election.receive(str(sender), await reader.readexactly(length))


async def count_leaderships(election: aio.Election, own: str) -> None:
    async for event in election.events():  # ends with the election
        if event.kind == "elected" and event.token:
            before = election.value
            count = before + 1 if isinstance(before, int) else 1
            try:
                await election.publish(count)
                print(f"{own} leads, term {event.token.term}, leadership {count}", flush=True)
            except InterrexError as error:
                print(error, file=sys.stderr)
                with contextlib.suppress(NotLeaderError):  # the leadership may be lost already
                    await election.resign()


async def main(own: str, voters: str, directory: str) -> None:
    network = Network(int(own))
    url = f"host:{voters}?self={own}&dir={quote(directory)}"
    network.election = aio.Election("streams", url=url, label=own, transport=network.send)
    await asyncio.start_server(network.serve, "127.0.0.1", int(own))
    async with network.election as election:
        await count_leaderships(election, own)


asyncio.run(main(*sys.argv[1:]))
