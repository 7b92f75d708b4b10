"""The command `run_if_leader`: another command, on one machine at a time."""

from __future__ import annotations

import argparse
import contextlib
import signal
import sys
from types import FrameType
from typing import Any

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError

from interrex import Election, InterrexError, LeadershipLost
from interrex._settings import refuse_unknown
from interrex._succession import whom_it_replaced
from interrex.django._program import find_program
from interrex.django._watchdog import Watchdog


class Command(BaseCommand):  # type: ignore[misc]
    help = (
        "Runs a command while this process is the leader, and stands by otherwise. The command "
        "is stopped when leadership is lost, and restarted when it is regained."
    )
    requires_system_checks: list[str] = []

    def add_arguments(self, parser: argparse.ArgumentParser) -> None:
        parser.add_argument("--name", help="the election's name; the command's name by default")
        parser.add_argument("command", nargs=argparse.REMAINDER, metavar="COMMAND [ARGS]")

    def handle(self, *args: Any, **given: Any) -> None:
        command: list[str] = given["command"]
        if not command:
            raise CommandError("no command given: manage.py run_if_leader COMMAND [ARGS]")
        if sys.platform == "win32":
            raise CommandError(
                "run_if_leader does not run on Windows: its watchdog needs POSIX processes and "
                "signals. Use WSL or a Linux container, or call Election.lead() in the command."
            )
        options = {"name": command[0], **getattr(settings, "INTERREX", {})}
        options["name"] = given["name"] or options["name"]
        try:
            refuse_unknown(options, 'INTERREX["{}"]')
            status = self._run(Election(**options), command)
        except InterrexError as error:
            raise CommandError(str(error)) from error
        sys.exit(status)

    def _run(self, election: Election, command: list[str]) -> int:
        """Return the status of the command, once it has ended by itself or at a signal."""
        program = find_program()  # now, so that a standby does not find out during a failover
        drain_limit = election._life.drain_limit
        command = [sys.executable, *_manage(), *command]
        child: Watchdog | None = None
        asked: int | None = None  # to end, by a signal
        status: int | None = None

        def pass_on(number: int, frame: FrameType | None) -> None:
            nonlocal asked
            asked = 128 + number
            if child is None:
                sys.exit(asked)
            child.send(number)

        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
            signal.signal(number, pass_on)
        with election:
            while status is None:
                if not election.is_leader():
                    self._say(election, f"standing by, {_leader(election)}")
                with contextlib.suppress(LeadershipLost), election.lead() as leadership:
                    replaced = whom_it_replaced(election._handle, leadership.term)
                    self._say(election, f"leading, term {leadership.term}{replaced}")
                    child = Watchdog(program, command, leadership, drain_limit)
                    status = child.wait()
                    child = None
                if status is None:
                    status = asked
        return status

    def _say(self, election: Election, what: str) -> None:
        self.stderr.write(f"{election.name}: {what}")


def _leader(election: Election) -> str:
    leader = election.leader
    return f"{leader.label} leads" if leader else "no leader yet"


def _manage() -> list[str]:
    """Return how Python was told to run this program."""
    return ["-m", "django"] if sys.argv[0].endswith("__main__.py") else [sys.argv[0]]
