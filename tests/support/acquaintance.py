"""Starts several members of one election, and returns once every member sees every candidate.

A leader that knows no other candidate cannot name a successor, and leads again after a resignation.
Looking at the members is a use of the leadership, so none of them is idle afterwards.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Iterator

from private_servers import LIMIT, eventually

from interrex import Election, aio


def are_acquainted(*elections: Election | aio.Election) -> bool:
    """Each knows the leader, and lists all of them as they list themselves."""
    views = {it.id: {row.id: row.candidate for row in it.members()} for it in elections}
    own_rows = {member: view.get(member) for member, view in views.items()}
    return all(view == own_rows for view in views.values()) and all(it.leader for it in elections)


@contextlib.contextmanager
def together(*elections: Election) -> Iterator[tuple[Election, ...]]:
    """Starts them in this order, and the first leads."""
    with contextlib.ExitStack() as stack:
        for election in elections:
            stack.enter_context(election)
            eventually(elections[0].is_leader)
        for election in elections[:-1]:  # the answer has the members, long before the next poll
            election.set_meta(election.meta, timeout=LIMIT)
        eventually(lambda: are_acquainted(*elections))
        yield elections


@contextlib.asynccontextmanager
async def together_in_tasks(*elections: aio.Election) -> AsyncIterator[tuple[aio.Election, ...]]:
    """As `together`."""
    async with contextlib.AsyncExitStack() as stack:
        for election in elections:
            await stack.enter_async_context(election)
            await elections[0].wait_leader(LIMIT)
        async with asyncio.timeout(LIMIT):
            for election in elections[:-1]:
                await election.set_meta(election.meta)
            while not are_acquainted(*elections):
                await asyncio.sleep(0.005)
        yield elections
