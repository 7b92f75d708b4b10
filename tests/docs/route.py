"""One process's way to a server. A test can hold a request on it, or cut it, and so meet a program
at an exact step without editing it."""

import asyncio
import contextlib
import re
import socket
import threading


class Route(contextlib.ExitStack):
    def __init__(self, server):
        super().__init__()
        self.requests, self.replies = [], []  # the bytes of each, as they arrived
        self.held = threading.Event()
        self._target, self._clients = server.port, set()
        self._pattern, self._is_cut, self._refusal = None, False, None
        listener = socket.create_server(("127.0.0.1", 0))
        self.port = listener.getsockname()[1]
        self.url = server.url.replace(f":{server.port}", f":{self.port}")
        listening = threading.Event()
        thread = threading.Thread(target=asyncio.run, args=(self._serve(listener, listening),))
        thread.start()
        listening.wait()
        self.callback(thread.join)
        self.callback(self._loop.call_soon_threadsafe, self._ended.set)

    def count(self, pattern):
        return sum(re.search(pattern, request) is not None for request in self.requests)

    def hold(self, pattern):
        """Keeps the next request that matches, and sets `held`. Other connections go on."""
        self.held.clear()
        self._released, self._pattern = self._loop.create_future(), pattern

    def release(self, is_delivered=True):
        self._loop.call_soon_threadsafe(self._released.set_result, is_delivered)

    def cut(self, refusal=None):
        """Ends every connection, also later ones. With a `refusal`, each request gets that."""
        self._is_cut, self._refusal = not refusal, refusal
        if self._is_cut:
            self._loop.call_soon_threadsafe(lambda: [it.close() for it in self._clients])

    def restore(self):
        self._is_cut, self._refusal = False, None

    async def _serve(self, listener, listening):
        self._loop, self._ended = asyncio.get_running_loop(), asyncio.Event()
        server = await asyncio.start_server(self._connect, sock=listener)
        listening.set()
        await self._ended.wait()
        server.close()

    async def _connect(self, from_client, to_client):
        # asyncio sets this only for sockets that it has made.
        to_client.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._clients.add(to_client)
        with contextlib.closing(to_client), contextlib.suppress(OSError, asyncio.CancelledError):
            if not self._is_cut:
                from_server, to_server = await asyncio.open_connection("127.0.0.1", self._target)
                await asyncio.gather(
                    self._ask(from_client, to_server, to_client),
                    self._answer(from_server, to_client),
                )
        self._clients.discard(to_client)

    async def _ask(self, from_client, to_server, to_client):
        with contextlib.closing(to_server), contextlib.suppress(OSError):
            while data := await from_client.read(65536):
                self.requests.append(data)
                if self._pattern and re.search(self._pattern, data):
                    self._pattern = None
                    self.held.set()
                    if not await self._released:
                        return
                if self._refusal:
                    to_client.write(self._refusal)
                else:
                    to_server.write(data)

    async def _answer(self, from_server, to_client):
        with contextlib.closing(to_client), contextlib.suppress(OSError):
            while data := await from_server.read(65536):
                self.replies.append(data)
                to_client.write(data)
