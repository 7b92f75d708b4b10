"""The same with asyncio: the block is cancelled if the leadership ends before it.

Set INTERREX_URL, such as to local:.
"""

import asyncio

from interrex import aio


async def main() -> None:
    async with aio.Election("job") as election, election.lead() as leadership:
        await asyncio.sleep(0.1)
        print(f"term {leadership.term}: done as {election.id}")


asyncio.run(main())
