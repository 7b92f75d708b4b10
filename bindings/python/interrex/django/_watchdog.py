"""Runs a command under the watchdog of `interrex run`; core/cli/watchdog.c has the protocol.

This process keeps the election, so every option works and no credentials leave it. It only reports
the leadership's deadline. The watchdog decides when the command ends, also if the reports stop.
"""

from __future__ import annotations

import contextlib
import io
import math
import os
import selectors
import socket
import subprocess
import sys
from collections.abc import Sequence

from interrex import InterrexError, Leadership
from interrex._interrex import now
from interrex.django._program import environment

_REPORT_EVERY_S = 0.05
_NEVER_NS = 2**63 - 1
_NO_SIGPIPE = getattr(socket, "MSG_NOSIGNAL", 0)  # Python on macOS may lack it
_EXIT_WRITER_BELOW = 4096


def _exit_pipe() -> tuple[io.FileIO, io.FileIO]:
    """Return the pipe by which Linux kills the command when this process exits.

    core/os/command/posix/process.c explains the high number of its writing end. This process
    keeps the reading end too, in case the watchdog is killed first.
    """
    reader, writer = os.pipe()
    if sys.platform == "linux":
        import fcntl  # Windows lacks it, and imports this module

        for number in range(min(os.sysconf("SC_OPEN_MAX"), _EXIT_WRITER_BELOW) - 1, writer, -1):
            with contextlib.suppress(OSError):  # it is in use
                writer, low = fcntl.fcntl(writer, fcntl.F_DUPFD_CLOEXEC, number), writer
                os.close(low)
                break
    return io.FileIO(reader), io.FileIO(writer, "w")


class Watchdog:
    """One run of a command under one leadership."""

    def __init__(
        self, program: str, command: Sequence[str], leadership: Leadership, drain_limit: float
    ) -> None:
        self._leadership = leadership
        self._socket, theirs = socket.socketpair()
        self._socket.setblocking(False)
        self._exit_reader, self._exit_writer = _exit_pipe()
        with theirs:
            settings = (theirs.fileno(), *leadership.token, round(drain_limit * 1000))
            self._process = subprocess.Popen(
                [program, "--watchdog", *map(str, settings), *command],
                pass_fds=(theirs.fileno(), self._exit_reader.fileno()),
                env=environment(self._exit_reader.fileno()),
                start_new_session=True,  # Ctrl-Z must not stop it together with this process
            )

    def send(self, number: int) -> None:
        """Pass a signal on to the command."""
        self._say(f"signal {number}")

    def wait(self) -> int | None:
        """Run the command; return its exit status, or None if the leadership's end stopped it."""
        with (
            self._socket,
            self._exit_reader,
            self._exit_writer,
            selectors.DefaultSelector() as selector,
        ):
            selector.register(self._socket, selectors.EVENT_READ)
            while not selector.select(self._report()):
                pass
            self._socket.setblocking(True)
            try:
                reply = self._socket.recv(64)
            except ConnectionResetError:  # it left reports unread; a reply is still queued
                reply = self._socket.recv(64)
        self._process.wait()
        if not reply:
            raise InterrexError("the watchdog process died, so the command was killed", "STATE")
        outcome, status = reply.split()
        return int(status) if outcome == b"ended" else None

    def _report(self) -> float:
        """Report the state of the leadership, and return the seconds until the next report."""
        before = now()  # read first, so that a pause here can only make the deadline earlier
        left = self._leadership.remaining()
        if self._leadership.draining:
            self._say("drain 0")
        self._say(f"until {_NEVER_NS if math.isinf(left) else int((before + left) * 1e9)}")
        return min(_REPORT_EVERY_S, left / 10) or _REPORT_EVERY_S

    def _say(self, message: str) -> None:
        with contextlib.suppress(OSError):  # `wait` notices a watchdog that is gone
            try:
                self._socket.send(f"{message}\n".encode(), _NO_SIGPIPE)
            except BlockingIOError:
                self._process.kill()  # it has stopped reading; its keeper then kills the command
