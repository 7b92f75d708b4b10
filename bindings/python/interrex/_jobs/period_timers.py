"""When each job of `every` is next due. No call visits idle jobs, unless the clock was set back.

Times are Unix milliseconds. One thread at a time may call.
"""

from __future__ import annotations

import heapq
import itertools

from interrex._jobs.period_plan import Plan


class Timers:
    def __init__(self) -> None:
        # The heap has numbers instead of plans, so that a removed job's function is freed at once.
        self._heap: list[tuple[int, int]] = []  # the next tick, and the plan's number
        self._plans: dict[int, Plan] = {}
        self._numbers: dict[Plan, int] = {}
        self._counter = itertools.count()  # jobs that are due together keep their order
        self._latest = 0  # no timer was set from a later time

    def __contains__(self, plan: Plan) -> bool:
        return plan in self._numbers

    def add(self, plan: Plan, since: int) -> None:
        """Set the timer to the plan's first tick after ``since``."""
        number = self._numbers[plan] = next(self._counter)
        self._plans[number] = plan
        self._latest = max(self._latest, since)
        heapq.heappush(self._heap, (plan.after(since), number))

    def remove(self, plan: Plan) -> None:
        del self._plans[self._numbers.pop(plan)]
        if len(self._heap) > 2 * len(self._plans):
            self._heap = [timer for timer in self._heap if timer[1] in self._plans]
            heapq.heapify(self._heap)

    def earliest(self) -> int | None:
        """Return a time before which nothing is due. It may be that of a removed job."""
        return self._heap[0][0] if self._heap else None

    def take_due(self, now: int) -> list[Plan]:
        """Return the plans that are due, and set their timers to their ticks after ``now``."""
        if now < self._latest:
            self._set_back(now)
        self._latest = now
        due = []
        while self._heap and self._heap[0][0] <= now:
            number = heapq.heappop(self._heap)[1]
            if plan := self._plans.get(number):
                due.append(plan)
                heapq.heappush(self._heap, (plan.after(now), number))
        return due

    def _set_back(self, now: int) -> None:
        self._heap = [
            (min(tick, self._plans[number].after(now)), number)
            for tick, number in self._heap
            if number in self._plans
        ]
        heapq.heapify(self._heap)
