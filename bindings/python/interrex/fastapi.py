"""FastAPI and Starlette: one of an application's workers leads.

`lifespan` joins the election while the application runs, and `leader_only` is a dependency for
routes that only the leader may serve. Both take an `interrex.aio.Election` that the module made; it
is started in each worker, never before.
"""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any, TypeVar

from interrex._common.background import LOGGER
from interrex._common.wrappers import name_of
from interrex._errors import InterrexError
from interrex._member.work import Declared, Work
from interrex._membership import Membership
from interrex._supervision.supervised import Scope, election_policy
from interrex._supervision.supervisor import Move, Policy, Supervisor
from interrex._supervision.tasks import TaskHost, supervise
from interrex._types import Token
from interrex.aio import Election, Leadership

try:
    from fastapi import HTTPException
except ImportError as error:
    raise ImportError("interrex.fastapi needs FastAPI: pip install 'interrex[fastapi]'") from error

__all__ = ["leader_only", "lifespan"]

App = TypeVar("App")
Lifespan = Callable[[App], contextlib.AbstractAsyncContextManager[Any]]
Job = Callable[[Leadership], Awaitable[object]]

_RETRY_AFTER_S = 1
_POLICY = Policy(restart_delay=0.25, max_restart_delay=10.0, reset_after=60.0, resign_after=1)


def lifespan(
    election: Election,
    job: Job | None = None,
    *,
    within: Lifespan[App] | None = None,
    progress_timeout: float | None = None,
) -> Lifespan[App]:
    """Return a lifespan in which the application takes part in an election.

    The application serves at once, even if the backend is unreachable. When it ends, the leadership
    is handed over.

    Parameters
    ----------
    election : interrex.aio.Election
        Not started yet.
    job : coroutine function, optional
        ``job(leadership)`` is awaited each time this worker is elected, and cancelled when its
        leadership is over. If it raises, the error is logged and counted, and the worker hands
        over. While it cannot, or has just done so, it restarts ``job`` after a delay that grows
        from 0.25 s to 10 s.
        If it returns, that is logged, and it is done until the next election.
    within : lifespan, optional
        The application's own lifespan. It wraps this one, so the job can use what it sets up.
        Its startup and shutdown can take locks and call the leader; this worker does not lead then.
    progress_timeout : float, optional
        Seconds without progress after which the job is cancelled and restarted, as in
        `interrex.aio.Election.run`.
    """
    _refuse_others("lifespan", election)
    policy = election_policy(election._life, _POLICY, progress_timeout)

    @contextlib.asynccontextmanager
    async def around(app: App) -> AsyncIterator[Any]:
        async with (
            Membership(election) as membership,
            within(app) if within else contextlib.nullcontext() as state,
        ):
            starting = asyncio.create_task(_start(election, membership))
            working = asyncio.create_task(_work(election, job, policy, starting))
            try:
                yield state
            finally:
                starting.cancel()
                await membership.retire()
                await asyncio.wait([starting, working])
                await membership.leave_when_idle()

    return around


def leader_only(election: Election) -> Callable[[], AsyncIterator[Leadership]]:
    """Return a dependency that lets the leader alone answer; it is the `Leadership`.

    Other members respond with 503, with the id of the leader and the header ``Retry-After``. The
    request is leader work: a leadership that is given up lasts until it is answered.
    """
    _refuse_others("leader_only", election)
    election._handle.note_use()

    async def dependency() -> AsyncIterator[Leadership]:
        work = Work(election._life)
        token = work.begin()
        if token is None:
            raise _refusal(election)
        try:
            work.leadership = leadership = Leadership(election._wait, Token(*token))
            yield leadership
        finally:
            work.end()

    return dependency


def _refuse_others(function: str, election: object) -> None:
    if not isinstance(election, Election):
        given = type(election)
        raise TypeError(
            f"{function}() takes an interrex.aio.Election, not {given.__module__}.{given.__name__}"
        )


def _refusal(election: Election) -> HTTPException:
    leader = election.leader
    if election.id is None:
        who = "this worker's election has not started: use lifespan(election) to start it"
    else:
        who = f"{leader.id} leads" if leader else "no leader is known"
    detail = {
        "code": "NOT_LEADER",
        "message": f"{election.name}: only the leader answers this; {who}",
        "leader": leader and leader.id,
    }
    return HTTPException(503, detail, {"Retry-After": str(_RETRY_AFTER_S)})


async def _start(election: Election, membership: Membership) -> None:
    try:
        await membership.compete()
    except Exception as error:  # also the application's own, from a transport's restore()
        if not isinstance(error, InterrexError) or error.code != "STOPPED":
            LOGGER.error(
                "%s: this worker could not join the election, and will never lead: %s",
                election.name,
                error,
                exc_info=not isinstance(error, InterrexError),
            )


class _JobScope(Scope):
    def log_failure(self, error: InterrexError, delay: float | None) -> None:
        is_error = error.__cause__ is not None
        if not is_error or (delay is not None and self.judge(is_hung=False) is not Move.NOW):
            super().log_failure(error, delay)
        else:
            text = "%s failed; the next leader will retry"
            LOGGER.error(text, self.what, exc_info=error.__cause__)

    def note_early_return(self) -> None:
        LOGGER.warning(
            "%s has returned while this worker still leads, and is not called again until the "
            "next election: to keep working, return only once leadership.draining is true, or "
            "raise to be restarted",
            self.what,
        )


async def _work(
    election: Election,
    job: Job | None,
    policy: Policy,
    starting: asyncio.Task[None],
) -> None:
    """Do the job once in each leadership, until the election is stopped."""
    if job is None:
        return

    async def call(leadership: Leadership) -> None:
        doing = job(leadership)
        if inspect.isawaitable(doing):
            await doing
        else:
            LOGGER.error("%s can't be awaited: write it as async def", host.scope.what)

    host = TaskHost(
        election._wait, _JobScope(election._wait, "the leader's job", name_of(job)), call
    )
    supervisor = Supervisor(policy, host)
    await asyncio.wait([starting])
    try:
        election._refuse_to_lead()
        with Declared(election._life, name_of(job)):
            while await host.elected():
                if await supervise(supervisor, host):
                    await host.pause(None)
    except Exception as error:  # the election refused, as it does for an observer
        LOGGER.error("%s: this worker cannot run the job: %s", election.name, error)
