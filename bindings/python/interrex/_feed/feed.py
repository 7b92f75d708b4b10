"""A feed as the application and the command see it. `runner` runs its source."""

from __future__ import annotations

from typing import Any

from interrex._errors import InterrexError
from interrex._feed import FeedStatus
from interrex._feed.options import Plan
from interrex._feed.position import Position, decode, encode, from_json, to_json
from interrex._feed.remedies import Remedies
from interrex._feed.requests import Handler, Requests
from interrex._feed.runner import Runner
from interrex._feed.store import Store
from interrex._types import Json
from interrex.aio import Election


class Feed:
    """What `feed_queue` returns. Its methods work on any instance that has the feed."""

    def __init__(
        self, plan: Plan, store: Store, parent: Election, election_name: str, own: dict[str, Any]
    ) -> None:
        self.name = plan.name
        self._store = store
        self._dependents = parent._dependents
        self._election = self._dependents.open(plan.title, election_name, own, self)
        if plan.allows_two_readers:
            self._election._life.handle.mark_fenced()
        remedies = Remedies({**self._dependents.options, "name": parent.name}, plan.name)
        self._runner = Runner(plan, store, self._election, parent._wait, remedies)
        handlers: dict[str, Handler] = {
            "position": self._answer_position,
            "seek": self._answer_seek,
            "remedy": self._answer_remedy,
            "unfence": self._answer_unfence,
        }
        Requests(self._election, self._runner.report.memory, handlers).listen()
        self._dependents.start()

    def __repr__(self) -> str:
        return f"<Feed {self._election.name!r} {self._election._life.describe()}>"

    async def position(self) -> Position | None:
        """Read the stored position from the queue's server; None before the first item."""
        return decode((await self._store.read()).position)

    async def seek(self, position: Position | None) -> None:
        """Set the position; None starts over. Nothing that was read earlier is added afterwards."""
        like = (await self._store.read()).position if isinstance(position, int) else ""
        await self._runner.seek("" if position is None else encode(position, like))

    def status(self) -> FeedStatus:
        """Return what is known here; on a standby it is up to a second old."""
        state, owner = self._runner.report.state, self._election.leader
        # After a recovery, the seek of a remedy would add jobs again.
        trouble = state.trouble if state.is_failing else state.trouble._replace(remedy="")
        return FeedStatus(
            name=self.name,
            owner=owner,
            is_owner=self._election.token is not None,
            position=decode(state.position),
            progress_at=state.progress_ms and state.progress_ms / 1000,
            last_error=state.error and trouble.with_remedy(state.error),
            last_error_at=state.error_ms and state.error_ms / 1000,
            is_failing=state.is_failing,
            is_full=state.is_full,
            is_stopped=state.is_stopped,
            is_hung=state.is_hung,
            lag=state.lag(has_owner=owner is not None),
            events=state.events,
            last_error_position=decode(trouble.position),
            last_error_cause=trouble.cause or None,
            last_error_remedy=trouble.remedy or None,
        )

    async def stop(self) -> None:
        """Hand the feed over for good. Stopping the election does that until its next start."""
        await self._dependents.close(self._election)

    async def _run(self) -> None:
        await self._runner.run()

    def _note_end(self, error: InterrexError) -> float:
        return self._runner.note_end(error)

    async def _answer_unfence(self, payload: Json) -> None:
        await self._store.unfence()

    async def _answer_position(self, payload: Json) -> Json:
        return to_json((await self._store.read()).position)

    async def _answer_seek(self, payload: Json) -> None:
        await self._runner.seek(_target_of(payload))

    async def _answer_remedy(self, payload: Json) -> bool:
        return await self._runner.apply_remedy(_target_of(payload))


def _target_of(payload: Json) -> str:
    if not isinstance(payload, dict) or "position" not in payload:
        raise TypeError('seek takes {"position": …}')
    return from_json(payload["position"])
