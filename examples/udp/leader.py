"""The same as leader.mjs, in Python: python leader.py 7002 7001,7002,7003."""

import asyncio
import sys

from interrex import aio


class Network(asyncio.DatagramProtocol):
    """Brings to the election what others sent."""

    election: aio.Election

    def datagram_received(self, data: bytes, address: tuple[str, int]) -> None:
        self.election.receive(str(address[1]), data)


async def tell(election: aio.Election, own: str) -> None:
    async for event in election.events():  # ends with the election
        if event.kind == "elected":
            print(f"{own} leads, term {election.term}", flush=True)


async def main(own: str, voters: str, directory: str = "") -> None:
    loop = asyncio.get_running_loop()
    socket, network = await loop.create_datagram_endpoint(Network, ("127.0.0.1", int(own)))

    async def send(to: str, data: bytes) -> None:
        socket.sendto(data, ("127.0.0.1", int(to)))

    url = f"host:{voters}?self={own}" + (f"&dir={directory}" if directory else "")
    network.election = aio.Election("udp", url=url, label=own, transport=send)
    async with network.election as election:
        await tell(election, own)


asyncio.run(main(*sys.argv[1:]))
