"""An event log that a test appends to, and a feed's source that follows it."""

import asyncio
import inspect

from conftest import LIMIT


def item_of(n):
    return {"position": n, "jobs": [{"name": "event", "data": n}]}


def up_to(last):
    return list(range(1, last + 1))


class Log:
    """The position of an event is its number."""

    def __init__(self, length=0, to_item=item_of):
        self.length, self.to_item = length, to_item
        self.starts = []
        self.open = self.read = 0

    async def source(self, after):
        self.starts.append(after)
        self.open += 1
        n = after or 0
        try:
            while True:
                while n >= self.length:  # noqa: ASYNC110 - a test sets it without a call
                    await asyncio.sleep(0.01)
                self.read = n = n + 1
                yield self.to_item(n)
        finally:
            self.open -= 1


async def until(look, expected=True):
    async with asyncio.timeout(LIMIT):
        while True:
            found = look()
            if (await found if inspect.isawaitable(found) else found) == expected:
                return
            await asyncio.sleep(0.01)


async def failure_of(feed):
    await until(lambda: feed.status().is_failing)
    return feed.status().last_error
