"""The election for programs with threads: every call blocks its own thread alone.

What both APIs share is in `_member.base`, with the documentation of the calls that have none here.
"""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, Self, TypeVar

from interrex._calls import dispatch
from interrex._calls.methods import ThreadCalls
from interrex._common import db_connections, option_values
from interrex._common.wrappers import name_of, report_unstarted
from interrex._errors import InterrexError, LeadershipLost, NotLeaderError
from interrex._jobs.every import Periods, ThreadPeriods
from interrex._locks.threads import ThreadLocks
from interrex._member.author import Author
from interrex._member.base import BaseElection
from interrex._member.event_queue import EventQueue
from interrex._member.halting import halting, halting_outermost
from interrex._member.lead import Draining, Lead, Leadership, begin, publish
from interrex._member.threads import Threads
from interrex._member.work import Declared, Work, chain
from interrex._polls.polls import Polls
from interrex._polls.threads import ThreadPolls
from interrex._queue.methods import QueueFencing
from interrex._supervision.threads import run_with_timeout
from interrex._types import Audience, Event, Json, Token, Version

__all__ = ["Draining", "Election", "Leadership"]

R = TypeVar("R")


class Events(Iterator[Event]):
    """The iterator that `Election.events` returns."""

    def __init__(self, wait: Threads, queue: EventQueue, timeout: float | None) -> None:
        self._wait = wait
        self._queue = queue
        self._timeout = timeout

    def __iter__(self) -> Self:
        return self

    @halting
    def __next__(self) -> Event:
        if self._timeout == 0.0:
            self._wait.take_ready()  # what has come already needs no time
        event = (
            None if self._queue.ended else self._wait.until(self._queue.take_or_warn, self._timeout)
        )
        if event is None:
            raise StopIteration
        return event


class Election(ThreadCalls, ThreadPeriods, ThreadPolls, ThreadLocks, QueueFencing, BaseElection):
    """One member of an election, in which the members with the same name elect a leader.

    Parameters
    ----------
    name : str
        Members with the same URL, namespace and name compete; 1 to 128 printable characters.
    url : str, optional
        The backend, such as ``"redis://host"``, ``"local:"`` or ``"memory:"``. Default:
        ``$INTERREX_URL``, which must then be set. None or ``""`` is a ConfigError.
    namespace : str, default "interrex"
        Prefix of keys, channels and files. ``$INTERREX_NAMESPACE`` replaces the default.
    protocol : {"lease", "quorum"}, optional
        ``"lease"`` by default; ``"quorum"`` on Redis, etcd and in memory: a leader must keep
        hearing from at least half of the voters, itself included.
    profile : {"steady", "fast", "swift", "wide"}, optional
        ``"steady"`` is a heartbeat of 1 s and a timeout of 15 s, and its lease outlives connections
        and restarts of the store. ``"fast"`` is 0.3 s and 1.5 s, ``"swift"`` 0.05 s and 0.25 s, and
        ``"wide"`` 1 s and 6 s. The default is ``"steady"`` on Redis, PostgreSQL and etcd. It is
        ``"fast"`` elsewhere, and with ``takeover`` or ``protocol="quorum"``.
    heartbeat, timeout : float, optional
        Seconds between renewals, and after which a silent leader is replaced; the timeout is at
        least three heartbeats. The defaults are the profile's.
    takeover : {"fast", "safe"}, optional
        ``"fast"`` replaces a leader as soon as the backend sees its connection end; ``"safe"``
        waits for its lease. Either makes ``"fast"`` the default profile.
    probe : float, default 0.025
        Seconds between the first standby's checks of the leader's presence (Redis, PostgreSQL).
        The profile ``"steady"`` does not use it.
    links : {"host", "tcp", "off"}, default "host"
        How members detect that the leader's process has ended. ``"host"``: at once on the same
        machine; ``"tcp"``: on other machines too, but only on Redis and not under the profile
        ``"steady"``; ``"off"``: only through the backend.
    links_port : int, default 0
        With ``links="tcp"``: the port to listen on; 0 is any.
    label : str, optional
        This member's display name; ``host:pid`` by default.
    meta : Json, optional
        This member's metadata, visible to all members; at most 3072 bytes of JSON.
    candidate : bool, default True
        False: observe only, never lead.
    hidden : bool, default False
        True: observe without appearing in the member list.
    ephemeral : bool, default False
        True: delete the election when its last member stops.
    priority : int, default 0
        Candidates with a higher priority are elected first; from -1,000,000 to 1,000,000.
    preempt : bool, default False
        True: a leader hands over to a candidate with a higher priority once that is stable.
    successor : {"oldest", "newest"}, default "oldest"
        Which candidate of equal priority is elected first; ``"newest"`` suits rolling deploys.
    stall_limit : float, default 0
        Seconds without any call on this election after which it steps down; 0 is no limit. In
        `interrex.aio` only its event loop counts.
    drain_limit : float, default 5
        Seconds that leader work may still run when leadership is given up.
    start_timeout : float, optional
        Seconds after which `start` fails if this member has not joined.
    drift : float, default 0.005
        The maximum error in any member's clock rate.
    max_members : int, default 1024
        The maximum number of members.
    store_job_errors : bool, default True
        False: record a job's failure without the exception's message.
    create_table : bool, default True
        False: create nothing in PostgreSQL. `schema` returns the SQL for the election's table, and
        `interrex.fence` has that for a queue's fence.
    tls : bool, default False
        True: TLS for ``redis://``, too; ``rediss://`` always uses it.
    tls_ca, tls_cert, tls_key : str, bytes or os.PathLike, optional
        PEM text or the path of a PEM file, which is reread for each connection: the CA certificates
        that verify the server (the system's by default), and the client certificate and its key, if
        the server requires one.
    tls_server_name : str, optional
        The name in the server's certificate; the URL's host by default.
    tls_verify : bool, default True
        False: do not verify the server's certificate, and log a warning.
    credentials : callable, optional
        Returns `interrex.Credentials`, which override those of the URL. Called in a separate
        thread, before each connect, and before their lifetime ends; in `interrex.aio` it may be a
        coroutine function.
    transport : callable or object, optional
        For ``host:``: a function ``send(to, data)``, or an object with that method, which may also
        have ``persist(state)`` and ``restore()``.
    voters : list of str, optional
        The voters of a ``host:`` URL that lists none.
    on_error : callable, optional
        Called as ``on_error(error, work)`` for each error of background work, with a `FailedWork`.
        It must return quickly; what it raises is logged.
    handle_signals : bool, default True
        If the application has no handler for SIGTERM, that signal stops the election, and then
        ends the process. False: it does not wait for this election.

    Raises
    ------
    ConfigError
        Names the option, its value (credentials as ``***``) and the rule.

    Notes
    -----
    Every method may be called from any thread. An election that is no longer referenced is closed.
    """

    _wait: Threads

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if not self._life.is_forked():
            if isinstance(error, Exception):
                self._life.handle.program_failed()
            self.stop()

    @halting
    def start(self, *, wait: bool = True) -> None:
        life = self._life
        life.refuse_fork()
        if persister := life.unrestored():
            stops, state = life.stops, persister.restore()
            with self._wait.lock:
                persister.give(life.handle, state)
            if stops != life.stops:
                raise life.why_stopped()
        self._wait.until(lambda: life.phase != "stopping")
        self._wait.start_now()
        try:
            with self._wait.lock:
                if self._login is not None:
                    self._login.serve(self._wait)
                if life.transport is not None:
                    life.transport.serve(self._wait)
            self._start_periods()
            self._start_polls()
            if not wait:
                self._wait.log_start_in_background()
                return
            self._wait.until(lambda: life.phase != "starting")
        except BaseException:
            self._wait.ask_to_stop()
            raise
        if life.phase != "started":
            raise life.why_stopped()

    @halting_outermost
    def stop(self) -> None:
        self._life.refuse_fork()
        self._wait.ask_to_stop()
        self._wait.until_stopped()

    def lead(self, timeout: float | None = None) -> Lead:
        """Wait until elected, lead for the length of a ``with`` block, and resign.

        Parameters
        ----------
        timeout : float, optional
            Seconds to wait; no limit by default.

        Returns
        -------
        Lead
            A context manager; the block gets a `Leadership` and counts as leader work.

        Raises
        ------
        ConfigError
            At once: this member only observes (``candidate=False``).
        ElectionTimeout
            On entry: not elected in time.
        InterrexError
            On entry: the election is stopped (code ``"STOPPED"``). It stops by itself, with a
            ConfigError here, if other members use different settings.
        LeadershipLost
            On exit: the leadership was over before the block was. An exception of the block wins,
            with this one at the end of its chain.
        """
        self._refuse_to_lead()
        return Lead(self._wait, timeout)

    @halting_outermost
    def run(
        self, fn: Callable[[Leadership], R], *, progress_timeout: float | None = None
    ) -> R | None:
        """Call ``fn(leadership)`` each time this member is elected.

        When ``fn`` returns while it still leads (and is not draining), resigns and returns its
        result; when it returns after that, waits for the next time. Its exceptions propagate,
        except those that report the actual end of its leadership.

        Parameters
        ----------
        progress_timeout : float, optional
            Seconds without `Leadership.progress`, a publish or a fenced add after which the
            ``draining`` of that call becomes true, its writes are refused, and it is reported.
            It is called again once it has returned. If it does not return, the member resigns.

        Returns
        -------
        object or None
            What ``fn`` returned; None when the election was stopped.

        Raises
        ------
        ConfigError
            At once: this member only observes (``candidate=False``).
        """
        self._refuse_to_lead()
        self._life.warn_skipped(name_of(fn))
        if progress_timeout is not None:
            with Declared(self._life):
                return run_with_timeout(self._wait, fn, progress_timeout)
        while (piece := begin(self._wait, None)) is not None:
            try:
                with db_connections.checked():
                    result = report_unstarted(self.name, fn, fn(piece.leadership))
            except BaseException as error:
                loss = piece.end(patient=False)
                if loss is not None and isinstance(error, LeadershipLost | NotLeaderError):
                    continue
                if loss is not None:
                    chain(error, loss)
                raise
            settled = not piece.leadership.draining
            if piece.end(patient=True) is None and settled:
                return result
        return None

    def events(self, timeout: float | None = None) -> Events:
        option_values.check_timeout(timeout)
        self._life.refuse_fork()
        self._handle.note_use()
        with self._wait.lock:
            queue = self._life.queues.open()
        return Events(self._wait, queue, timeout)

    @halting
    def resign(self) -> None:
        token = self._life.token_in_force()
        self._handle.resign()
        self._wait.until_over(token)

    @halting
    def transfer(self, id: str) -> None:
        if self._may_be_newcomer(id):
            # The stale list decides if the backend is down, or in a signal handler that can't wait.
            with contextlib.suppress(InterrexError, RuntimeError):
                self._wait.request(self._conversation.refresh_members(), None)
        token = self._life.token_in_force()
        self._handle.transfer(id)
        self._wait.until_over(token)

    @halting
    def set_meta(self, value: Json, timeout: float | None = None) -> None:
        self._wait.request(self._conversation.set_meta(value), timeout)

    @halting
    def send(self, to: Audience, value: Json, timeout: float | None = None) -> None:
        self._wait.request(self._conversation.send(to, value), timeout)

    @halting
    def publish(self, value: Json, timeout: float | None = None) -> Version:
        self._handle.note_use()
        return publish(self._wait, Author(self._life), value, timeout)

    @halting
    def set_priority(self, priority: int, timeout: float | None = None) -> None:
        self._wait.request(self._life.conversation.set_priority(priority), timeout)

    @halting
    def set_eligible(self, eligible: bool, timeout: float | None = None) -> None:
        token = self._life.token_in_force()
        self._wait.request(self._life.conversation.set_eligible(eligible), timeout)
        self._wait.until_over(None if eligible else token)

    @halting
    def wait_caught_up(self, timeout: float | None = None) -> None:
        option_values.check_timeout(timeout)
        if not self.is_caught_up():
            pending = self._wait.ask(self._catch_up_request())
            self._wait.until(lambda: pending.settled, timeout)
            self._check_caught_up(pending, timeout)

    def _begin_to_wait(self, stall_limit: float) -> None:
        if self._login is not None and stall_limit > 0.0:
            rule = "it cannot be combined with credentials, whose refresh thread hides stalls: "
            rule += "use interrex.aio, or remove stall_limit"
            raise option_values.refusal("stall_limit", stall_limit, rule)
        self._stalls_without_calls = stall_limit > 0.0 and not self._pulses_itself
        self._wait = Threads(self._life, Leadership, dispatch.serve)
        self._periods = Periods(self._life, self._wait)
        self._polls = Polls(self._wait)

    def _join_for_lock(self) -> None:
        # Not a candidate: a command that calls one task would be elected, and take a server's work.
        if self._observes and self._life.is_unused():
            self.start(wait=False)

    def _on_ready(self) -> None:
        """Take the events that wait; the C module calls it from `is_leader`."""
        self._wait.take_ready()

    async def _guard(self, token: Token, work: Work, make: Callable[[], Awaitable[Any]]) -> Any:
        work.enter()
        try:
            return await make()
        finally:
            work.end()
