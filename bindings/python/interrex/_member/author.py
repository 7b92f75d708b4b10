"""Which leadership a publish or a fenced add belongs to: the one that began the calling work.

A handler may outlast its leadership, and the member may lead again by then. Its writes must not
pass as those of the new leadership.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from interrex._errors import NotLeaderError
from interrex._member.life import Life
from interrex._member.requests import Request
from interrex._member.work import running_here
from interrex._types import Json, Token

if TYPE_CHECKING:
    from interrex._member.leadership import BaseLeadership


class Author:
    """The given leadership, else that of the innermost leader work of this election, if any."""

    __slots__ = ("_jobs", "_life", "_runs", "token")

    def __init__(self, life: Life, given: BaseLeadership[Any] | None = None) -> None:
        found: list[BaseLeadership[Any]] = [
            work.leadership
            for work in running_here()
            if life.is_same_election(work._life)
            and work.is_leader_work
            and work.leadership is not None
        ]
        if given is not None:
            found.append(given)
        self._life = life
        self.token: Token | None = found[-1]._token if found else None  # None: the present one
        # Work that a supervised call has begun under the same leadership is part of that call.
        self._runs = [it._run for it in found if it._run and it._token == self.token]
        self._jobs = [it._job for it in found if it._job and it._token == self.token]

    @property
    def abort(self) -> str | None:
        """Why it may not write even if its leadership lasts."""
        for job in self._jobs:
            if reason := job.reason():
                return reason
        revoked = None
        for run in self._runs:  # each fenced add asks, and a loop is faster than generators
            if run.stalled_at is not None and not run.revoked:
                return "the calling work was aborted after its progress_timeout"
            revoked = revoked or run.revoked
        return revoked or None

    def note_progress(self) -> None:
        for run in self._runs:
            run.note_progress()

    def publish(self, value: Json) -> Request:
        life, token = self._life, self.token
        request = life.conversation.publish(value, 0 if token is None else token.term)
        life.refuse_fork()
        why = self.abort
        # The core compares the term, which a store that has lost its data may give out again.
        if token is not None and life.token_in_force() not in (None, token):
            why = f"the calling work belongs to the leadership of term {token.term}, which is over"
        if why is not None:
            raise NotLeaderError(f"{life.name}: nothing was published: {why}", "NOT_LEADER")
        return request
