"""A TCP relay in front of a test's store, which can put the store further away."""

import asyncio
import contextlib
import socket
import threading


class Relay:
    def __init__(self, store_port: int, listener: socket.socket | None = None) -> None:
        self._listener = listener or socket.create_server(("127.0.0.1", 0))
        self.delay_s = 0.0  # in each direction
        self._store_port = store_port
        listening = threading.Event()
        self._thread = threading.Thread(target=asyncio.run, args=(self._serve(listening),))
        self._thread.start()
        listening.wait()

    async def _serve(self, listening: threading.Event) -> None:
        self._loop, self._ended = asyncio.get_running_loop(), asyncio.Event()
        server = await asyncio.start_server(self._connect, sock=self._listener)
        self.port = server.sockets[0].getsockname()[1]
        listening.set()
        await self._ended.wait()
        server.close()

    async def _connect(self, reader, writer) -> None:
        # asyncio sets this only for sockets that it has made.
        writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.CancelledError):
            answers, requests = await asyncio.open_connection("127.0.0.1", self._store_port)
            await asyncio.gather(self._pass(reader, requests), self._pass(answers, writer))

    async def _pass(self, reader, writer) -> None:
        """The end of the stream travels like its bytes."""
        under_way = asyncio.Queue()

        async def receive() -> None:
            data = None
            while data != b"":
                try:
                    data = await reader.read(65536)
                except OSError:
                    data = b""
                under_way.put_nowait((self._loop.time() + self.delay_s, data))

        async def deliver() -> None:
            with contextlib.closing(writer):
                while True:
                    at, data = await under_way.get()
                    await asyncio.sleep(at - self._loop.time())
                    if not data or writer.is_closing():
                        return
                    writer.write(data)

        await asyncio.gather(receive(), deliver())

    def end(self) -> None:
        self._loop.call_soon_threadsafe(self._ended.set)
        self._thread.join()
