"""What threads are lent while they lead: the leadership, and the block of `lead`.

A piece of work begins with its leadership (`begin`) and ends once (`end`), which resigns where that
is still in force. Python can't interrupt a thread, so a block goes on until it looks.
"""

from __future__ import annotations

from interrex._errors import LeadershipLost
from interrex._member.author import Author
from interrex._member.halting import halt_thread
from interrex._member.leadership import BaseDraining, BaseLeadership
from interrex._member.threads import Threads
from interrex._member.work import Work, awaiting_leadership, chain, give_up
from interrex._types import Json, Token, Version

_REASON_WITHIN_S = 1.0  # the event that tells why follows the deadline at once


class Draining(BaseDraining[Threads]):
    """Whether a leadership takes nothing new any more: a truth value that can be waited for."""

    def wait(self, timeout: float | None = None) -> bool:
        """Wait until it is draining or over, at most ``timeout`` seconds; say whether it is."""
        return self._bell().until(self.is_set, timeout)


class Leadership(BaseLeadership[Threads]):
    """One leadership of this member, as `Election.lead` and `Election.run` lend it; or a lock."""

    @property
    def draining(self) -> Draining:
        """True once the leadership is being given up, or over: begin nothing new."""
        return Draining(self._wait, self._watched_token(), self._lock, self)

    def publish(self, value: Json, timeout: float | None = None) -> Version:
        """Publish ``value`` for this leadership; ``timeout`` is as in `Election.publish`.

        Raises NotLeaderError once this leadership has ended, even if the member leads again.
        """
        return publish(self._wait, self._author(), value, timeout)


def publish(wait: Threads, author: Author, value: Json, timeout: float | None) -> Version:
    settled = wait.request(author.publish(value), timeout)
    author.note_progress()
    return settled.version


class Piece:
    """A piece of leader work of the calling thread."""

    def __init__(self, wait: Threads, token: Token, work: Work) -> None:
        self.leadership = work.leadership = Leadership(wait, token)
        self._wait = wait
        self._work = work

    def end(self, *, patient: bool) -> LeadershipLost | None:
        """End it; resign if the leadership is still in force, else return how it was lost."""
        life, token = self._wait.life, self.leadership.token
        lost = not self.leadership.check()
        self._work.end()
        if lost:
            if not life.is_forked():
                self._wait.take_ready()
                self._wait.until(
                    lambda: token in life.defeats, _REASON_WITHIN_S if patient else 0.0
                )
            return life.loss(token)
        give_up(life, after_jobs=not patient)
        if patient:
            self._wait.until_over(token)
        return None


def begin(wait: Threads, timeout: float | None) -> Piece | None:
    """Wait for a leadership and begin to work in it; None: stopped."""
    life = wait.life
    work = Work(life)
    try:
        with awaiting_leadership(life, timeout):
            token = wait.until_elected(work.begin, timeout)
        return None if token is None else Piece(wait, token, work)
    except BaseException:
        work.end()
        raise


class Lead:
    """The context manager that `Election.lead` returns."""

    def __init__(self, wait: Threads, timeout: float | None) -> None:
        self._wait = wait
        self._timeout = timeout
        self._pieces: list[Piece] = []

    def __enter__(self) -> Leadership:
        piece = begin(self._wait, self._timeout)
        if piece is None:
            halt_thread(is_outermost=True)
            raise self._wait.life.why_stopped()
        self._pieces.append(piece)
        return piece.leadership

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        loss = self._pieces.pop().end(patient=error is None)
        halt_thread(error, is_outermost=True)
        if loss is None:
            return
        if error is None:
            raise loss
        chain(error, loss)
