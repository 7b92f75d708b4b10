"""What the tests of fenced queues share."""

from conftest import LIMIT

from interrex import aio


class Frozen(aio.Election):
    """A leader that was stopped right after it was asked: it still believes in this token."""

    token = None

    def __init__(self, leader, namespace=None):
        super().__init__(leader.name, namespace=namespace, url="memory:")
        self.token = leader.token
        self._where = leader._where  # so that it has the leader's register


async def count_of(queue):
    kinds = ("waiting", "delayed", "prioritized", "waiting-children")
    return sum((await queue.getJobCounts(*kinds)).values())


async def lead_again(leader):
    await leader.resign()
    return await leader.wait_leader(LIMIT)
