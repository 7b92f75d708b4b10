"""The requests of an election's `every` jobs, from one start until the stop.

One thread or task calls `step`. It asks for each tick when it is due, and for those that the
core finds to be owed. Nothing here waits, or runs a job.
"""

from __future__ import annotations

import collections
import contextlib
import functools
from collections.abc import Iterator

from interrex._calls.run_now import Offer, RunRequest
from interrex._common.background import LOGGER
from interrex._errors import InterrexError
from interrex._jobs.attempts import Unattended
from interrex._jobs.declaration import Declaration
from interrex._jobs.ending import Ending
from interrex._jobs.once import Once
from interrex._jobs.period_plan import Plan, now_ms
from interrex._jobs.period_timers import Timers
from interrex._jobs.period_turns import Turn, Turns
from interrex._jobs.running import Running
from interrex._member.life import Life
from interrex._member.process import Waiting
from interrex._once import Mode, Outcome

_SLEEP_MAX_MS = 10_000  # a wait follows neither a step of the wall clock nor a suspended machine


class Agenda:
    def __init__(self, life: Life, wait: Waiting, plans: dict[str, Plan]) -> None:
        self._life = life
        self._wait = wait
        self._plans = plans  # any thread may change them, and then calls `note_change`
        self._changed = collections.deque(plans.copy().values())
        self._started_at = now_ms()
        self._stops = life.stops
        self._is_over = False
        self._timers = Timers()
        self._scheduled: dict[str, Plan] = {}  # each job's last plan, until its removal is sent
        self._declarations: dict[Plan, Declaration] = {}
        self._answered: collections.deque[Plan] = collections.deque()  # any thread adds
        self._repeats: collections.deque[tuple[Plan, Once]] = collections.deque()  # likewise
        self._refused: set[Plan] = set()
        self._turns = Turns(life, wait)
        self._running: Running[Plan] = Running()
        self._warnings_seen = life.warnings
        self._offer = Offer(life, plans.get)
        self._offer.open()

    def is_over(self) -> bool:
        self._is_over |= self._life.is_ending() or self._life.stops != self._stops
        return self._is_over

    def is_done(self) -> bool:
        """Whether nothing can start any more. A tick that was recorded runs during a stop, too."""
        return self.is_over() and not self._turns

    def has_work(self) -> bool:
        if self._turns.has_ready():
            return True
        if self.is_over():
            return not self._turns
        if self._life.warnings != self._warnings_seen:
            return True
        return bool(self._changed or self._answered or self._repeats or self._offer.waiting)

    def sleep_s(self) -> float:
        tick = None if self.is_over() else self._timers.earliest()
        left = _SLEEP_MAX_MS if tick is None else tick - now_ms()
        return max(min(left, _SLEEP_MAX_MS), 1) / 1000

    def note_change(self, plan: Plan) -> None:
        """Note that a plan was added or removed. Any thread may."""
        if not self._is_over:
            self._changed.append(plan)

    def declare(self, plan: Plan) -> None:
        """Begin to schedule a job. Only the thread that calls `step` may."""
        if plan not in self._timers and not self.is_over():
            since = max(plan.made_at, self._started_at)
            self._timers.add(plan, since)
            self._scheduled[plan.once.job] = plan
            self._renew(plan, plan.due(since))

    def unattended(self, turn: Turn) -> Unattended:
        """Have `step` ask for the turn's next attempt, which a removal then withdraws.

        It also reports an abandoned attempt, since its runner cannot. Any thread may call this.
        """

        def repeat() -> None:
            self._repeats.append((turn.plan, turn.call.once))
            self._wait.wake()

        watch = functools.partial(self._running.watching, item=turn.plan)
        return Unattended(turn.call, turn.pending, watch=watch, repeat=repeat)

    def step(self) -> Iterator[Turn]:
        """Make the requests that are due, and yield those that are to be run here."""
        if not self.is_over():
            self._follow_plans()
            self._repeat_abandoned()
            for _ in range(len(self._repeats)):
                plan, once = self._repeats.popleft()
                if plan in self._timers:
                    self._ask(plan, once)
            now = now_ms()
            self._ask_for_due(now)
            for _ in range(len(self._answered)):
                self._ask_for_owed(self._answered.popleft(), now)
            for request, plan in self._offer.take():
                try:
                    self._ask(plan, plan.manual_request(request.tick), request)
                except InterrexError as error:
                    request.fail(error)
        for turn in self._turns.take_ready():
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
            for turn in self._turns.take_all():
                self._give_up(turn)
            while self._declarations:
                self._declarations.popitem()[1].end()

    def _follow_plans(self) -> None:
        for _ in range(len(self._changed)):
            plan = self._changed.popleft()
            job = plan.once.job
            if self._plans.get(job) is plan:
                self.declare(plan)
            elif plan in self._timers:
                self._drop(plan)
            last = self._scheduled.get(job)
            if last and last not in self._timers and job not in self._plans:
                del self._scheduled[job]
                self._ask(plan, Once(job, mode=Mode.UNSCHEDULE))

    def _drop(self, plan: Plan) -> None:
        self._timers.remove(plan)
        self._refused.discard(plan)
        for turn in self._turns.take_waiting(plan):
            self._give_up(turn)
        if declaration := self._declarations.pop(plan, None):
            declaration.end()

    def _repeat_abandoned(self) -> None:
        """The core warns when it abandons a run, so the runs need no visit at other times."""
        if self._life.warnings != self._warnings_seen:
            self._warnings_seen = self._life.warnings
            for call, plan in self._running.take_abandoned():
                if call.once.repeats_failures:
                    self._repeats.append((plan, call.once))

    def _ask_for_due(self, now: int) -> None:
        for plan in self._timers.take_due(now):
            tick = plan.due(now)
            if plan not in self._declarations:
                self._renew(plan, tick)
            self._ask(plan, plan.request(tick))

    def _ask_for_owed(self, plan: Plan, now: int) -> None:
        declaration = self._declarations.get(plan)
        with self._declaring(plan):
            if declaration and (owed := declaration.owed()):
                for once in plan.requests(owed, now):
                    self._ask(plan, once)
                self._renew(plan, plan.due(now))

    def _renew(self, plan: Plan, tick: int) -> None:
        wake = functools.partial(self._answered.append, plan)
        with self._declaring(plan):
            self._declarations[plan] = Declaration(self._life, self._wait, plan.request(tick), wake)

    @contextlib.contextmanager
    def _declaring(self, plan: Plan) -> Iterator[None]:
        """Report a refusal once, since each tick reports it too."""
        try:
            yield
        except (InterrexError, ValueError) as error:
            self._declarations.pop(plan, None)
            if plan not in self._refused:
                self._refused.add(plan)
                self._decline(plan, None, error)

    def _ask(self, plan: Plan, once: Once, manual: RunRequest | None = None) -> None:
        try:
            self._turns.ask(plan, once, manual)
        except (InterrexError, ValueError) as error:
            self._decline(plan, manual, error)

    def _give_up(self, turn: Turn) -> None:
        turn.call.ending = Ending(Outcome.UNSTARTED)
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
