"""Connects the supervisor of a partition's handler to the group."""

from threading import Lock
from typing import Any

from interrex._errors import InterrexError
from interrex._member.base import BaseElection
from interrex._partitions.group import Group
from interrex._supervision.supervised import Scope
from interrex._supervision.supervisor import Move


class PartitionScope(Scope):
    """A partition, which its group offers to the other members while it is not working."""

    def __init__(self, lent: BaseElection, group: Group[Any], index: int, warned: Lock) -> None:
        super().__init__(lent._wait, "the handler", str(group.partitions[index]), "partition")
        self._lent = lent  # while it is held, the next assignment uses the same election
        self._group = group
        self._index = index
        self._warned = warned

    def emit(self, error: InterrexError) -> None:
        self._group.report("error", error, self._index)

    def note_working(self, is_working: bool) -> None:
        self._group.note_working(self._index, self, is_working)

    def note_failing(self, is_failing: bool) -> None:
        self._group.note_failing(is_failing)

    def note_early_return(self) -> None:
        if self._warned.acquire(blocking=False):
            self._group.warn(
                f"the handler of partition {self._group.partitions[self._index]!r} has returned, "
                "and is not called again while this member owns it: to keep working, return only "
                "once leadership.draining is true",
                "STATE",
                self._index,
            )

    def judge(self, *, is_hung: bool) -> Move:
        """The group moves the partition once another member can take it."""
        return Move.NO_RIVAL
