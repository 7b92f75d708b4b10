"""The C module gives back every reference that it takes: no call, repeated, keeps any memory."""

import contextlib
import gc
import sys
from collections import deque

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import Election, InterrexError, _interrex

CALLS = {
    "is_leader": lambda election: election.is_leader(need=0.001),
    "a wrong need": lambda election: election.is_leader(need=-1),
    "a wrong argument": lambda election: election.is_leader(ned=1),
    "check": lambda election: election._handle.check(0.0),
    "work": lambda election: election._handle.work_begin([]),
    "status": lambda election: election._handle.status(),
    "members": lambda election: election._handle.members(),
    "meta_of": lambda election: election._handle.meta_of(election.id),
    "value": lambda election: election._handle.value(),
    "metrics": lambda election: election._handle.metrics(),
    "history": lambda election: election._handle.history(),
    "a wrong id": lambda election: election._handle.transfer("nobody"),
    "a value that is too large": lambda election: election._handle.publish(b"1" * 70000),
    "a message and its event": lambda election: (
        election._handle.send(election.id, b"1"),
        election._handle.take(0, deque()),
    ),
    "a refused call": lambda election: election.ask("a", "x" * 70000),
    "a call and its answer": lambda election: election.ask("unknown", "x" * 300),
    "a handler": lambda election: [election._handle.set_handled("a", it) for it in (True, False)],
    "options": lambda _: _interrex.options(),
    "schema": lambda _: (_interrex.schema(None, "x"), _interrex.schema(None, "")),
    "shown": lambda _: _interrex.shown("redis://ann:secret@localhost"),
    "another election": lambda election: Election(election.name, url="memory:"),
    "a refused option": lambda election: Election(election.name, url="memory:", heartbeat=300),
}


def held():
    """Blocks of memory, and references to what is never freed."""
    gc.collect()
    return [sys.getallocatedblocks(), *map(sys.getrefcount, (None, True, False, 0, 1))]


@pytest.mark.parametrize("call", CALLS)
def test_a_repeated_call_keeps_no_memory(name, call):
    def repeated(times):
        for _ in range(times):
            with contextlib.suppress(InterrexError, TypeError, ValueError):
                CALLS[call](election)

    with Election(name, url="memory:", meta="x" * 300, **LASTING) as election:
        eventually(election.is_leader)
        election.publish("x" * 300, timeout=LIMIT)
        repeated(1500)  # caches fill up; those of a free-threaded Python take the longest
        before = held()
        repeated(500)
        more = [now - then for now, then in zip(held(), before, strict=True)]
        assert max(more) < 250, more
