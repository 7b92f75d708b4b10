"""The life of an election in this process: its phase, how its leaderships ended, who began it.

An event changes what is known here (`apply`), and goes on to every iterator. How one waits for an
event is not here (`threads`, `tasks`), and neither is who leads: that is read from the core each
time.
"""

from __future__ import annotations

import copy
import logging
import os
from collections import OrderedDict
from collections.abc import Callable
from typing import Any, Literal, cast

from interrex import _interrex
from interrex._common.background import LOGGER
from interrex._common.error_hook import OnError, call_hook
from interrex._errors import ElectionTimeout, ForkedError, InterrexError, LeadershipLost
from interrex._interrex import Handle
from interrex._member import termination
from interrex._member.conversation import Conversation, Foreign
from interrex._member.event_queue import EventQueues
from interrex._member.handlers import Handlers
from interrex._member.persister import Persister
from interrex._member.scopes import HeldLock
from interrex._member.transport import Transport
from interrex._succession import whom_it_replaced
from interrex._types import (
    Event,
    FailedWork,
    Leader,
    Partition,
    RawEvent,
    RawToken,
    Reason,
    Status,
    Token,
    WorkKind,
)

_DEFEATS_KEPT = 64
DRAIN_LIMIT_S = 5.0  # the core's default
_SAME_PROCESS = (
    "Call its start() in the process that runs the work. Under gunicorn --preload, start both the "
    "election and the scheduler in post_worker_init, and neither at import"
)


def is_logged_attempt(event: Event) -> bool:
    """Whether this is the core's short warning of a failed attempt, whose runner logs it fully."""
    error = event.error
    return event.kind == "warning" and error is not None and error.code == "HANDLER_FAILED"


class Life:
    """What is known of an election besides what the core tells at any moment."""

    def __init__(self, name: str, handle: Handle, conversation: Conversation) -> None:
        self.name = name
        self.handle = handle
        self.conversation = conversation
        self.queues = EventQueues()
        self.handlers = Handlers(handle)
        self.phase: Literal["stopped", "starting", "started", "stopping"] = "stopped"
        self.defeats: OrderedDict[Token, tuple[Reason, Leader | None]] = OrderedDict()
        self.wants_login = False  # the core asks who connects
        self.transport: Transport | None = None
        self.stops = 0  # counted, so that a start that waits for its state notices one
        self.warnings = 0  # how many the core has sent
        self.observers: list[Callable[[Event], None]] = []  # get every event; they must not wait
        self.locks: set[HeldLock] = set()  # held or asked for
        self.drain_limit = DRAIN_LIMIT_S
        self.handles_signals = False
        self.is_retired = False  # its application is shutting down, so nothing waits to lead
        self.is_exiting = False  # the interpreter's exit has stopped it
        # Set by a group of partitions for its elections.
        self.group_name: str | None = None
        self.partition: Partition | None = None
        self.index = 0  # of the partition
        self.kept_calls: Callable[[], Any] = lambda: None  # a weak reference to its `KeptCalls`
        self.group_election: Callable[[], Any] = lambda: None  # a weak reference
        self.follow: Callable[[Event], None] | None = None  # gets every event; it must not wait
        self.is_served: Callable[[], bool] = bool  # the group takes the events, not who waits
        self.may_restart: Callable[[], bool] = bool  # so a stop does not end the wait to lead
        self.unlogged: frozenset[str] = frozenset()  # kinds of events
        self.on_error: OnError | None = None
        self._pid: int | None = None  # of the process that has started it
        self._is_connected = False  # as last logged
        self._is_away = False  # an outage was logged, and its end was not
        self._last_error: InterrexError | None = None
        self._trouble: InterrexError | None = None  # why it stopped unasked
        self._warned_pid: int | None = None  # of the process that has logged `warn_skipped`

    def start(self) -> None:
        """Ask the core to take part, if it does not, and forget an earlier session."""
        if self.phase == "stopped":
            self.handle.start()
            self._pid = os.getpid()
            self.phase = "starting"
            self.is_exiting = False
            self._last_error = self._trouble = self._warned_pid = None
            self.queues.forget()
            termination.note_started(self)

    def ask_to_stop(self, *, is_move: bool = False) -> None:
        self.stops += 1
        if self.phase in ("starting", "started"):
            self.phase = "stopping"
        (self.handle.move if is_move else self.handle.stop)()

    def check_ledger(self) -> None:
        """Refuse jobs on a backend without a lasting ledger."""
        self.handle.check_ledger(self.unrestored() is not None)

    def unrestored(self) -> Persister | None:
        """Return the persister whose state a start has yet to restore."""
        persister = self.transport.persister if self.transport else None
        return persister if persister and not persister.is_restored else None

    def apply(self, raw: RawEvent) -> Event | Foreign | None:
        """Take note of an event, and hand it to every iterator; return it if it is for them."""
        if raw[0] == "settled":
            self.conversation.requests.settle(raw)
            return None
        if raw[0] == "answered":
            self.conversation.requests.settle_call(raw)
            return None
        if raw[0] in ("call", "aborted"):
            self.handlers.apply(raw)
            return None
        if raw[0] == "overdue":
            self._note_overdue(raw)
            return None
        if raw[0] == "login":
            self.wants_login = True
            return None
        if raw[0] == "packet":
            if self.transport is not None:
                self.transport.packets.append(raw[-1])
            return None
        if raw[0] == "persist":
            if self.transport is not None and self.transport.persister is not None:
                self.transport.persister.waiting = raw[-1]
            return None
        event = self.conversation.event(raw)
        if isinstance(event, Foreign):
            return event
        if event.kind == "started" and self.phase == "starting":
            self.phase = "started"
        elif event.kind == "stopped":
            if self.phase != "stopping":
                self._trouble = self._last_error
            self.phase = "stopped"
            termination.note_stopped(self)
        elif event.kind == "warning":
            self.warnings += 1
        elif event.kind == "error":
            self._last_error = event.error
        elif event.kind == "defeated" and event.token and event.reason:
            self.defeats[event.token] = (event.reason, event.leader)
            if len(self.defeats) > _DEFEATS_KEPT:
                self.defeats.popitem(last=False)
            self.handlers.leadership_over(self, event.token)
        self.queues.put(event, len(raw[-1][-1]) if event.kind in ("message", "value") else 0)
        if self.follow is not None:
            self.follow(event)
        for observe in self.observers:
            observe(event)
        return event

    def _note_overdue(self, raw: RawEvent) -> None:
        """Abort the work that a move waits for. To that work, the leadership is over."""
        token = Token(*cast(RawToken, raw[1]))
        self.defeats[token] = (cast(Reason, raw[2]), None)
        group = self.group_election()
        for life in (self,) if group is None else (self, group._life):
            life.handlers.leadership_over(self, token, is_awaited=True)

    def log(self, told: Event | Foreign | None) -> None:
        """Log what `apply` returned. Hold no lock here."""
        if isinstance(told, Foreign):
            self.conversation.complain(told)
        elif told is None or told.kind in self.unlogged or is_logged_attempt(told):
            return
        elif told.kind == "elected" and told.token:
            if LOGGER.isEnabledFor(logging.INFO):
                text, term = "%s: this member is now the leader (term %d)%s", told.token.term
                LOGGER.info(text, self.name, term, whom_it_replaced(self.handle, term))
        elif told.kind == "defeated" and told.token:
            text = "%s: this member is no longer the leader (term %d, %s)"
            LOGGER.info(text, self.name, told.token.term, told.reason)
        elif told.kind == "connected":
            self._is_connected = bool(told.connected)
            if told.connected and self._is_away:
                self._is_away = False
                # At a level that Python shows by default, as it does the outage.
                LOGGER.warning("%s: the backend is reachable again", self.name)
        elif told.error is None:
            return
        elif told.error.code == "OVERFLOW" and not self.queues:
            LOGGER.debug("%s: %s", self.name, told.error)  # nobody has asked for events
        elif told.kind == "warning":
            LOGGER.warning("%s: %s", self.name, told.error)
        else:
            self._is_away = self._is_away or not self._is_connected
            LOGGER.error("%s: %s", self.name, told.error)

    def report(self, error: BaseException, kind: WorkKind, name: str) -> None:
        """Call ``on_error``. Log afterwards: Sentry keeps only the first report of an exception."""
        if self.on_error is not None:
            call_hook(self.name, self.on_error, error, FailedWork(kind, name, self.group_name))

    def why_never_leads(self) -> str | None:
        """Return the cause and the remedy if this process takes no part, unless by `stop`."""
        if self.follow is not None:  # a group starts and stops its partitions' elections
            return None
        if self.is_forked():
            return "the election was started before this process was forked. " + _SAME_PROCESS
        if self._pid is None:
            return "the election has not been started in this process. " + _SAME_PROCESS
        if self._trouble is not None:
            return f"the election has stopped after an error: {self._trouble}"
        return None

    def has_warned(self) -> bool:
        return self._warned_pid == os.getpid()

    def warn_skipped(self, work: object) -> None:
        """Log, once, that work is skipped by a process that is not even a standby."""
        if (why := self.why_never_leads()) and not self.has_warned():
            self._warned_pid = os.getpid()
            LOGGER.warning("%s: %s is not run in process %d: %s", self.name, work, os.getpid(), why)

    def describe(self) -> str:
        """Return what `repr` shows; one that never began is not asked, lest it begin here."""
        if self.is_forked():
            return "forked"
        if self._pid is None:
            return "stopped"
        try:
            status = self.status()
        except InterrexError:
            return "closed"
        if self.phase == "stopped":
            return "stopped"
        return f"{self.phase}, {status.role}" + (f", term {status.term}" if status.term else "")

    def status(self) -> Status:
        return Status._make(self.handle.status())

    def is_same_election(self, other: Life) -> bool:
        """Whether both are one member's. A partition may get a new life at each assignment."""
        group = self.group_election()
        is_same_group = group is not None and group is other.group_election()
        return self is other or (is_same_group and self.index == other.index)

    def is_forked(self) -> bool:
        """Whether another process started it or its group. uWSGI forks without Python's hooks."""
        pid = self._pid
        if pid is None and (group := self.group_election()) is not None:
            pid = group._life._pid
        return pid not in (None, os.getpid())

    def refuse_fork(self) -> None:
        if self.is_forked():
            raise ForkedError(_interrex.FORKED, "FORKED")

    def is_unused(self) -> bool:
        """Whether it was never started or stopped, and belongs to no group."""
        return self._pid is None and not self.stops and self.follow is None

    def is_ending(self) -> bool:
        """Whether nobody can be elected any more."""
        return self.phase in ("stopping", "stopped")

    def unless_ending(
        self, ask: Callable[[], RawToken | None]
    ) -> RawToken | Literal["ending"] | None:
        """Ask for a leadership, unless nobody can be elected any more."""
        is_over = self.is_retired or (self.is_ending() and not self.may_restart())
        return "ending" if is_over else ask()

    def elected(
        self, found: RawToken | Literal["ending"] | None, timeout: float | None
    ) -> Token | None:
        """Return the leadership that was waited for; None: the election has stopped."""
        if found is None:
            raise ElectionTimeout(f"{self.name}: not elected within {timeout} s", "TIMEOUT")
        return None if found == "ending" else Token(*found)

    def is_over(self, token: Token) -> bool:
        return self.token_in_force() != token

    def holds(self, token: Token) -> bool:
        """Whether it has that lease, which a move keeps for work whose leadership is over."""
        try:
            return self.status().token == token
        except InterrexError:  # closed, or the child of a fork
            return False

    def token_in_force(self) -> Token | None:
        """Return the token of a leadership that is in force, draining included."""
        raw = self.handle.check(0.0)
        return Token(*raw) if raw else None

    def has_failed(self) -> bool:
        """Whether an error has stopped it."""
        return self._trouble is not None

    def why_stopped(self) -> InterrexError:
        """Return the exception for a call that needs an election that runs."""
        if self._trouble is not None:
            return copy.copy(self._trouble)  # once raised, it would keep the callers' frames alive
        return InterrexError(f"{self.name}: the election is stopped", "STOPPED")

    def loss(self, token: Token) -> LeadershipLost:
        """Return the exception for a leadership that is over."""
        reason, leader = self.defeats.get(token, ("expired", None))
        if self.is_forked():
            reason, leader = "forked", None
        return LeadershipLost(self.name, token, reason, leader)
