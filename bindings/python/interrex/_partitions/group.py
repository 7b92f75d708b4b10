"""Runs the elections of a group of partitions, for threads and for asyncio.

The core computes this member's share. `Group.step` starts and stops the partitions' elections to
match it, and turns their events into the group's. One thread or event loop (`threads`,
`tasks`) calls it whenever the group's bell rings. Nothing here waits.
"""

from __future__ import annotations

import contextlib
import functools
import math
import threading
import weakref
from collections import deque
from collections.abc import Callable, Iterable
from typing import Generic, Literal, TypeVar

from interrex._common.background import LOGGER
from interrex._common.weak import those_alive, weak_ref
from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._jobs.kept import KeptCalls
from interrex._keys.runner import Keys
from interrex._member.base import BaseElection
from interrex._member.closing import close_or_drain
from interrex._member.event_queue import EventQueue, EventQueues
from interrex._member.life import is_logged_attempt
from interrex._member.process import Waiting
from interrex._member.requests import Request
from interrex._types import Event, Key, Partition

E = TypeVar("E", bound=BaseElection)

TICK_S = 1.0  # the longest pause between steps
_OWN = -1  # in place of an index: the group's own election
_REPEAT_AFTER_S = 30.0
_UNHANDLED_WARNING_S = 5.0
_REPORTS_KEPT = 256
_OF_A_PARTITION = {"stopped", "elected", "defeated", "warning", "error"}
_OF_THE_GROUP = {"started", "stopped", "members", "connected", "warning", "error"}


class Group(Generic[E]):
    """The group's own election, and those of its partitions that are in use."""

    def __init__(self, own: E, partitions: tuple[Partition, ...], make: Callable[[str], E]) -> None:
        self.own = own
        self.partitions = partitions
        self.elections: dict[int, E] = {}  # by index; copy it to iterate
        self.queues = EventQueues()
        self.lock = threading.RLock()
        self.is_active = False  # from a start until every election has stopped
        self.lives = 0  # the number of starts
        self.share: Callable[[], Iterable[int]] = functools.partial(_share_of, own)
        self.kept_calls = KeptCalls(self)
        self.keys = Keys(own._handle)
        self._make = make
        self._is_handled = False  # the application has a way to learn what it owns
        self._warn_unhandled_at = math.inf
        self._owned: set[int] = set()  # as the core was told
        self._not_working: dict[int, set[object]] = {}  # by index, the work that says so
        self._lent: dict[int, weakref.ref[E]] = {}
        self._waits: weakref.WeakSet[Waiting] = weakref.WeakSet()
        self._news: deque[tuple[int, Event]] = deque()
        self._muted_until: dict[tuple[str, str], float] = {}
        self._adopt(_OWN, own)

    def all(self) -> list[E]:
        lent = (it for reference in self._lent.copy().values() if (it := reference()) is not None)
        return list(dict.fromkeys([self.own, *self.elections.copy().values(), *lent]))

    def waits(self) -> list[Waiting]:
        """Return the waits of all elections. A block keeps its wait, but not its election."""
        return those_alive(self._waits)

    def lend(self, index: int) -> E:
        """Return a partition's election, which stays the same while the application holds it."""
        election = self._still_lent(index)
        if election is None:
            with self.lock:
                election = self._election(index)
                self._lent[index] = weak_ref(election)
        return election

    def _still_lent(self, index: int) -> E | None:
        reference = self._lent.get(index)
        return None if reference is None else reference()

    def open_queue(self) -> EventQueue:
        self.note_handled()
        with self.lock:
            return self.queues.open()

    def is_running(self) -> bool:
        return self.is_active and not self.own._life.is_ending()

    def ring(self) -> None:
        self.own._handle.ring(True)

    def start(self) -> bool:
        """Start the group if it is at rest; return whether it was."""
        with self.lock:
            if self.is_active:
                return False
            self.own._handle.bell_fd()
            self.is_active = True
            self.lives += 1
            self.queues.forget()
            self.keys.runners.clear()
            try:
                self.own._handle.note_working(_OWN, False)
                if self._is_handled:  # read last: `note_handled` takes no lock
                    self.note_ability()
                if self.lives == 1 and not self.own._observes:
                    self._warn_unhandled_at = now() + _UNHANDLED_WARNING_S
                self.own._wait.start_now()
            except BaseException:
                self.is_active = False
                raise
            return True

    def ask_to_stop(self) -> None:
        """Take no lock, for a signal handler may call; the next step stops what this missed."""
        # Work can begin before a step has told the core of its partition, and the group's
        # election outlasts only the drains that it knows of.
        for index, election in self.elections.copy().items():
            if index not in self._owned and election._life.token_in_force():
                self.own._handle.note_owned(index, True)
                if not election._life.token_in_force():  # a step may have noted that already
                    self.own._handle.note_owned(index, False)
        for election in self.all():
            election._wait.ask_to_stop()
        self.ring()

    def follow_now(self, *, rebalances: bool = True) -> None:
        """Apply a share that the application has just changed."""
        with self.lock:
            self._follow(rebalances=rebalances)
        self.ring()

    def followed(self, request: Request, *, is_eligible: bool) -> Request:
        """Return a request that changes the share, and applies it at once."""

        def ask() -> int:
            ticket = request.ask()
            self.follow_now(rebalances=is_eligible)
            return ticket

        return request._replace(ask=ask)

    def report(
        self,
        kind: Literal["error", "warning"],
        error: InterrexError,
        index: int = _OWN,
        key: Key | None = None,
    ) -> None:
        """Emit an event that does not come from the core."""
        partition = None if index == _OWN else self.partitions[index]
        self._news.append((_OWN, Event(kind, error=error, partition=partition, key=key)))
        self.ring()

    def warn(self, text: str, code: str, index: int = _OWN, key: Key | None = None) -> None:
        warning = InterrexError(f"{self.own.name}: {text}", code)
        LOGGER.warning("%s", warning)
        self.report("warning", warning, index, key)

    def note_handled(self) -> None:
        """Note that the application looks at what it owns, so that it gets its share."""
        if not self._is_handled:
            self._is_handled = True
            self.note_ability()

    def note_ability(self) -> None:
        """Before its keys are listed and after `run_keys`, the member has no handler."""
        told = None
        # It takes no lock, so whoever writes last has to look again.
        while self.is_active and (is_able := self._is_handled and self.keys.are_ready()) != told:
            told = is_able
            with contextlib.suppress(InterrexError):  # closed, or the child of a fork
                self.own._handle.note_working(_OWN, is_able)

    def note_failing(self, is_failing: bool) -> None:
        """Begin or end one cause of the problem work-failing. It moves nothing."""
        self.own._handle.work_failing("", is_failing)

    def note_working(self, index: int, work: object, is_working: bool) -> None:
        """Note the state of one `run`'s work on a partition, which works if all of them do."""
        with self.lock:
            failing = self._not_working.setdefault(index, set())
            (failing.discard if is_working else failing.add)(work)
            # The core has to see the failure at the revocation, to remember it afterwards.
            election = self.elections.get(index)
            is_leaving = index in self._owned and not (election and election._handle.leads())
            if not (is_working and is_leaving):
                self.own._handle.note_working(index, not failing)

    def close(self) -> None:
        """What still has work is closed with its last reference."""
        close_or_drain(election._life for election in self.all())
        if not self.own._life.is_forked():
            self.ring()

    def step(self) -> None:
        """Take all events, and act on them. After the last step, each election takes its own."""
        try:
            self._step()
        except InterrexError:  # as when it is closed
            self.is_active = False
            raise
        finally:
            if not self.is_active:
                for wait in self.waits():
                    wait.take_over()

    def _step(self) -> None:
        self.own._handle.ring(False)
        for wait in self.waits():
            if wait.life.handle.has_events():
                wait.take_ready()
        self.own._life.status()  # raises once the group is closed
        logged: list[Event] = []
        with self.lock:
            was_active, has_news = self.is_active, False
            while self._news:
                has_news = True
                self._tell(*self._news.popleft(), logged)
            if has_news or not self.is_running():
                self._follow()  # its call of share() tells the core that the application responds
            self.kept_calls.start_granted()
            self._warn_if_unhandled()
            if was_active and not self._news and self._is_at_rest() and self.kept_calls.withdraw():
                self.is_active = False
                self.queues.put(Event("stopped"), 0)
        for event in logged:
            if is_logged_attempt(event):
                continue
            log = LOGGER.warning if event.kind == "warning" else LOGGER.error
            log("%s/%s: %s", self.own.name, event.partition, event.error)
        self.own._wait.wake()
        if was_active and not self.is_running():
            for wait in self.waits():
                wait.wake()

    def _warn_if_unhandled(self) -> None:
        if not self._is_handled and self.is_running() and now() >= self._warn_unhandled_at:
            self._warn_unhandled_at = math.inf
            self.warn(
                "nothing handles this member's partitions, so it gets some only if no other member "
                "can take them: call run(), events() or owns(), or pass candidate=False",
                "CONFIG",
            )

    def _is_at_rest(self) -> bool:
        return all(election._life.phase == "stopped" for election in self.all())

    def _election(self, index: int) -> E:
        if (lent := self._still_lent(index)) is not None:
            self.elections[index] = lent
        elif index not in self.elections:
            election = self._make(f"{self.own.name}/{self.partitions[index]}")
            while election._handle.take(0, deque()):
                pass  # warnings about the options, which the group's election gives too
            election._handle.join_group(self.own._life.handle)
            self._adopt(index, election)
            self.elections[index] = election
        return self.elections[index]

    def _adopt(self, index: int, election: E) -> None:
        life, known, news, handle = election._life, weak_ref(self), self._news, self.own._handle

        def follow(event: Event) -> None:
            if (group := known()) is not None:
                group._observe(index, event)
            if event.kind in (_OF_THE_GROUP if index == _OWN else _OF_A_PARTITION):
                news.append((index, event))
                handle.ring(True)

        self._waits.add(election._wait)
        life.follow = follow
        life.group_name = self.own.name
        life.is_served = lambda: (group := known()) is not None and group.is_active
        life.queues.keeps_backlog = False
        if index == _OWN:
            life.unlogged = frozenset({"elected", "defeated"})  # its leadership means nothing
        else:
            life.unlogged = frozenset({"warning", "error"})
            life.partition, life.index = self.partitions[index], index
            life.kept_calls = lambda: None if (group := known()) is None else group.kept_calls
            life.group_election = weak_ref(self.own)
            life.may_restart = lambda: (group := known()) is not None and group.is_running()

    def _observe(self, index: int, event: Event) -> None:
        """Act at once, since a call that follows the event may be dispatched before a step."""
        if index == _OWN:
            self.keys.observe_group(event)
            return
        self.keys.observe_partition(index, event)
        if event.kind == "defeated" and event.token and (election := self.elections.get(index)):
            self.own._life.handlers.leadership_over(election._life, event.token)

    def _follow(self, *, rebalances: bool = True) -> None:
        rebalances = rebalances and self.is_running()
        wanted = set(self.share()) if self.is_running() else set()
        for index, election in self.elections.copy().items():
            life = election._life
            if index in wanted:
                continue
            if life.phase in ("starting", "started"):
                election._wait.ask_to_stop(is_move=rebalances)
            elif life.phase == "stopping" and not rebalances:
                life.handle.stop()  # it may be moving
            elif life.phase == "stopped":
                del self.elections[index]
        for index in sorted(wanted):
            try:
                election = self._election(index)
                if election._life.phase == "stopped":
                    election._wait.start_now()
            except InterrexError as error:
                self.own._handle.note_ended(index)
                self._news.append((index, Event("error", error=error)))

    def _tell(self, index: int, event: Event, logged: list[Event]) -> None:
        if index == _OWN:
            self._is_news(event, self.own.name)
            if event.kind != "stopped":  # which waits for the partitions
                self.queues.put(event, 0)
            return
        partition = self.partitions[index]
        if event.kind in ("elected", "defeated"):
            is_owned = event.kind == "elected"
            self.own._handle.note_owned(index, is_owned)
            (self._owned.add if is_owned else self._owned.discard)(index)
            if not is_owned:
                self.own._handle.note_working(index, not self._not_working.get(index))
            told = Event(
                "assigned" if is_owned else "revoked",
                token=event.token,
                reason=event.reason,
                partition=partition,
            )
            self.queues.put(told, 0)
        elif event.kind == "stopped":
            with contextlib.suppress(KeyError):
                if self.elections[index]._life.has_failed():
                    self.own._handle.note_ended(index)
        elif self._is_news(event, f"{self.own.name}/{partition}"):
            logged.append(Event(event.kind, error=event.error, partition=partition))
            self.queues.put(logged[-1], 0)

    def _is_news(self, event: Event, name: str) -> bool:
        """Whether no election of the group has reported this problem lately."""
        if event.error is None:
            return False
        if event.error.code in ("MISSED", "SKIPPED"):
            return True  # each partition has its own runs, so the same words are about another one
        key = event.kind, str(event.error).replace(name, self.own.name)
        if now() < self._muted_until.get(key, 0.0):
            return False
        # A warning about the backend's setup recurs at each assignment.
        is_lasting = event.kind == "warning" and name == self.own.name
        self._muted_until[key] = math.inf if is_lasting else now() + _REPEAT_AFTER_S
        if len(self._muted_until) > _REPORTS_KEPT:
            del self._muted_until[next(iter(self._muted_until))]
        return True


def _share_of(own: BaseElection) -> Iterable[int]:
    flags, index = own._handle.share(), -1
    while (index := flags.find(1, index + 1)) >= 0:
        yield index
