"""The feeds guide's source for a subscription with callbacks, against an HTTP server."""

import asyncio
import json
from types import SimpleNamespace
from unittest.mock import AsyncMock

from conftest import ROOT
from feeds import until

from interrex.bullmq import feed_queue
from interrex.testing import AioTestElection


async def test_it_continues_after_an_end_and_a_failure_and_is_closed(caplog):
    # The first answer overfills the queue and ends, the second breaks, and the third stays.
    answers = [(1500, b""), (1501, b"broken\n"), (1502, None)]
    connected = set()

    async def serve(reader, writer):
        after = int((await reader.readuntil(b"\r\n\r\n")).split()[1][1:])
        last, end = answers.pop(0)
        connected.add(writer)
        writer.write(b"HTTP/1.0 200 OK\r\n\r\n")
        writer.writelines(b'{"id": %d}\n' % number for number in range(after + 1, last + 1))
        writer.write(await reader.read() if end is None else end)
        writer.close()
        connected.remove(writer)

    async def subscribe(after, on_event, on_close):
        reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
        writer.write(b"GET /%d HTTP/1.0\r\n\r\n" % (after or 0))
        await reader.readuntil(b"\r\n\r\n")

        async def receive():
            try:
                async for line in reader:
                    await on_event(json.loads(line))
            except ValueError as error:
                await on_close(error)
            else:
                await on_close(None)

        async def close():
            task.cancel()
            writer.close()

        task = asyncio.create_task(receive())
        return SimpleNamespace(close=close)

    section = (ROOT / "docs/guides/feeds.md").read_text("utf-8").split("\n## A subscription")[1]
    names = {"asyncio": asyncio, "subscribe": subscribe}
    exec(section.split("```python\n")[1].split("```")[0], names)
    queue = AsyncMock()
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    async with server, AioTestElection() as election:
        feed = feed_queue(queue, election, names["orders"], name="orders")
        await election.elect()
        await until(feed.position, 1502)
        await feed.stop()
        await until(lambda: len(connected), 0)
    added = [job["data"]["id"] for call in queue.addBulk.call_args_list for job in call.args[0]]
    assert added == list(range(1, 1503))
    assert "Expecting value" in caplog.text
