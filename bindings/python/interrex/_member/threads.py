"""How threads wait for an election: whoever waits, drains.

An election has one queue of events in the core and any number of threads that wait for something.
No thread of ours is needed behind them. The first to come (`_pumping`) waits inside the C module
with the global lock released; the others sleep. The event that it brings is applied, shared out and
logged, and everyone looks anew at what they wait for, which is read from the core, or from their
own request, not from the event. When the one that drains goes, another takes its place. If nobody
waits, the next `is_leader` takes what has come meanwhile.

A signal handler may raise in the main thread at any call of a function, and must not cost others
what they wait for. So what the C module has taken is in `_taken` at once, and leaves it only when
it has been applied: at worst an iterator gets an event twice. The turn to drain is given up by an
assignment, which nothing can interrupt. And who sleeps looks up now and then, lest the one who
should have woken him was interrupted.

A handler may also call the election that it interrupted. What goes on only after the handler can't
be waited for there (`amidst`): `stop`, `resign` and `transfer` ask and return, others refuse.

Under gevent threads are greenlets, and who drains waits through its hub (`_common.greenlets`).

A wait must never hold the lock while it waits or logs, and never be longer than a slice without a
look for signals.
"""

from __future__ import annotations

import contextlib
import itertools
import math
import threading
from collections import deque
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, TypeVar

from interrex._common import greenlets
from interrex._common.background import is_in_own_thread, log_unless_closed, spawn, until_closed
from interrex._common.option_values import check_timeout
from interrex._errors import InterrexError
from interrex._interrex import now
from interrex._member import process
from interrex._member.conversation import Foreign
from interrex._member.life import Life
from interrex._member.requests import Pending, Request, Settled
from interrex._member.work import Work, running_here
from interrex._types import Event, RawEvent, RawToken, Token

if TYPE_CHECKING:
    from interrex._member.lead import Leadership

T = TypeVar("T")

_LOOK_UP_S = 0.1
_SERVED_LOOK_UP_S = 1.0  # a group may have a sleeping thread for each of many partitions
_RESTING_LOOK_UP_S = 600.0


def _release(sleepers: Iterable[threading.Lock]) -> None:
    for sleeper in list(sleepers):
        if sleeper.locked():
            sleeper.release()


def _look_up_after(left: float | None, most: float = _LOOK_UP_S) -> float:
    """Round up to milliseconds: gevent's loop on Windows warns of shorter timers."""
    return most if left is None else math.ceil(min(left, most) * 1000) / 1000


def _halt_if_daemon() -> None:
    """Never return in a daemon thread, which the exit is about to end."""
    if threading.current_thread().daemon:
        threading.Event().wait()


class Threads:
    """How any number of threads wait for one election."""

    def __init__(
        self,
        life: Life,
        lend: Callable[[Threads, Token], Leadership],
        serve_calls: Callable[[Threads], None],
    ) -> None:
        self.life = life
        self._lend = lend
        self._serve_calls = serve_calls
        self._taken: deque[RawEvent] = deque()  # from the core, and not applied yet
        self.reset()
        process.register(self)

    def reset(self) -> None:
        """Make what waiting needs; after a fork anew, for another thread may have held it."""
        self.lock = threading.RLock()  # a signal handler may come while its thread has it
        self._amid: set[int] = set()  # threads inside of `amidst`
        self._sleepers: set[threading.Lock] = set()  # each is held until its thread may wake
        self._resting: dict[threading.Lock, None] = {}  # likewise, in `rest_until`
        self._pumping = False  # somebody is taking events from the core
        self._sequence = 0  # of events applied
        self._events: greenlets.Descriptor | None = None  # a drain may close the core's own

    def bind(self) -> None:
        """Refuse nothing: any thread may wait."""

    def until(self, look: Callable[[], T], timeout: float | None = None) -> T:
        """Return what ``look`` finds, once it is true or ``timeout`` seconds have passed."""
        check_timeout(timeout)
        deadline = None if timeout is None else now() + timeout
        is_late = self.life.is_exiting  # so an exit handler may have woken the thread, to join it
        try:
            while True:
                seen = self._sequence
                found = look()
                left = None if deadline is None else deadline - now()
                if found or (left is not None and left <= 0.0):
                    if not is_late:
                        self._halt_if_exiting()
                    return found
                self._drain(left, seen)
        except InterrexError:
            if process.Exit.begun:
                _halt_if_daemon()  # the election is closed
            raise

    def rest_until(self, look: Callable[[], T], timeout: float | None = None) -> T:
        """As `until`, for what only an event or `wake` can bring about.

        There may be hundreds of such threads, so one of them waits as usual, and the others do not
        look up while it does.
        """
        deadline, sleeper = math.inf if timeout is None else now() + timeout, threading.Lock()
        sleeper.acquire()
        try:
            while True:
                seen, found, left = self._sequence, look(), deadline - now()
                if found or left <= 0.0:
                    return found
                with self.lock:
                    self._resting[sleeper] = None
                    is_first = next(iter(self._resting)) is sleeper
                    if not is_first and seen != self._sequence:
                        continue
                if is_first:
                    return self.until(look, None if timeout is None else left)
                sleeper.acquire(timeout=_look_up_after(left, _RESTING_LOOK_UP_S))
        except InterrexError:
            if process.Exit.begun:
                _halt_if_daemon()  # the election is closed
            raise
        finally:
            with self.lock:
                was_first = next(iter(self._resting), None) is sleeper
                self._resting.pop(sleeper, None)
                if was_first:
                    _release(itertools.islice(self._resting, 1))

    def until_elected(
        self, ask: Callable[[], RawToken | None], timeout: float | None = None
    ) -> Token | None:
        """Return the leadership that ``ask`` finds; None: the election has stopped."""
        found = self.until(lambda: self.life.unless_ending(ask), timeout)
        self._halt_if_exiting()  # also if it came late: its caller may ask in an endless loop
        return self.life.elected(found, timeout)

    def _halt_if_exiting(self) -> None:
        if self.life.is_exiting and not (is_in_own_thread() or any(running_here())):
            _halt_if_daemon()  # no drain needs it, and it would report the stop

    def leadership(self, token: Token) -> Leadership:
        return self._lend(self, token)

    def start_now(self) -> None:
        with self.lock:
            if self.life.handlers.by_name:
                self._serve_calls(self)
            self.life.start()

    def log_start_in_background(self) -> None:
        """Have a thread take the events of a start that nobody waits for."""

        def take() -> None:
            with until_closed(f"{self.life.name}: joining"):
                self.until(lambda: self.life.phase != "starting")

        if self.life.phase == "starting":
            with contextlib.suppress(RuntimeError):  # the next call takes them instead
                spawn(f"interrex-start-{self.life.name}", take)

    def take_over(self) -> None:
        self.wake()  # whoever waits, drains

    def wake(self) -> None:
        with self.lock:
            self._sequence += 1
            self._wake_sleepers(has_news=True)

    def emit(self, event: Event) -> None:
        with self.lock:
            self.life.queues.put(event, 0)
            self.wake()

    def ask_to_stop(self, *, is_move: bool = False) -> None:
        with self.lock:
            self.life.ask_to_stop(is_move=is_move)

    def until_over(self, token: Token | None) -> None:
        """Wait for the end of a leadership, but never inside what has to end first."""
        if token is not None and not Work.here(self.life) and not self.is_amidst():
            self.until(lambda: self.life.is_over(token))

    def until_stopped(self) -> None:
        """Wait for the end of a session, and up to the drain limit for the blocks of locks."""
        life, deadline = self.life, now() + self.life.drain_limit
        if not Work.here(self.life) and not self.is_amidst():
            self.until(lambda: life.phase == "stopped")
            self.until(lambda: not Work.locks_elsewhere(life), max(deadline - now(), 0.0))

    def ask(self, request: Request) -> Pending:
        """Begin a request."""
        self.life.refuse_fork()
        return self.amidst(lambda: self._begin(request))

    def request(self, request: Request, timeout: float | None) -> Settled:
        """Begin a request, and return once the core has settled it."""
        check_timeout(timeout)
        pending = self.ask(request)
        self.until(lambda: pending.settled, timeout)
        return pending.answer(timeout)

    def take_ready(self) -> None:
        """Take the events that have come, without waiting for anybody."""
        try:
            while not self.is_amidst() and self._drain(0.0, self._sequence):
                pass
        except InterrexError as error:  # is_leader says no
            log_unless_closed(f"{self.life.name}: reading events", error)

    def is_amidst(self) -> bool:
        """Whether a signal handler asks, in the midst of a call that it interrupted."""
        return threading.get_ident() in self._amid or greenlets.in_hub()

    def amidst(self, do: Callable[[], T]) -> T:
        """Return what ``do`` returns; a signal handler that comes meanwhile must not come here."""
        here = threading.get_ident()
        if self.is_amidst():
            raise RuntimeError(
                f"{self.life.name}: a signal handler cannot wait for the election during the "
                "call that it interrupted: only stop or resign there, and wait outside the handler"
            )
        try:
            self._amid.add(here)
            return do()
        finally:
            self._amid.discard(here)

    def _begin(self, request: Request) -> Pending:
        with self.lock:
            return self.life.conversation.requests.begin(request)

    def _drain(self, left: float | None, seen: int) -> bool:
        """Take an event as `_take` does, and log it; say whether one was there."""
        told: list[Event | Foreign | None] = []
        taken = self.amidst(lambda: self._take(left, seen, told))
        for event in told:
            self.life.log(event)
        return taken

    def _take(self, left: float | None, seen: int, told: list[Event | Foreign | None]) -> bool:
        """Take an event and apply it; say whether one was there, and add it to ``told``.

        Waits for it up to ``left`` seconds, whoever takes it, and not at all where an event later
        than ``seen`` was applied already.
        """
        mine = taken = False
        is_served = left != 0.0 and self.life.is_served()
        sleeper: threading.Lock | None = None
        try:
            with self.lock:
                if self._sequence != seen:
                    return False
                if not self._pumping and not is_served:
                    mine = self._pumping = True
                elif left != 0.0:
                    sleeper = threading.Lock()
                    sleeper.acquire()
                    self._sleepers.add(sleeper)
            if sleeper is not None:
                is_main = threading.current_thread() is threading.main_thread()
                most = _SERVED_LOOK_UP_S if is_served and not is_main else _LOOK_UP_S
                sleeper.acquire(timeout=_look_up_after(left, most))
                self._sleepers.discard(sleeper)
            if mine:
                taken = bool(self._taken) or self._wait_for_one(left)
        finally:
            if mine:
                self._pumping = False  # first, and without a call
                self._share(told)
        return taken

    def _wait_for_one(self, left: float | None) -> bool:
        """Take an event into ``_taken``, and say whether one came in time."""
        handle = self.life.handle
        if left != 0.0 and greenlets.has_greenlets():
            try:
                self._events = self._events or greenlets.Descriptor(handle.event_fd())
            except OSError:
                handle.event_fd()  # raises STOPPED if a drain has just closed the descriptor
                raise
            greenlets.wait_readable(self._events, _look_up_after(left))
            left = 0.0
        # `wake` cannot reach a thread inside the C module, so that one looks up as sleepers do.
        return handle.take(math.ceil(_look_up_after(left) * 1000), self._taken)

    def _share(self, told: list[Event | Foreign | None]) -> None:
        """Apply what was taken, and wake everybody; interrupted, leave the rest to the next one."""
        with self.lock:
            has_news = bool(self._taken)
            while self._taken:
                told.append(self.life.apply(self._taken[0]))
                self._taken.popleft()
                self._sequence += 1
            self._wake_sleepers(has_news=has_news)

    def _wake_sleepers(self, *, has_news: bool) -> None:
        _release(self._sleepers)
        if has_news:
            _release(self._resting)
        self._sleepers.clear()
