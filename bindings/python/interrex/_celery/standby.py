"""What a beat that stands by tells the job ledger, so that no entry waits for a leader without it.

It declares its entries, and asks for one that is due unless the leader is a beat that has it. The
core then moves the leadership here or reports a conflict. Such a tick is recorded as soon as this
beat is elected, before it has reached its broker: so none is asked for in an ordinary failover.
"""

from __future__ import annotations

import contextlib
import math
from datetime import UTC, datetime
from typing import Any

from celery import beat

from interrex._celery.deploy import Deploy, Release
from interrex._celery.ledger import (
    Claim,
    counts_from,
    goes_by_app,
    is_complete,
    name_of,
    note_key,
    schedule_of,
)
from interrex._celery.queues import is_of_a_beat
from interrex._election import Election
from interrex._errors import InterrexError
from interrex._jobs.once import Call, Once, fit, records
from interrex._member.requests import Pending
from interrex._once import JobRecord, Mode
from interrex._types import Leader

_GRACE_S = 60.0
_READ_WITHIN_S = 0.5  # else it is looked at next time
_ON_TIME_MS = 3000  # too short for another beat to take over, send an entry, and be replaced
_CLAIMS_MAX = 8  # one moves the leadership; a few more make a conflict's message complete


class Standby:
    """The requests of one beat while another member leads."""

    def __init__(self, app: Any, election: Election, scheduler: type, deploy: Deploy) -> None:
        self._app = app
        self._election = election
        self._scheduler = scheduler
        self._deploy = deploy
        self._whole = fit(f"celery beat ({scheduler.__name__})")  # a job that no leader has
        self._replaced: set[str] = set()  # the leader's entries that this beat's release removes
        # Only the leader opens any other scheduler, whose entries all beats share.
        self.has_own_entries = scheduler in (beat.Scheduler, beat.PersistentScheduler)
        self._recorded: set[str] = set()  # entries that may have been sent since this beat started
        self._is_declared = False
        self._entries: dict[str, Any] | None = None
        self._check_at: dict[str, int] = {}  # before which an entry cannot be due
        self._awaited: dict[str, int] = {}  # from when those count that the leader has lacked
        self._claims: dict[str, Claim] = {}
        self._reading: tuple[Call, Pending] | None = None

    def _now_ms(self) -> int:
        return math.ceil(float(self._app.now().timestamp()) * 1000)

    def look(self, leader: Leader) -> None:
        """Ask for what is due."""
        with contextlib.suppress(InterrexError):  # the election logs its own trouble
            if leader.id == self._election.id or not self._has_read():
                return
            for name, claim in list(self._claims.items()):
                if claim.pending.settled and not claim.pending.settled.token:
                    self._claims.pop(name).call.end()
            if self.has_own_entries:
                self._look_at_entries(leader)
            else:
                self._seek_leadership(is_wanted=not self._is_beat(leader))

    def hand_over(self) -> dict[str, Claim]:
        """Return the open requests, which the caller has to end."""
        claims, self._claims = self._claims, {}
        self._deploy.forget()
        with contextlib.suppress(InterrexError):  # it has stopped
            self._declare_replaced(set())
        return claims

    def _has_read(self) -> bool:
        settled = self._reading[1].settled if self._reading else None
        if self._reading is None or (settled and settled.error):
            read = Call(self._election._life, Once("", mode=Mode.READ))
            pending = self._election._wait.ask(read.request)
            self._reading = read, pending
            settled = self._election._wait.until(lambda: pending.settled, _READ_WITHIN_S)
        return settled is not None and settled.error is None

    def _is_beat(self, leader: Leader) -> bool:
        """A beat whose `interrex_meta` is no dictionary shows itself only by its notes."""
        return is_of_a_beat(leader.meta) or self._has_published(leader)

    def _has_published(self, leader: Leader) -> bool:
        published, notes = self._election._handle.value(), self._notes()
        return bool(published and published[0][0] == leader.term and notes)

    def _notes(self) -> dict[str, Any]:
        value = self._election.value
        is_notes = isinstance(value, dict) and all(isinstance(at, float) for at in value.values())
        return value if is_notes else {}

    def _seek_leadership(self, *, is_wanted: bool) -> None:
        if is_wanted:
            self._ask(Once(self._whole, self._now_ms(), grace=_GRACE_S), None)
        elif claim := self._claims.pop(self._whole, None):
            claim.call.end()
            Once(self._whole, mode=Mode.WITHDRAW).send(self._election._life)

    def _declare_replaced(self, names: set[str]) -> None:
        """The core moves the leadership only to a member that declares all of the leader's jobs."""
        for name in names ^ self._replaced:
            mode = Mode.ANNOUNCE if name in names else Mode.WITHDRAW
            Once(name, mode=mode).send(self._election._life)
        self._replaced = names

    def _follow_deploy(self, leader: Leader, notes: dict[str, Any]) -> Release:
        """Replace an older leader before anything is due, or both would send a renamed entry."""
        own = {note_key(entry.name) for entry in self._own_entries().values()}
        release = self._deploy.compare(leader, own, notes.keys() if is_complete(notes) else own)
        if release is Release.NEWER:
            self._declare_replaced(set(map(fit, notes.keys() - own)))
            self._seek_leadership(is_wanted=True)
        else:
            self._seek_leadership(is_wanted=False)
            self._declare_replaced(set())
        if release is Release.OLDER and self._has_published(leader):
            self._deploy.warn(leader, own - notes.keys())
        return release

    def note_led(self) -> None:
        """Note that this beat may have sent any of its entries."""
        self._recorded.update(self._entries or ())
        self._awaited.clear()

    def start_of(self, name: str) -> int | None:
        """Return from when an entry counts that has no record; anew, if that was deleted."""
        entry = self._own_entries().get(name)
        if entry is None or not goes_by_app(entry, self._app):
            return None
        if name in self._recorded:
            self._recorded.remove(name)
            entry.last_run_at = self._app.now()
        return max(min(round(float(entry.last_run_at.timestamp()) * 1000), self._now_ms()), 1)

    def _own_entries(self) -> dict[str, Any]:
        if self._entries is None:
            scheduler = beat.Scheduler(self._app)
            if self._scheduler is beat.PersistentScheduler:  # the base class drops these again
                scheduler.install_default_entries(scheduler.schedule)
            self._entries = {name_of(each): each for each in scheduler.schedule.values()}
        return self._entries

    def _declared(self) -> dict[str, Any]:
        if not self._is_declared:
            for name, entry in self._own_entries().items():
                once = Once(name, mode=Mode.ANNOUNCE, schedule=schedule_of(entry))
                once.send(self._election._life)
            self._is_declared = True
        return self._own_entries()

    def _look_at_entries(self, leader: Leader) -> None:
        now_ms, entries = self._now_ms(), self._declared()
        names = [name for name in entries if self._check_at.get(name, 0) <= now_ms]
        known = {record.job: record for record in records(self._election._life)} if names else {}
        is_beat, notes = self._is_beat(leader), self._notes()
        # A leader whose notes cannot name all its entries deletes the records of those it lacks.
        goes_by_records = not is_complete(notes)
        self._recorded.update(known.keys() & entries.keys())
        if self._follow_deploy(leader, notes) is Release.OLDER:
            return
        for name in names:
            entry, record = entries[name], known.get(name)
            awaited = self._awaited.pop(name, None)
            is_recorded = goes_by_records and record and record.schedule
            if is_beat and (is_recorded or note_key(entry.name) in notes):
                continue
            if awaited and not record and now_ms - self._check_at[name] < _ON_TIME_MS:
                # Its record was lost while it was not due, so no beat has sent it since.
                self._recorded.discard(name)
                entry.last_run_at = datetime.fromtimestamp(awaited / 1000, UTC)
            if goes_by_app(entry, self._app):
                self._look_at(name, entry, record, now_ms)

    def _look_at(self, name: str, entry: Any, record: JobRecord | None, now_ms: int) -> None:
        since = (record and counts_from(record)) or self.start_of(name) or now_ms
        record = record or JobRecord(name, None, "none", 0, None, None, None, since, None, None)
        at = datetime.fromtimestamp(since / 1000, UTC).astimezone(self._app.timezone)
        is_due, seconds = entry.schedule.is_due(at)
        following = now_ms + math.ceil(seconds * 1000)
        if not is_due:
            self._check_at[name], self._awaited[name] = following, since
        elif since < now_ms:
            rest: dict[str, Any] = {"next": following, "schedule": schedule_of(entry)}
            self._ask(Once(name, now_ms, grace=_GRACE_S, window=now_ms - since - 1, **rest), record)

    def _ask(self, once: Once, record: JobRecord | None) -> None:
        if once.job not in self._claims and len(self._claims) < _CLAIMS_MAX:
            call = Call(self._election._life, once)
            self._claims[once.job] = Claim(call, self._election._wait.ask(call.request), record)
