"""The polls of one election. Each name has one thread or task, so its passes never overlap."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any

from interrex._calls.run_now import RunRequest, offer_polls
from interrex._common.background import LOGGER
from interrex._common.option_values import check_text, checked_number, is_whole
from interrex._errors import error_for
from interrex._jobs.every import check_unary
from interrex._jobs.period_plan import check_name
from interrex._jobs.reminder import remind
from interrex._member.process import Waiting
from interrex._polls.passes import Poll, Request
from interrex._supervision.supervised import election_policy
from interrex._supervision.supervisor import Policy

_LEAST_S, _MOST_S = 0.001, (2**31 - 1) // 1000  # as in Node.js


def _seconds(name: str, value: object, least: float = _LEAST_S) -> float:
    rule = f"{name} is {value!r}: it must be seconds or a timedelta, from {least:g} to {_MOST_S} s"
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    return checked_number(seconds, lambda it: least <= it <= _MOST_S, rule)


def _policy_of(wait: Waiting, given: dict[str, Any]) -> Policy:
    resign_after, longest = given["resign_after"], given["max_restart_delay"]
    if resign_after is not None:
        rule = f"resign_after is {resign_after!r}: it must be a positive int, or None for never"
        checked_number(resign_after, lambda it: is_whole(it) and it >= 1, rule)
    delay = _seconds("restart_delay", given["restart_delay"])
    longest = max(10.0, delay) if longest is None else longest
    policy = Policy(
        interval=_seconds("interval", given["interval"]),
        restart_delay=delay,
        max_restart_delay=_seconds("max_restart_delay", longest, delay),
        reset_after=_seconds("reset_after", given["reset_after"]),
        resign_after=resign_after,
    )
    timeout = _seconds("progress_timeout", given["progress_timeout"])
    return election_policy(wait.life, policy, timeout)


class Polls:
    """The polls of one election, which outlast a stop."""

    # False in a test, which expects the first pass at once. Nobody else can have paused its poll.
    awaits_ledger = True

    def __init__(self, wait: Waiting) -> None:
        self._wait = wait
        self._life = wait.life
        self._polls: dict[str, Poll] = {}
        self._served: dict[str, Callable[[], bool]] = {}  # whether its thread or task can still run
        self._reminder: threading.Timer | None = None
        self._lock = threading.RLock()  # a signal handler may stop a poll

    def add(self, name: str, fn: Callable[..., object], given: dict[str, Any]) -> Poll:
        life = self._life
        check_text("poll's name", name)
        check_name(name, "poll's name")
        check_unary(fn, "poll", "the leadership")
        poll = Poll(name, fn, _policy_of(self._wait, given), life.stops, self.awaits_ledger)
        life.refuse_fork()
        life.handle.note_use()
        if life.partition is not None:
            text = "a partition's election has no poll(): loop in the group's run()"
            raise error_for("CONFIG", text)
        with self._lock:
            # After a stop, an application's next startup adds its polls again.
            if (replaced := self._polls.get(name)) and replaced.stops == life.stops:
                advice = "stop it first, or use another name"
                raise ValueError(f"poll() already has a poll named {name!r}: {advice}")
            times = (poll.policy.interval, poll.policy.progress_timeout)
            life.handle.poll_declare(name, *(round((it or 0) * 1000) for it in times))
            self._polls[name] = poll
            offer_polls(life, self._take_call)
            if self._reminder is None and life.why_never_leads():
                self._reminder = remind(self._warn_of_no_start)
        if replaced:
            self.remove(replaced)
        return poll

    def remove(self, poll: Poll) -> None:
        with self._lock:
            poll.is_stopped = True
            if self._polls.get(poll.name) is poll:
                del self._polls[poll.name]
                self._life.handle.poll_declare(poll.name, 0, 0)
        poll.decline_calls()
        self._wait.wake()

    def get(self, name: str) -> Poll | None:
        """Take its name with or without the prefix that it has in the job ledger."""
        return self._polls.get(name.removeprefix("poll:")) or self._polls.get(name)

    def _take_call(self, call: RunRequest, name: str) -> bool:
        if (poll := self.get(name)) is None:
            return False
        if call.tick is not None:
            why = f'poll "{poll.name}" was not started: a poll has no ticks'
            call.fail(error_for("CONFIG", why))
            return True
        poll.requests.append(Request(call))
        if poll.is_stopped or not self._life.handle.leads():
            poll.decline_calls()
        self._wait.wake()
        return True

    def serve(self, begin: Callable[[Iterator[Poll]], Callable[[], bool]]) -> None:
        """Have ``begin`` start a thread or task for each name that needs one.

        It gets that name's successive polls, and returns a test of whether it can still run.
        """
        with self._lock:
            if not self._polls or self.is_ending():
                return
            if self._reminder is not None:
                self._reminder.cancel()
            for name in list(self._polls):
                if not self._served.get(name, bool)():
                    self._served[name] = begin(self._successive(name))

    def is_ending(self) -> bool:
        return self._life.unless_ending(lambda: None) is not None

    def _successive(self, name: str) -> Iterator[Poll]:
        while True:
            with self._lock:
                poll = self._polls.get(name)
                if poll is None or self.is_ending():
                    del self._served[name]
                    return
            yield poll

    def _warn_of_no_start(self) -> None:
        names, why = list(self._polls), self._life.why_never_leads()
        if names and why:
            LOGGER.warning('%s: poll "%s" cannot run: %s', self._life.name, names[0], why)
