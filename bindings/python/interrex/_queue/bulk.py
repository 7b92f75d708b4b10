"""How a bulk of BullMQ jobs is sent: as one transaction, or in chunks.

Redis serves nobody during a transaction, not even the leader's heartbeat, so a large one is worth a
warning. A bulk is never split unless the option `chunk` asks for it, and a flow never is.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from typing import Any

from interrex._errors import ConfigError, InterrexError

Entries = Sequence[Mapping[str, Any]]

# More jobs than this keep Redis busy for long enough to delay its other clients.
LARGE = 5000


def _jobs_in(entries: Entries) -> int:
    return sum(1 + _jobs_in(entry.get("children") or ()) for entry in entries)


def _chunks(entries: Entries, limit: int) -> Iterator[Entries]:
    """Yield consecutive parts of at most `limit` jobs. A flow with more is a part of its own."""
    start = jobs = 0
    for index, entry in enumerate(entries):
        more = _jobs_in([entry])
        if jobs and jobs + more > limit:
            yield entries[start:index]
            start, jobs = index, 0
        jobs += more
    yield entries[start:]


class Bulks:
    def __init__(self, chunk: int | None, warn: Callable[[str], None]) -> None:
        if chunk is not None and (type(chunk) is not int or chunk < 1):
            error = ConfigError(
                f"chunk is {chunk!r:.60}: it must be a whole number of jobs, 1 or more", "CONFIG"
            )
            error.option = "chunk"
            raise error
        self.chunk = chunk
        self._warn = warn

    async def add(self, entries: Entries, send: Callable[[Entries], Awaitable[Any]]) -> Any:
        """Add the entries by `send`, which makes one transaction of what it is given."""
        if self.chunk is None:
            self._weigh(entries)
            return await send(entries)
        added: list[Any] = []
        try:
            for part in _chunks(entries, self.chunk):
                self._weigh(part)
                jobs = await send(part)
                if jobs is None:
                    raise InterrexError("the flow producer is closed")
                added += jobs
        except BaseException as error:  # a lost leadership cancels its task
            error.added = added  # type: ignore[attr-defined]
            error.add_note(f"addBulk stopped after {len(added)} of {len(entries)}")
            raise
        return added

    def _weigh(self, part: Entries) -> None:
        if (jobs := _jobs_in(part)) <= LARGE:
            return
        advice = (
            "A flow is never split, regardless of the chunk option: use smaller flows"
            if len(part) == 1
            else "To add them in parts, fence the queue with chunk=1000"
        )
        self._warn(
            f"addBulk sends {jobs} jobs in one transaction, which blocks Redis for all other "
            f"clients, and can cost the leadership if its lease is short. {advice}"
        )
