"""Stands in for the core's Handle under a test election and its rival, without the compiled part.

There is no protocol, lease or backend here: when one of the two stops leading, the other leads. It
emits the core's events in the core's order, which a test compares.
"""

from __future__ import annotations

import json
import os
import socket
import threading
import time
import uuid
import weakref
from typing import Any, Never, get_args

from interrex._absent.calls import Calling
from interrex._absent.extension import refuse
from interrex._absent.ticks import Tick, Ticks, waits_behind_runs
from interrex._errors import error_for
from interrex._once import Mode, Outcome
from interrex._types import Metrics, RawError, RawLeader, RawToken, RawVersion, Reason, Status

_DRAIN_LIMIT_MS = 5000
_REMAINING_S = 600.0  # a test election's timeout; no time passes here
_BYTES_MAX = {"meta": 4096, "message": 65536, "value": 65536}


class _Place:
    def __init__(self) -> None:
        self.lock = threading.Condition()
        self.members: list[StandIn] = []
        self.leader: StandIn | None = None
        self.term = round(time.time() * 1000)
        self.incarnation = uuid.uuid4().hex


_places: weakref.WeakValueDictionary[str, _Place] = weakref.WeakValueDictionary()


def _check_size(what: str, data: bytes) -> None:
    if len(data) > (most := _BYTES_MAX[what]):
        story = f"a {what} of {len(data)} bytes of JSON is larger than the limit of {most} bytes"
        raise error_for("TOO_LARGE", story)


class StandIn(Calling):
    def __init__(self, url: str | None, options: dict[str, str]) -> None:
        self._place = _places.setdefault(f"{options['namespace']} {options['name']}", _Place())
        super().__init__(self._place.lock)
        self._name = options["name"]
        self._label = options.get("label", f"{socket.gethostname()}:{os.getpid()}")
        self._meta = options.get("meta", "").encode()
        self._drain_limit_ms = int(options.get("drain_limit_ms", _DRAIN_LIMIT_MS))
        self._stores_job_errors = options.get("store_job_errors") != "false"
        self._ticks = Ticks(self._label, self._settle)
        self._role = "stopped"
        self._id = ""
        self._resigning: RawToken | None = None  # it ends with its last running job
        self._token: RawToken | None = None
        self._leader: RawLeader | None = None
        self._draining: tuple[Reason, threading.Timer] | None = None
        self._is_stopping = False
        self._work: set[object] = set()
        self._graces: dict[int, threading.Timer] = {}  # by ticket
        self._tickets = 0
        self._value: tuple[RawVersion, bytes] | None = None
        self._counts = dict.fromkeys(Metrics.__annotations__, 0)
        self._defeated_by = dict.fromkeys(get_args(Reason), 0)
        self._history = ""

    # Life.

    def start(self) -> None:
        with self._lock:
            self._id, self._is_stopping = uuid.uuid4().hex, False
            self._place.members.append(self)
            self._become("follower")
            self._tell("connected", rest=True)
            self._see_leader()
            self._tell_members()
            self._tell("started")
            if self._place.leader is None and self._is_eligible:
                self._win()

    def move(self) -> None:
        self.stop()

    def stop(self) -> None:
        with self._lock:
            if self._role == "stopped":
                return
            self._is_stopping = True
            for ticket in [at for at, it in self._ticks.waiting.items() if it.mode != Mode.KEEP]:
                self._ticks.dismiss(ticket, ("STOPPED", "the election was stopped", None, "", None))
            if self._role == "leader":
                self._drain("stopped")
            elif self._role != "draining":
                self._leave()
                self._send_calls()

    def _leave(self) -> None:
        self._place.members.remove(self)
        if self._leader:
            self._leader = None
            self._tell("leader")
        self._become("stopped")
        self._tell("connected", rest=False)
        self._tell("stopped")
        self._tell_members()

    def close(self) -> None:
        """Do nothing: nobody outside this process waits for it."""

    pulse = program_failed = work_failed = note_exit = close_after_exit = close

    def has_work(self) -> bool:
        """Deny it: nobody outside this process could take that work over."""
        return False

    # Leadership.

    def resign(self) -> None:
        with self._lock:
            self._need_to_lead()
            self._drain("resigned")

    def has_running_jobs(self) -> bool:
        with self._lock:
            return any(token == self._token for _, token in self._ticks.running.values())

    def resign_after_jobs(self) -> None:
        with self._lock:
            self._resigning = self._token
            if not self.has_running_jobs():
                self.resign()

    def work_declare(self, name: str, has_work: bool) -> None:
        """Do nothing: the rival has the same work."""

    def note_use(self) -> None:
        """Do nothing: the test decides who leads."""

    begin_idle = note_use

    def transfer(self, session: str) -> None:
        with self._lock:
            self._need_to_lead()
            if self._find(session) in (self, None):
                raise error_for("NO_MEMBER", "no such member in this election")
            self._drain("transferred")

    def leads(self) -> RawToken | None:
        with self._lock:
            return self._token if self._role == "leader" else None

    def check(self, need: float) -> RawToken | None:
        if not need >= 0.0:
            raise ValueError("need: a number of seconds, 0 or more, was expected")
        with self._lock:
            return self._token if need <= _REMAINING_S else None

    def work_begin(self, begun: list[object], joins_drain: bool = False) -> RawToken | None:
        with self._lock:
            if token := self._token if joins_drain else self.leads():
                begun.append(object())
                self._work.add(begun[-1])
            return token

    def work_end(self, begun: list[object]) -> None:
        with self._lock:
            self._work.difference_update(begun)
            begun.clear()
            self._end_if_drained()

    def _win(self) -> None:
        place = self._place
        self._become("candidate")
        self._see_leader()
        place.leader, place.term = self, place.term + 1
        self._token = place.term, place.incarnation
        self._counts["elected"] += 1
        self._tell("elected", token=self._token)
        for member in place.members:
            member._see_leader()
        self._become("leader")
        self._ticks.advance(self._token)
        for member in place.members:
            member._send_calls()

    def _drain(self, reason: Reason) -> None:
        token = self._token
        self._draining = reason, self._later(self._drain_limit_ms, lambda: self._end(token))
        self._tell("draining", token=token, reason=reason)
        self._become("draining")
        self._end_if_drained()

    def _end_if_drained(self) -> None:
        if not self._work and not self._ticks.running and not self._answering:
            self._end(self._token)

    def _end(self, token: RawToken | None) -> None:
        """End that leadership, if it is draining."""
        if self._draining is None or token != self._token:
            return
        reason, timer = self._draining
        timer.cancel()
        self._tell("defeated", token=token, reason=reason)
        self._draining = self._token = self._place.leader = None
        self._counts["defeated"] += 1
        self._defeated_by[reason] += 1
        self._see_leader()
        self._become("follower")
        if self._is_stopping:
            self._leave()
        if members := [member for member in self._place.members if member._is_eligible]:
            next((member for member in members if member is not self), self)._win()
        self._send_calls()

    def _need_to_lead(self) -> None:
        if self._role != "leader":
            raise error_for("NOT_LEADER", "this member is not the leader")

    def _need_to_run(self) -> None:
        if self._role == "stopped":
            raise error_for("STOPPED", "the election is stopped")

    # What is known.

    def status(self) -> tuple[Any, ...]:
        with self._lock:
            held = self._token, _REMAINING_S if self._token else 0.0, self._leader
            return self._role, self._id or None, *held, "exclusive", self._role != "stopped"

    def members(self) -> list[tuple[Any, ...]]:
        with self._lock:
            return [member._row(member is self) for member in self._place.members]

    def _row(self, is_self: bool) -> tuple[Any, ...]:
        role = "leader" if self._token else "follower"
        return self._id, self._label, role, self._is_eligible, is_self, 0.0, self._meta or None

    def meta_of(self, session: str) -> bytes | None:
        member = self._find(session)
        return member._meta if member else None

    def metrics(self) -> dict[str, Any]:
        return {**self._counts, "defeated_by": dict(self._defeated_by)}

    def history(self) -> str:
        return self._history

    def successions(self) -> str:
        return "[]"

    problems = successions
    work_failing = work_declare

    def state(self, query: bytes = b"", details: bool = False, /) -> str:
        return json.dumps({"name": self._name, **Status._make(self.status())._asdict()})

    def is_caught_up(self) -> bool:
        return self._leader is not None

    def value(self) -> tuple[RawVersion, bytes] | None:
        return self._value

    def jobs(self) -> str:
        with self._lock:
            return json.dumps(self._ticks.listed())

    def _peers(self) -> list[Calling]:
        return list(self._place.members)

    def _find(self, session: str) -> StandIn | None:
        with self._lock:
            return next((one for one in self._place.members if one._id == session.lower()), None)

    # Requests.

    def refresh_members(self) -> int:
        return self._done()

    when_caught_up = refresh_members

    def set_meta(self, meta: bytes) -> int:
        _check_size("meta", meta)
        with self._lock:
            self._meta = meta
            self._tell_members()
            return self._done()

    def set_priority(self, priority: int) -> int:
        """Change nothing: the test decides who leads."""
        return self._done()

    def set_eligible(self, is_eligible: bool) -> int:
        with self._lock:
            self._is_eligible = is_eligible
            if self._role == "leader" and not is_eligible:
                self._drain("resigned")
            elif self._role == "follower" and is_eligible and self._place.leader is None:
                self._win()
            self._tell_members()
            return self._done()

    def send(self, to: str, data: bytes) -> int:
        """Check the address. The rival listens to nothing, so the message goes nowhere."""
        _check_size("message", data)
        with self._lock:
            self._need_to_run()
            member = self._place.leader if to == "leader" else self._find(to)
            if member is self:
                raise error_for("STATE", "a member cannot send a message to itself")
            if member is None and to not in ("all", "followers"):
                raise error_for("NO_MEMBER", "to: no member has this id, see members()")
            self._counts["messages_sent"] += 1
            return self._done()

    def check_saving(self) -> None:
        """Accept every URL: the stand-in reads none."""

    def publish(self, value: bytes, as_term: int = 0) -> int:
        _check_size("value", value)
        with self._lock:
            if self._token is None or as_term not in (0, self._token[0]):
                raise error_for("NOT_LEADER", "this member is not the leader")
            term, index = self._value[0] if self._value else (0, 0)
            self._value = (self._place.term, index + 1 if term == self._place.term else 1), value
            self._tell("value", rest=self._value)
            return self._done(self._value[0])

    def once_begin(self, once: Tick, tickets: list[int] | None) -> None:
        job, tick, mode = once.job, once.tick, once.mode
        waits, grace_ms = waits_behind_runs(once), once.grace_ms
        with self._lock:
            if mode != Mode.KEEP and (self._is_stopping or self._role == "stopped"):
                raise error_for("STOPPED", "the election is stopped")
            if warning := self._ticks.warning_for(once):
                self._tell("warning", error=warning)
            self._ticks.edit(job, mode, tick)
            if tickets is None:
                return
            if mode not in (Mode.RUN, Mode.MANUAL, Mode.KEEP):
                tickets.append(self._done())
                return
            ticket = self._tickets = self._tickets + 1
            tickets.append(ticket)
            self._ticks.waiting[ticket] = once
            self._ticks.advance(self.leads())
            has_started = self._ticks.records.get(job, {}).get("tick") == tick
            stays = has_started if mode == Mode.KEEP else waits and self.leads()
            if ticket in self._ticks.waiting and not stays:
                story = f'job "{job}": tick {tick} was not run within {grace_ms} ms'
                late = None if mode == Mode.KEEP else ("TIMEOUT", story, None, "", None)
                timer = self._later(grace_ms, lambda: self._ticks.dismiss(ticket, late))
                self._graces[ticket] = timer

    def grace_extension(self, _grace: float) -> float:
        return 0.0

    def once_aborted(self, ticket: int) -> tuple[str, bool] | None:
        return None

    def once_owed(self, _ticket: int) -> None:
        return None

    def once_last_success(self, ticket: int) -> int | None:
        with self._lock:
            return self._ticks.last_success(ticket)

    def once_fail(self, ticket: int, name: str, message: str) -> bool:
        with self._lock:
            self._ticks.errors[ticket] = name, message if self._stores_job_errors else ""
        return self.once_end(ticket, Outcome.FAILED)

    def once_end(self, ticket: int, outcome: int, is_complete: bool = False) -> bool:
        with self._lock:
            is_draining = self._draining is not None
            is_interrupted = self._ticks.end(ticket, Outcome(outcome), self._token, is_draining)
            self._ticks.advance(self.leads())
            if self._resigning and self._resigning == self.leads():
                self.resign_after_jobs()
            self._end_if_drained()
            return is_interrupted

    def job_conflict(self) -> None:
        """Report none: the rival has no jobs."""

    def lock(self, *_: object) -> None:
        refuse()

    lock_holder = lock

    def receive(self, *_: object) -> Never:
        raise error_for("UNSUPPORTED", "only host: accepts packets and voters")

    set_voters = add_voter = remove_voter = receive

    # Events.

    def _become(self, role: str) -> None:
        self._tell("role", role=role, previous=self._role)
        self._history += f"{self._role}: becomes {role}\n"
        self._role = role

    def _see_leader(self) -> None:
        leader = self._place.leader
        if leader or self._leader:
            self._leader = (leader._id, leader._label, self._place.term) if leader else None
            self._tell("leader", leader=self._leader)

    def _tell_members(self) -> None:
        for member in self._place.members:
            member._tell("members")

    def _settle(
        self, ticket: int, token: RawToken | None, attempt: int, error: RawError | None
    ) -> None:
        if timer := self._graces.pop(ticket, None):
            timer.cancel()
        self._tell("settled", token=token, error=error, rest=(ticket, (0, 0), attempt))

    def _done(self, version: RawVersion = (0, 0)) -> int:
        """Return the ticket of a request that is settled already."""
        with self._lock:
            self._tickets += 1
            self._tell("settled", rest=(self._tickets, version, 0))
            return self._tickets
