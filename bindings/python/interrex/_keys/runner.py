"""`run_keys` for threads and asyncio: makes the tasks of each owned partition match the listing.

Nothing here waits. `threads` and `tasks` work through a runner's agenda, fetch its
listings and call the application.
"""

from __future__ import annotations

import contextlib
import math
import threading
from collections.abc import Callable
from typing import Any, ClassVar, Protocol

from interrex._common import option_values
from interrex._errors import InterrexError
from interrex._interrex import Handle
from interrex._keys.agenda import Agenda, Bell, Pacer, Steps
from interrex._keys.listing import Done, Listing
from interrex._keys.open_calls import CALLS_SHARE, OpenCalls
from interrex._keys.task import Count, KeyTask
from interrex._member.base import BaseElection
from interrex._member.group_view import GroupView
from interrex._member.life import Life
from interrex._supervision.supervisor import Policy, is_duration
from interrex._types import Event, Token

REFRESH = "interrex:refresh-keys"  # a message to all members, in every language

_FRESH_S = 0.25  # how long a new partition waits for a fresh listing before it uses the last
_PATIENCE_S = 1.0


class Keys:
    """The runners of one group, and the counts of their keys."""

    def __init__(self, handle: Handle) -> None:
        self.lock = threading.RLock()  # never taken under the lock of a group or an election
        self.runners: list[Runner] = []  # copy it to iterate
        self.last_life: int | None = None  # of the group, in which it was last to run keys
        self._handle = handle
        self._counts: dict[Count | None, int] = {"running": 0, "failing": 0, None: 0}
        self._was_cut_off = False
        self._calls: dict[int, OpenCalls] = {}  # by index: those of its latest leadership

    def open_runners(self) -> list[Runner]:
        return [runner for runner in self.runners.copy() if not runner.is_closed]

    def are_ready(self) -> bool:
        """Whether every runner could do something with a partition, and not all have ended."""
        if runners := self.open_runners():
            return all(runner.listing.last is not None for runner in runners)
        return self.last_life is None

    def forget_ended(self) -> None:
        """Note that other work takes the place of the runners that have ended."""
        self.last_life = None
        for runner in self.open_runners():  # afterwards, since `Runner.open` takes no lock
            self.last_life = runner._life

    def calls_of(self, life: Life, token: Token) -> OpenCalls:
        """It needs the lock."""
        calls = self._calls.get(life.index)
        if calls is None or calls.token != token:
            if calls is not None:
                calls.close()
            calls = self._calls[life.index] = OpenCalls(token)
        return calls

    def observe_group(self, event: Event) -> None:
        is_stale = event.kind == "message" and event.data == REFRESH
        if event.kind == "connected":
            is_stale = bool(event.connected) and self._was_cut_off  # it may have missed a message
            self._was_cut_off = not event.connected
        if is_stale:
            self.refresh()

    def observe_partition(self, index: int, event: Event) -> None:
        if event.kind in ("elected", "draining", "defeated"):
            for runner in self.runners.copy():
                runner.agenda.soon(runner.follow, index)

    def refresh(self) -> Callable[[], bool]:
        """Have every runner list again, and return a test for the end of those listings."""
        asked = [(runner, runner.listing.refresh()) for runner in self.open_runners()]
        # A runner closes only after its group has stopped, when nothing wakes a waiter any more.
        return lambda: all(
            it.is_closed or it.has_outlived_group() or it.listing.ended >= number
            for it, number in asked
        )

    def count(self, was: Count | None, now: Count | None) -> None:
        self._counts[was] -= 1
        self._counts[now] += 1
        with contextlib.suppress(InterrexError):  # closed
            self._handle.note_keys(self._counts["running"], self._counts["failing"])


class KeyGroup(GroupView, Protocol):
    keys: Keys

    def note_failing(self, is_failing: bool) -> None: ...


class Shard:
    """The keys of one partition under one leadership."""

    def __init__(self, index: int, election: BaseElection, token: Token) -> None:
        self.index = index
        self.election = election
        self.token = token
        self.tasks: dict[str, KeyTask[Any]] = {}  # the wanted ones, by text
        self.leaving: set[KeyTask[Any]] = set()
        self.is_reconciled = False


class Runner:
    """One call of `run_keys`. Its methods need the lock, except `open`, `close` and `step`."""

    keys_max: ClassVar[int]
    task_class: ClassVar[type[KeyTask[Any]]]

    def __init__(
        self,
        bell: Bell,
        group: KeyGroup,
        fn: Callable[[Any, Any], Any],
        keys: Callable[[], Any],
        refresh: float,
        concurrency: int | None,
        start_limit: float,
        progress_timeout: float | None,
    ) -> None:
        if not callable(keys):
            raise TypeError(f"keys: a function that lists the keys was expected, not {keys!r:.60}")
        for name, seconds in (("refresh", refresh), ("start_limit", start_limit)):
            if not is_duration(seconds):
                raise option_values.refusal(name, seconds, "it must be a number of seconds above 0")
        if concurrency is not None and not (
            option_values.is_whole(concurrency) and concurrency > 0
        ):
            rule = "it must be a whole number above 0, or None for no limit"
            raise option_values.refusal("concurrency", concurrency, rule)
        drain_limit = group.own._life.drain_limit
        self.policy = Policy(
            progress_timeout=progress_timeout,
            drain_limit=drain_limit,
            patience=max(drain_limit, _PATIENCE_S),
            failing_after=1,
            moves_on_failure=False,
        )
        self.group, self.fn, self.keys, self.start_limit = group, fn, keys, start_limit
        self.lock = group.keys.lock
        self.agenda = Agenda(self.lock, bell)
        self.pacer = Pacer(concurrency or math.inf, self.agenda)
        self.is_paced = concurrency is not None
        self.listing = Listing(self, refresh)
        self.is_closed = False
        self.shards: dict[int, Shard] = {}  # by index, while it leads
        self.spawned: dict[str, KeyTask[Any]] = {}  # by text: who has the key's thread or task
        self.warned: set[str] = set()  # codes
        self._draining: set[Shard] = set()
        self._life = group.lives

    def fetch(self, done: Done) -> None:
        """Call ``keys`` elsewhere, and give ``done`` its error or up to `keys_max` + 1 items."""
        raise NotImplementedError

    def abandon_fetch(self) -> None:
        raise NotImplementedError

    def describe_limit(self) -> str:
        return f"{self.keys_max} keys, which is the limit"

    def has_outlived_group(self) -> bool:
        return not self.group.is_active or self.group.lives != self._life

    def open(self) -> None:
        self.group.keys.runners.append(self)
        self.group.keys.last_life = self._life
        self.group.note_handled()
        self.group.note_ability()
        self.agenda.soon(self.group.keys.count, None, None)
        self.listing.refresh()
        for index in self.group.elections.copy():
            self.agenda.soon(self.follow, index)

    def close(self, *, aborts: bool = False) -> None:
        """Start nothing more, and drain or abort what runs."""
        self.agenda.soon(self._close, aborts)

    def step(self) -> float | None:
        """Work for one slice; return the seconds until there is more to do, or None at the end."""
        pause = self.agenda.step()
        return None if pause and self.is_closed and not self.spawned else pause

    def leave(self) -> None:
        """Note that nobody works through the agenda any more."""
        self.is_closed = True
        self.listing.stop()
        with contextlib.suppress(ValueError):  # the group has started anew
            self.group.keys.runners.remove(self)
        self.group.note_ability()

    def follow(self, index: int) -> None:
        """Act on the present leadership of a partition."""
        election = None if self.is_closed else self.group.elections.get(index)
        token = election._life.handle.leads() if election else None
        if index in self.shards and self.shards[index].token != token:
            shard = self.shards.pop(index)
            self._draining.add(shard)
            self._drain(shard)
        for shard in [it for it in self._draining if it.index == index]:
            if not shard.election._life.holds(shard.token):
                self._abort(shard)
        if election and token and index not in self.shards:
            new = self.shards[index] = Shard(index, election, Token(*token))
            self.agenda.later(_FRESH_S, lambda: self.use_last(new))
            self.listing.refresh()

    def task_of(self, index: int, text: str) -> KeyTask[Any] | None:
        """Return the key's task, unless it has been told to return."""
        shards = [self.shards.get(index), *(it for it in self._draining if it.index == index)]
        return next((it.tasks[text] for it in shards if it and text in it.tasks), None)

    def lacks_task(self, index: int, text: str) -> bool:
        """Whether the key is listed, and its task has not started or is over."""
        if task := self.task_of(index, text):
            return not task.has_started
        if (leaving := self.spawned.get(text)) and leaving.has_started:
            return False
        return text in (self.listing.last or {}).get(index, ())

    def use_last(self, shard: Shard) -> None:
        if not shard.is_reconciled:
            self.agenda.run(self.reconcile(shard))

    def reconcile(self, shard: Shard) -> Steps:
        """Apply the last listing. It gives way to a newer one, which has a loop of its own."""
        last = self.listing.last
        if last is None:
            return
        listed, tasks = last.get(shard.index, {}), shard.tasks
        for texts in (list(tasks), listed):
            for text in texts:
                if self.shards.get(shard.index) is not shard or self.listing.last is not last:
                    return
                is_removed = text in tasks and text not in listed
                if is_removed:
                    tasks[text].drain()
                elif text in listed and text not in tasks:
                    tasks[text] = self.task_class(self, shard, text, listed[text])
                    tasks[text].start()
                yield is_removed
        if not shard.is_reconciled:
            shard.is_reconciled = True
            self.group.ring()  # for the calls that wait

    def _drain(self, shard: Shard) -> None:
        calls = self.group.keys.calls_of(shard.election._life, shard.token)
        if calls.after(lambda: self.agenda.run(_each(shard, KeyTask.drain_now))):
            self.agenda.later(CALLS_SHARE * self.policy.drain_limit, calls.close)

    def _abort(self, shard: Shard) -> None:
        self._draining.remove(shard)
        self.agenda.run(_each(shard, KeyTask.end))

    def _close(self, aborts: bool) -> None:
        self.is_closed = True
        self.listing.stop()
        for index in list(self.shards):
            self.follow(index)
        if aborts:
            for shard in list(self._draining):
                self._abort(shard)
        self.group.note_ability()  # now, since a task may never return
        self.group.ring()  # for the calls that wait


def _each(shard: Shard, act: Callable[[KeyTask[Any]], None]) -> Steps:
    for task in [*shard.tasks.values(), *shard.leaving]:
        act(task)
        yield True
