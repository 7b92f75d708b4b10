"""`fence`, which is the same for threads and for asyncio."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

from interrex._member.base import BaseElection

Producer = TypeVar("Producer")


class QueueFencing(BaseElection):
    def fence(
        self,
        queue: Producer,
        *,
        chunk: int | None = None,
        slot: Callable[[str, Any], str | int | None] | None = None,
    ) -> Producer:
        """Return a view of a BullMQ queue through which only the leader can add jobs.

        Its ``add``, ``addBulk`` and ``upsertJobScheduler`` raise NotLeaderError on a standby, and
        FencedError if the queue's store refuses a former leader. A schedule that is unchanged is
        not written again. The queue itself stays as it is. The view uses its connection, and
        closing either closes both. Its adds are coroutines as the queue's are, so a threaded
        program runs them with one lasting `asyncio.Runner`.

        Parameters
        ----------
        queue : bullmq.Queue or bullmq.FlowProducer
            On Redis or PostgreSQL. With an election of `interrex.testing` it may be a mock.
        chunk : int, optional
            The most jobs that ``addBulk`` sends in one transaction. The exception of a bulk that
            fails has the jobs of the earlier chunks as ``added``. By default a bulk is one
            transaction.
        slot : callable, optional
            Takes a job's name and data, and returns what the job is for, or None. The job's id
            becomes ``<election>-<slot>``, so a second add of it adds nothing.

        Raises
        ------
        ConfigError
            The queue cannot be fenced, or an option is invalid.
        """
        from interrex._queue.view import fenced_view  # asyncio is loaded by those who use it

        self._handle.note_use()
        view: Producer = fenced_view(queue, self, chunk, slot, is_for_tests=self._takes_mocks)
        return view
