"""The requests of an election's `every` jobs, from one start until the stop.

One thread or task calls `step`, so requests go out in order: a later tick would cover the earlier
ones. Nothing here waits, or runs a job.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import NamedTuple

from interrex._calls.run_now import Offer, RunRequest
from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._jobs.once import Call, Once, end_recovery, records
from interrex._jobs.period_plan import Cursor, Plan, now_ms
from interrex._jobs.running import Running
from interrex._member.life import Life
from interrex._member.process import Waiting
from interrex._member.requests import Pending
from interrex._once import JobRecord, Mode
from interrex._supervision.supervisor import is_interruption

_SLEEP_MAX_MS = 10_000  # a wait follows neither a step of the wall clock nor a suspended machine
_READ = Once("", mode=Mode.READ, grace=30.0)


class Turn(NamedTuple):
    """A request to the ledger, which may become a run."""

    plan: Plan
    call: Call
    pending: Pending
    manual: RunRequest | None

    def is_ready(self) -> bool:
        return self.pending.settled is not None or bool(self.manual and self.manual.is_aborted)


class Agenda:
    def __init__(self, life: Life, wait: Waiting, plans: dict[str, Plan]) -> None:
        self._life = life
        self._wait = wait
        self._plans = plans  # any thread may change them, and then sets `has_changed`
        self.has_changed = True
        self._started_at = now_ms()
        self._stops = life.stops
        self._is_over = False
        self._term: int | None = None
        self._cursors: dict[Plan, Cursor] = {}
        self._turns: list[Turn] = []
        self._running: Running[Plan] = Running()
        self._reading: tuple[Call, Pending] | None = None
        self._has_read_failed = False  # ticks wait for one read only, because they report an outage
        self._offer = Offer(life, plans.get)
        self._offer.open()

    def is_over(self) -> bool:
        self._is_over |= self._life.is_ending() or self._life.stops != self._stops
        return self._is_over

    def is_done(self) -> bool:
        """Whether nothing can start any more. A tick that was recorded runs during a stop, too."""
        return self.is_over() and not self._turns

    def has_work(self) -> bool:
        if any(turn.is_ready() for turn in self._turns):
            return True
        if self.is_over():
            return not self._turns
        if self._running.has_newly_abandoned():
            return True
        is_read = self._reading is not None and self._reading[1].settled is not None
        is_called = bool(self._offer.waiting)
        return self.has_changed or is_read or is_called or self._leader_term() != self._term

    def sleep_s(self) -> float:
        now = now_ms()
        awaits_read = self._reading and not self._has_read_failed
        cursors = [] if self.is_over() or awaits_read else list(self._cursors.values())
        return max(min([_SLEEP_MAX_MS, *(it.expected - now for it in cursors)]), 1) / 1000

    def step(self) -> Iterator[Turn]:
        """Make the requests that are due, and yield those that are to be run here."""
        if not self.is_over():
            self._follow_plans()
            for call, plan in self._running.take_abandoned():
                if plan in self._cursors and call.once.repeats_failures:
                    self._ask(plan, call.once)
            self._ask_for_ticks()
            for request, plan in self._offer.take():
                try:
                    self._ask(plan, plan.manual_request(request.tick), request)
                except InterrexError as error:
                    request.fail(error)
        for turn in [it for it in self._turns if it.is_ready()]:
            self._turns.remove(turn)
            settled = turn.pending.settled
            if settled and settled.token and (turn.manual is None or turn.manual.commit()):
                if turn.manual:
                    turn.manual.started()
                yield turn
            else:
                turn.call.end()
                self._decline(turn.plan, turn.manual, settled.error if settled else None)

    def close(self) -> None:
        self._is_over = True
        with contextlib.suppress(InterrexError):  # the election is closed
            self._offer.close()
            while self._turns:
                self._give_up(self._turns[0])

    def watching(self, plan: Plan, call: Call) -> contextlib.AbstractContextManager[None]:
        """Report an abandoned attempt and ask for the next one, since its runner cannot."""
        return self._running.watching(call, plan)

    @contextlib.contextmanager
    def reporting(self, turn: Turn) -> Iterator[None]:
        """Log the error of a run. The ledger reports an interruption."""
        try:
            yield
        except Exception as error:
            if not (turn.call.was_interrupted and is_interruption(error)):
                once = turn.call.once
                tick = datetime.fromtimestamp(once.tick / 1000, UTC).isoformat()
                LOGGER.exception('%s: job "%s" failed at tick %s', self._life.name, once.job, tick)

    def _leader_term(self) -> int | None:
        return self._life.status().term or None

    def _has_elder(self) -> bool:
        rows = self._life.handle.members()
        return next((not is_self for _, _, _, candidate, is_self, _, _ in rows if candidate), False)

    def _follow_plans(self) -> None:
        self.has_changed = False
        plans = self._plans.copy()
        for plan in [it for it in self._cursors if plans.get(it.once.job) is not it]:
            del self._cursors[plan]
            for turn in [it for it in self._turns if it.plan is plan and not it.is_ready()]:
                self._give_up(turn)
            if plan.once.job not in plans:
                self._ask(plan, Once(plan.once.job, mode=Mode.WITHDRAW))
        for plan in plans.values():
            if plan not in self._cursors:
                self._cursors[plan] = Cursor(
                    plan, self._started_at, self._life.handle.grace_extension
                )

    def _ask_for_ticks(self) -> None:
        term = self._leader_term()
        if term != self._term and self._reading and self._reading[1].settled:
            self._reading = None  # it may be older than the last leader's writes
        self._term = term
        own_term = term if self._life.handle.leads() else None
        unannounced = {it for it in self._cursors.values() if term and it.announced_to != term}
        follows = own_term is None or (bool(unannounced) and self._has_elder())
        needs_records = any(it.needs_record(follows=follows) for it in unannounced)
        known = self._read() if needs_records else {}
        if known is not None:
            self._reading, self._has_read_failed = None, False
        elif not self._has_read_failed:
            return
        now = now_ms()
        for plan, cursor in self._cursors.items():
            if term and known is not None and cursor in unannounced:
                record = known.get(plan.once.job)
                for once in cursor.announce(now, term, own_term, record, follows=follows):
                    self._ask(plan, once)
                if plan.keeps_ticks:
                    end_recovery(self._life, plan.once.job, term)
            else:
                for once in cursor.advance(now, own_term):
                    self._ask(plan, once)

    def _read(self) -> dict[str, JobRecord] | None:
        """Return the ledger, or None while it is being read."""
        try:
            settled = self._reading[1].settled if self._reading else None
            if settled and settled.error and settled.error.code == "TIMEOUT":
                settled, self._reading, self._has_read_failed = None, None, True
            if self._reading is None:
                call = Call(self._life, _READ)
                self._reading = call, self._wait.ask(call.request)
            return {record.job: record for record in records(self._life)} if settled else None
        except InterrexError:  # the next request has the same trouble, and reports it
            return {}

    def _ask(self, plan: Plan, once: Once, manual: RunRequest | None = None) -> None:
        call = Call(self._life, once)
        try:
            self._turns.append(Turn(plan, call, self._wait.ask(call.request), manual))
        except (InterrexError, ValueError) as error:
            self._decline(plan, manual, error)

    def _give_up(self, turn: Turn) -> None:
        self._turns.remove(turn)
        turn.call.end()
        self._decline(turn.plan, turn.manual, None)

    def _decline(self, plan: Plan, manual: RunRequest | None, error: Exception | None) -> None:
        if manual and error:
            manual.fail(error)
        elif manual:
            manual.close()
        # A member that stops leaves the tick to the others, who report it if it is missed.
        elif error and getattr(error, "code", None) != "STOPPED":
            LOGGER.error('%s: job "%s" cannot run: %s', self._life.name, plan.once.job, error)
