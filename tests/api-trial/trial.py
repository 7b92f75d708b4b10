"""Chooses the Python member's calls, and keeps its objects and the calls that have not ended."""

import functools
import gc
import random
import threading
import weakref
from collections import deque

import operations
from arguments import Arguments
from callers import BEHAVIOURS, Tasks, Threads
from violations import check_error, fail

MOST_ELECTIONS = 5
MOST_GROUPS = 2
MOST_OPEN_CALLS = 150
CALLS_PER_STEP = 30  # callbacks make calls too, which would otherwise multiply without limit


class Call:
    """One call. As a context manager around `make`, it judges how the call ends."""

    def __init__(self, trial, name: str, operation) -> None:
        self.name = name
        self.arguments = trial.arguments()
        self.leadership = None  # on which it is made
        self._operation = operation
        self._open = trial.open_calls
        self._open.add(self)

    def make(self):
        return self._operation(self.arguments)

    def end(self) -> None:
        self._open.discard(self)

    def __enter__(self) -> None:
        pass

    def __exit__(self, _kind, error, _traceback) -> bool:
        if error is not None:
            check_error(self.name, error, has_mistake=self.arguments.has_mistake)
        elif self.arguments.has_nan_time:
            fail(f"{self.name} accepted NaN as a time")
        self.end()
        return True


class Trial:
    def __init__(
        self, binding: str, seed: int, urls: list[str], mistake_rate: float, redis: str
    ) -> None:
        self.seed = seed
        self.urls = urls
        self.redis = redis  # for queues, wherever the elections are
        self.binding = {"threads": Threads, "asyncio": Tasks}[binding](self)
        self.election_operations = self.binding.election_operations
        self.elections = []
        self.groups = []
        self.owners = weakref.WeakSet()  # all elections and groups, the dropped ones included
        self.leaderships = deque(maxlen=8)
        self.removers = deque(maxlen=8)  # of jobs and handlers
        self.open_calls = set()
        self.calls = 0
        self.over = threading.Event()  # no more random calls are made
        self.stopped = threading.Event()  # the last stops have returned
        self._random = random.Random(seed)
        self._mistake_rate = mistake_rate
        self._calls_left = 0
        self._lock = threading.RLock()  # no call is chosen after `over`

    def arguments(self) -> Arguments:
        return Arguments(self._random.random(), self._mistake_rate)

    def work(self):
        """A callback for leader work, a job, a handler or a block."""
        return self.binding.work(self._random.choice(BEHAVIOURS))

    def note_leadership(self, given):
        """Returns the leadership in a callback's arguments, and keeps it for later calls."""
        if not given:
            return None
        leadership = getattr(given[-1], "leadership", given[-1])
        self.leaderships.append(leadership)
        return leadership

    def step(self) -> None:
        self._calls_left = CALLS_PER_STEP
        for _ in range(self._random.randint(2, 8)):
            self.act()
        if self._random.random() < 0.02:
            self._drop()

    def end_calls(self) -> None:
        with self._lock:
            self.over.set()

    def act(self, *, inline: bool = False):
        """Makes a random call, in a new thread or task unless it is `inline`."""
        with self._lock:
            if self.over.is_set() or self._calls_left <= 0:
                return None
            self._calls_left -= 1
            call = self._choose()
        return self.binding.launch(call, inline=inline)

    def operate(self, target, table, *, inline: bool = False):
        return self.binding.launch(self._call_on(target, table), inline=inline)

    def stop(self, owner) -> None:
        self.binding.launch(self._call("stop", lambda _: owner.stop()), inline=False)

    def stop_dropped_leaders(self) -> None:
        """A loop or a leadership keeps a dropped election going, so `draining` rightly waits on."""
        known = [owner._wait for owner in self.all_owners()]
        for call in self.open_calls.copy():
            wait = call.leadership and call.leadership._wait
            is_dropped = wait and wait not in known and wait.life.group_name is None
            if is_dropped and not call.leadership.draining:
                wait.ask_to_stop()

    def forget(self) -> None:
        for kept in (self.elections, self.groups, self.leaderships, self.removers):
            kept.clear()

    def _choose(self) -> Call:
        draw, choice = self._random.random(), self._random.choice
        if not self.elections or (draw < 0.03 and len(self.elections) < MOST_ELECTIONS):
            return self._creation(self.elections, operations.new_election)
        if draw < 0.06 and len(self.groups) < MOST_GROUPS:
            return self._creation(self.groups, operations.new_group)
        if len(self.open_calls) > MOST_OPEN_CALLS:
            owner = choice([*self.elections, *self.groups])
            return self._call("stop", lambda _: owner.stop())
        if draw < 0.1 and self.removers:
            remove = choice(self.removers)
            return self._call("remove", lambda _: remove())
        if draw < 0.15 and self.leaderships:
            return self._call_on(choice(self.leaderships), operations.LEADERSHIP)
        if draw < 0.5 and self.groups:
            return self._call_on(choice(self.groups), operations.GROUP)
        return self._call_on(choice(self.elections), self.election_operations)

    def _call(self, name: str, operation) -> Call:
        self.calls += 1
        return Call(self, name, operation)

    def _call_on(self, target, table) -> Call:
        name, operation = operations.choose(table, self._random)
        name = f"{type(target).__name__}.{name}"
        call = self._call(name, functools.partial(operation, self, target))
        if table is operations.LEADERSHIP:
            call.leadership = target
        return call

    def _creation(self, kept: list, make) -> Call:
        def create(a):
            owner = make(self, a)
            with self._lock:
                self.owners.add(owner)
                kept.append(owner)
            return owner.start(wait=False) if a.chance(0.8) else None

        return self._call("create and start", create)

    def all_owners(self) -> list:
        with self._lock:
            return list(self.owners)

    def _drop(self) -> None:
        """Forgets an election or a group, with or without a stop."""
        with self._lock:
            kept = self._random.choice([self.elections, self.groups])
            if kept and self._random.random() < 0.5:
                self.stop(kept[0])
            del kept[:1]
        gc.collect()
