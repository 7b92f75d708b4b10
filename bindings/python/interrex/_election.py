"""The election for programs with threads: every call blocks its own thread alone.

What both surfaces share is in `_base`, with the documentation of the calls that have none here.
"""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable, Iterator
from types import TracebackType
from typing import Any, Self, TypeVar

from interrex import _options
from interrex._base import BaseElection
from interrex._caught_up import ThreadCaughtUp
from interrex._errors import InterrexError, LeadershipLost, NotLeaderError
from interrex._lead import Draining, Lead, Leadership, begin
from interrex._once_calls import ThreadJobs
from interrex._queue import EventQueue
from interrex._threads import Threads
from interrex._types import Audience, Event, Json, Token, Version
from interrex._work import Work, chain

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

    def __next__(self) -> Event:
        if self._timeout == 0.0:
            self._wait.take_ready()  # what has come already needs no time
        event = None if self._queue.ended else self._wait.until(self._queue.take, self._timeout)
        if event is None:
            raise StopIteration
        return event


class Election(ThreadJobs, ThreadCaughtUp, BaseElection):
    """One member of an election: at most one of the members that contend under a name leads.

    Parameters
    ----------
    name : str
        Members with the same URL, namespace and name contend; 1 to 128 printable characters.
    url : str, optional
        Where the election is held: ``"redis://host"``, ``"local:"`` or ``"memory:"``. Left out:
        ``$INTERREX_URL``, else ``"local:"`` with one warning. None or ``""`` is a ConfigError.
    namespace : str, default "interrex"
        Prefix of keys, channels and files.
    protocol : {"lease", "quorum"}, optional
        ``"lease"`` by default; ``"quorum"`` on Redis and in memory: a leader must go on hearing
        from at least half of the voters, itself included.
    profile : {"swift", "wide"}, optional
        ``"swift"`` is a heartbeat of 0.05 s and a time-out of 0.25 s, ``"wide"`` 1 s and 6 s.
    heartbeat, timeout : float, default 0.3 and 1.5
        Seconds between renewals, and after which a silent leader is replaced; the time-out is at
        least three heartbeats.
    takeover : {"fast", "safe"}, optional
        ``"fast"`` replaces a dead leader as soon as the medium sees it is gone; the default where
        the medium can tell.
    probe : float, default 0.025
        Seconds between the deputy's looks at the leader's presence (Redis).
    links : {"host", "tcp", "off"}, default "host"
        How members hear of the end of a leader's process (Redis). ``"host"``: at once, from the
        process itself, on its own machine; ``"tcp"``: on others, too; ``"off"``: from the store
        alone.
    links_port : int, default 0
        With ``links="tcp"``: the port that other machines call; 0 is any.
    label : str, optional
        Who this is, for people; ``host:pid`` by default.
    meta : Json, optional
        What this member says of itself, to all members; at most 4096 bytes of JSON.
    candidate : bool, default True
        False: observe only, never lead.
    hidden : bool, default False
        True: observe without a place in the member table, so that nobody sees it.
    ephemeral : bool, default False
        True: the store forgets the election when its last member has stopped.
    stall_limit : float, default 0
        Seconds without any call on this election after which it steps down; 0 is never. In
        `interrex.aio` its loop alone counts.
    drain_limit : float, default 5
        Seconds that leader work may still run when leadership is given up.
    start_timeout : float, optional
        Seconds after which `start` fails if it does not take part by then.
    drift : float, default 0.005
        Bound of the clock rates' error.
    max_members : int, default 1024
        Bound of the member table.
    create_table : bool, default True
        False: make no table in PostgreSQL; `schema` says what is to be there.
    tls : bool, default False
        True: TLS for ``redis://``, too; ``rediss://`` has it always.
    tls_ca, tls_cert, tls_key : str, bytes or os.PathLike, optional
        PEM text or the path of a file that has it, read anew for each connection: who may vouch for
        the server, this machine's authorities by default; the certificate that the server asks for,
        where it does, and its key.
    tls_server_name : str, optional
        The name in the server's certificate; the URL's host by default.
    tls_verify : bool, default True
        False: believe any server; a warning says so.
    credentials : callable, optional
        Returns `interrex.Credentials`, which go before those of the URL. Called in a thread of its
        own, before each connect, and before their lifetime ends; in `interrex.aio` a coroutine
        function will do, too.
    transport : callable or object, optional
        For ``host:``: a function ``send(to, data)``, or an object with that method, which may also
        have ``persist(state)`` and ``restore()``.
    voters : list of str, optional
        The voters of a ``host:`` URL that lists none.

    Raises
    ------
    ConfigError
        Names the option, its value (credentials as ``***``) and the rule.

    Notes
    -----
    Every method may be called from any thread. An election that is no longer referred to is closed.
    """

    _wait: Threads

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        if not self._life.is_forked():
            self.stop()

    def start(self) -> None:
        life = self._life
        life.refuse_fork()
        if persister := life.unrestored():
            stops, state = life.stops, persister.restore()
            with self._wait.lock:
                persister.give(life.handle, state)
            if stops != life.stops:
                raise life.why_stopped()
        self._wait.until(lambda: life.phase != "stopping")
        with self._wait.lock:
            life.start()
            if self._login is not None:
                self._login.serve(self._wait)
            if life.transport is not None:
                life.transport.serve(self._wait)
        try:
            self._wait.until(lambda: life.phase != "starting")
        except BaseException:
            self._wait.ask_to_stop()
            raise
        if life.phase != "started":
            raise life.why_stopped()

    def stop(self) -> None:
        self._life.refuse_fork()
        self._wait.ask_to_stop()
        self._wait.until_stopped()

    def lead(self, timeout: float | None = None) -> Lead:
        """Wait until elected, lead for the length of a ``with`` block, and resign.

        Parameters
        ----------
        timeout : float, optional
            Seconds to wait for; without limit by default.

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
            ConfigError here, where other members use other settings.
        LeadershipLost
            On exit: the leadership was over before the block was. An exception of the block wins,
            with this one at the end of its chain.
        """
        self._refuse_to_lead()
        return Lead(self._wait, timeout)

    def run(self, fn: Callable[[Leadership], R]) -> R | None:
        """Call ``fn(leadership)`` each time this member is elected.

        When ``fn`` returns while it still leads (and is not draining), resigns and returns its
        result; when it returns after that, waits for the next time. Its exceptions pass through,
        but for those that say that its leadership is over when it is.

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
        while (piece := begin(self._wait, None)) is not None:
            try:
                result = fn(piece.leadership)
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
        self._life.refuse_fork()
        with self._wait.lock:
            queue = self._life.queues.open()
        return Events(self._wait, queue, timeout)

    def resign(self) -> None:
        token = self._life.token_in_force()
        self._handle.resign()
        self._wait.until_over(token)

    def transfer(self, id: str) -> None:
        if self._may_be_newcomer(id):
            # The stale list decides if the backend is down, or in a signal handler that can't wait.
            with contextlib.suppress(InterrexError, RuntimeError):
                self._wait.request(self._conversation.refresh_members(), None)
        token = self._life.token_in_force()
        self._handle.transfer(id)
        self._wait.until_over(token)

    def set_meta(self, value: Json, timeout: float | None = None) -> None:
        self._wait.request(self._conversation.set_meta(value), timeout)

    def send(self, to: Audience, value: Json, timeout: float | None = None) -> None:
        self._wait.request(self._conversation.send(to, value), timeout)

    def publish(self, value: Json, timeout: float | None = None) -> Version:
        return self._wait.request(self._conversation.publish(value), timeout)

    def _begin_to_wait(self, stall_limit: float) -> None:
        if self._login is not None and stall_limit > 0.0:
            rule = "it cannot be combined with credentials, whose refresh thread hides stalls: "
            rule += "use interrex.aio, or remove stall_limit"
            raise _options.refusal("stall_limit", stall_limit, rule)
        self._wait = Threads(self._life)

    def _on_ready(self) -> None:
        """Take the events that wait; the C module calls it from `is_leader`."""
        self._wait.take_ready()

    async def _guard(self, token: Token, work: Work, make: Callable[[], Awaitable[Any]]) -> Any:
        work.enter()
        try:
            return await make()
        finally:
            work.end()
