"""Calls between a test election and its rival, without the compiled part.

A call waits for a leader, and runs there. In a group it is offered until its partition takes it.
"""

from __future__ import annotations

import itertools
import threading
from dataclasses import dataclass

from interrex._absent.group import Grouped
from interrex._common.call_data import RUN_NOW, CallOutcome, decode_failure
from interrex._errors import error_for
from interrex._types import RawToken

_CALL_MAX, _CALLS_MAX, _NAME_MAX = 65504, 1024, 2048
_OFFER_AGAIN_MS = 5
_tickets = itertools.count(1)


@dataclass
class _Call:
    ticket: int
    name: str
    data: bytes
    key: str | None
    within_term: int
    caller: Calling
    timer: threading.Timer
    running: tuple[Calling, int] | None = None  # where, and under which ticket


def _check_name(name: str) -> None:
    if not 0 < len(name.encode()) <= _NAME_MAX:
        rule = f"the name of a call must be 1 to {_NAME_MAX} bytes of printable UTF-8"
        raise error_for("CONFIG", rule)


class Calling(Grouped):
    _id: str
    _role: str
    _token: RawToken | None
    _is_stopping: bool

    def __init__(self, lock: threading.Condition) -> None:
        super().__init__(lock)
        self._names: set[str] = set()
        self._asked: dict[int, _Call] = {}
        self._answering: dict[int, _Call] = {}

    def _peers(self) -> list[Calling]:
        """Return the members that are started, which may include this one."""
        raise NotImplementedError

    def _end_if_drained(self) -> None:
        raise NotImplementedError

    def call_max(self) -> int:
        return _CALL_MAX

    def set_handled(self, name: str, is_handled: bool) -> None:
        if is_handled:
            _check_name(name)
            self._names.add(name)
        else:
            self._names.discard(name)

    def ask(
        self,
        name: str,
        data: bytes,
        timeout_ms: int,
        key: str | None,
        term: int,
        tickets: list[int],
    ) -> None:
        _check_name(name)
        if len(data) > (most := _CALL_MAX - len((name + (key or "")).encode())):
            sizes = f"{len(data)} bytes, and the limit for this call is {most}"
            raise error_for("TOO_LARGE", f"the payload is too large: {sizes}")
        with self._lock:
            is_nested = self._holds(term) if key is None else term != 0
            if self._role == "stopped" or (self._is_stopping and not is_nested):
                raise error_for("STOPPED", "cannot make a call: this member is stopped")
            if len(self._asked) == _CALLS_MAX:
                raise error_for("FULL", f"this member is at its limit of {_CALLS_MAX} open calls")
            ticket = next(_tickets)
            tickets.append(ticket)
            timer = self._later(timeout_ms, lambda: self.cancel(ticket, "TIMEOUT"))
            self._asked[ticket] = _Call(ticket, name, data, key, term, self, timer)
            self._send_calls()

    def cancel(self, ticket: int, code: str = "CANCELLED") -> None:
        with self._lock:
            if (call := self._asked.get(ticket)) and call.running:
                callee, there = call.running
                error = (code, "the caller has stopped waiting", None, "", None)
                callee._tell("aborted", error=error, rest=(there, b""))
            self._end_call(ticket, code, "got no answer")

    def answer(self, ticket: int, outcome: int, data: bytes) -> None:
        with self._lock:
            if (call := self._answering.pop(ticket, None)) is None:
                return
            call.running = None
            end = call.caller._end_call
            if outcome == CallOutcome.DECLINED and call.key is not None:
                self._later(_OFFER_AGAIN_MS, self._send_calls)
            elif outcome == CallOutcome.DECLINED:
                call.caller._send_calls()
            elif outcome == CallOutcome.FAILED:
                end(call.ticket, "HANDLER_FAILED", "failed", data)
            elif outcome == CallOutcome.UNAVAILABLE:
                end(call.ticket, "UNREACHABLE", f"was refused, because {data.decode()}")
            elif outcome == CallOutcome.INTERRUPTED:
                end(call.ticket, "OUTCOME_UNKNOWN", "lost its leader")
            elif len(data) > _CALL_MAX:
                end(call.ticket, "TOO_LARGE", f"has an answer of more than {_CALL_MAX} bytes")
            else:
                end(call.ticket, None, "", data)
            self._end_if_drained()

    def _holds(self, term: int) -> bool:
        return self._token is not None and self._token[0] == term

    def _send_calls(self) -> None:
        """Send the calls that wait, if there is a leader. The lock is held."""
        leader = next((it for it in self._peers() if it._role == "leader"), None)
        for call in [it for it in self._asked.values() if it.running is None]:
            callee = self if self._holds(call.within_term) else leader
            if call.key is not None:
                callee = None if self._role == "stopped" else self
            if callee is None:
                if self._role == "stopped":
                    self._end_call(call.ticket, "STOPPED", "ended because this member was stopped")
            elif call.name not in callee._names:
                where = "leader" if call.key is None else "owner"
                self._end_call(call.ticket, "NO_HANDLER", f"has no handler on the {where}")
            else:
                call.running = callee, (there := next(_tickets))
                callee._answering[there] = call
                rest = (
                    there,
                    call.name,
                    call.key or "",
                    self._id,
                    call.within_term != 0,
                    call.data,
                )
                callee._tell("call", token=callee._token, rest=rest)

    def _end_call(self, ticket: int, code: str | None, why: str, data: bytes = b"") -> None:
        if call := self._asked.pop(ticket, None):
            call.timer.cancel()
            error = code and (code, f'the call "{call.name}" {why}', None, "", None)
            if call.name == RUN_NOW and code == "HANDLER_FAILED":
                refusal = decode_failure(call.name, data)
                error = (refusal.details.get("code", code), refusal.message, None, "", None)
            self._tell("answered", error=error, rest=(ticket, data))
