"""Calls to a key's owner. The core routes them; here each becomes work of its partition."""

from __future__ import annotations

import reprlib
from collections.abc import Callable
from typing import Any

from interrex._calls.ask import Outgoing
from interrex._common.call_data import CallOutcome
from interrex._common.weak import weak_ref
from interrex._interrex import drain_admit
from interrex._keys.listing import index_of, text_of
from interrex._keys.open_calls import OpenCalls
from interrex._keys.runner import KeyGroup, Runner
from interrex._keys.task import KeyTask, KeyWork
from interrex._member.base import BaseElection
from interrex._member.handlers import Incoming
from interrex._member.process import Waiting
from interrex._member.work import running_here
from interrex._types import Json, Key

_READY, _STARTING, _STOPPED, _UNKNOWN = range(4)  # irx_key_state
_RUN, _WAIT, _DECLINE, _REFUSE = range(4)  # irx_admission


def outgoing(group: KeyGroup, key: Key, name: str, payload: Json, timeout: float) -> Outgoing:
    text = text_of(key)
    if "\0" in text:
        raise ValueError(f"the key is {text!r:.60}: it must not contain a zero character")
    call = Outgoing(group.own._life, name, payload, timeout, text)
    call.within = 0
    for work in running_here():
        election = group.elections.get(work._life.index) if work.is_leader_work else None
        if election and election._life.is_same_election(work._life):
            call.within = work._life.index + 1
    return call


def beginner(
    group: KeyGroup, admit: Callable[[Any, OwnerWork], Any]
) -> Callable[[Waiting, Incoming], Any]:
    """Return a `Handler.begin` that lets ``admit`` wait until the work is ready."""
    known = weak_ref(group)  # handlers must not keep the group's threads alive

    def begin(wait: Waiting, call: Incoming) -> Any:
        if (group := known()) is None:
            return None
        index = index_of(call.key, len(group.partitions))
        election = group.elections.get(index)
        return admit(wait, OwnerWork(group, election, call)) if election else None

    return begin


class OwnerWork(KeyWork):
    """One call. It delays the drain of its partition and, once admitted, of its key's tasks."""

    def __init__(self, group: KeyGroup, election: BaseElection, call: Incoming) -> None:
        super().__init__(election._life, call.key)
        self._keys = group.keys
        self._group_life = group.lives
        self._election = election
        self._call = call
        self._used: list[KeyTask[Any]] = []
        self._open: OpenCalls | None = None
        self._listings: dict[Runner, int] = {}  # those in progress at its arrival may add its key
        self._has_refreshed = False
        self._token = self.begin()
        self.is_admitted = False

    def decide(self) -> bool:
        """Admit or decline the call, unless it has to wait; return whether it is decided."""
        call, life = self._call, self._life
        token = life.token_in_force()
        if token is None or call.reason is not None:
            return True
        with self._keys.lock:
            leads = life.handle.leads() == self._token == token
            runners = self._keys.open_runners()
            tasks = [
                task for it in self._keys.runners if (task := it.task_of(life.index, call.key))
            ]
            calls = self._keys.calls_of(life, token)
            has_ended = not runners and self._keys.last_life == self._group_life
            verdict = _RUN
            if has_ended or not leads:
                state, has_waited = self._state_of(tasks, calls), self._token is not None
                verdict = drain_admit(
                    state, call.is_nested, has_waited, calls.is_open and not has_ended
                )
            if verdict == _WAIT:
                for task in (it for it in tasks if not it.has_started):
                    task.start_in_drain(calls)
                return False
            if verdict == _DECLINE or self._refuses(verdict, tasks, runners):
                return True
            if leads and not self._are_ready(runners, bool(tasks)):
                return False
            self._used, self._open = tasks, calls
            if leads or calls.is_open:
                calls.running.add(self)
            for task in tasks:
                task.add_calls(1)
        if self._token != token:
            self.begin(joins_drain=True)
        self.leadership = self._election._wait.leadership(token)
        call.partition = life.partition
        call.listed_key = self._used[0].key if self._used else call.key
        self.is_admitted = True
        return True

    def end(self) -> None:
        super().end()
        with self._keys.lock:
            while self._used:
                self._used.pop().add_calls(-1)
            if self._open:
                self._open.remove(self)

    def _state_of(self, tasks: list[KeyTask[Any]], calls: OpenCalls) -> int:
        if any(task.refusal for task in tasks):
            return _READY  # the call fails at once
        if any(it.lacks_task(self._life.index, self._text) for it in self._keys.open_runners()):
            can_start = {task.can_start(calls) for task in tasks if not task.has_started}
            return _STARTING if can_start == {True} else _STOPPED
        return _UNKNOWN if self._keys.runners and not tasks else _READY

    def _refuses(self, verdict: int, tasks: list[KeyTask[Any]], runners: list[Runner]) -> bool:
        """Fail the call if its task will not start. Waiting calls use up the limit of all keys."""
        reasons = [task.refusal for task in tasks] or [it.listing.refusal for it in runners]
        if verdict == _REFUSE:
            key = reprlib.repr(self._text)
            reasons.append(f"the task of key {key} is not running, and its partition is draining")
        if why := next(filter(None, reasons), None):
            self._call.answer(CallOutcome.UNAVAILABLE, why.encode(errors="replace"))
        return bool(why)

    def _are_ready(self, runners: list[Runner], has_task: bool) -> bool:
        if sum(not self._is_ready(it, has_task) for it in runners):  # hurries each
            return False
        if has_task or self._has_refreshed:
            return True
        # A call can overtake the message of the `refresh_keys` that has added its key.
        self._listings = {it: it.listing.refresh_for_call() for it in runners}
        self._has_refreshed = True
        return self._are_ready(runners, has_task)

    def _is_ready(self, runner: Runner, has_task: bool) -> bool:
        listing = self._listings.setdefault(runner, runner.listing.pending)
        shard = runner.shards.get(self._life.index)
        if shard is None or shard.token != self._token:
            return False
        task = shard.tasks.get(self._text)
        if task is None:
            is_settled = shard.is_reconciled or runner.listing.refusal is not None
            may_be_added = runner.listing.ended < listing and not runner.listing.is_hanging
            return is_settled and (has_task or not may_be_added)
        if not task.has_started:
            task.hurry()
        return task.has_started
