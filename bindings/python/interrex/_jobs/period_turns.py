"""The requests of `every` that await the ledger's answer. No call visits those that still wait."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Iterator
from typing import NamedTuple

from interrex._calls.run_now import RunRequest
from interrex._jobs.once import Call, Once
from interrex._jobs.period_plan import Plan
from interrex._member.life import Life
from interrex._member.process import Waiting
from interrex._member.requests import Pending


class Turn(NamedTuple):
    """A request to the ledger, which may become a run."""

    number: int
    plan: Plan
    call: Call
    pending: Pending
    manual: RunRequest | None

    def is_ready(self) -> bool:
        return self.pending.settled is not None or bool(self.manual and self.manual.is_aborted)


class Turns:
    """One thread or task uses them, but any thread may bring an answer."""

    def __init__(self, life: Life, wait: Waiting) -> None:
        self._life = life
        self._wait = wait
        self._numbers = itertools.count()
        self._all: dict[int, Turn] = {}
        self._by_plan: dict[Plan, dict[int, Turn]] = {}
        self._manual: dict[int, Turn] = {}  # nothing tells of their abort
        self._answered: set[int] = set()

    def __bool__(self) -> bool:
        return bool(self._all)

    def ask(self, plan: Plan, once: Once, manual: RunRequest | None) -> None:
        number = next(self._numbers)
        call = Call(self._life, once, functools.partial(self._answered.add, number))
        turn = self._all[number] = Turn(number, plan, call, self._wait.ask(call.request), manual)
        self._by_plan.setdefault(plan, {})[number] = turn
        if manual:
            self._manual[number] = turn

    def has_ready(self) -> bool:
        return bool(self._answered) or any(it.is_ready() for it in self._manual.values())

    def take_ready(self) -> Iterator[Turn]:
        """Remove and yield them in the order in which they were asked."""
        manual = (it.number for it in self._manual.values() if it.is_ready())
        for number in sorted(self._answered.copy().union(manual)):
            self._answered.discard(number)
            if turn := self._all.get(number):
                yield self._take(turn)

    def take_waiting(self, plan: Plan) -> Iterator[Turn]:
        turns = self._by_plan.get(plan, {}).values()
        return map(self._take, [it for it in turns if not it.is_ready()])

    def take_all(self) -> Iterator[Turn]:
        return map(self._take, list(self._all.values()))

    def _take(self, turn: Turn) -> Turn:
        del self._all[turn.number], self._by_plan[turn.plan][turn.number]
        self._manual.pop(turn.number, None)
        if not self._by_plan[turn.plan]:
            del self._by_plan[turn.plan]
        return turn
