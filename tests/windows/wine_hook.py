"""A pytest plugin: sends the servers and tools that a test starts to launcher.py, on Linux.

Where there is no launcher, a test that needs one of them is skipped.
"""

import asyncio
import json
import os
import signal
import subprocess
import sys
import types
import uuid

import pytest
from launcher_client import SETTING, ask, send

PAUSE = "os.kill(os.getpid(), signal.SIGSTOP)"
# psycopg's async connections refuse the default event loop of Windows.
WITH_PSYCOPG = ("failing_adds", "feed_postgres", "postgres_outbox", "queue_postgres", "queue_views")
_popen, _run = subprocess.Popen, subprocess.run


def for_linux(command) -> list[str] | None:
    """The words for the launcher, or None for a program of this system."""
    words = [os.fspath(word) for word in (command if isinstance(command, list) else [command])]
    if words[0] == sys.executable and len(words) > 1:
        del words[0]
    if os.path.basename(words[0]) not in SETTING["programs"]:
        return None
    if "port" not in SETTING:
        pytest.skip(f"{os.path.basename(words[0])} runs on Linux")
    return words


class Child:
    """As much of a Popen as the servers of the tests use."""

    def __init__(self, words, cwd=None, stdout=None, **_) -> None:
        log, pipe = getattr(stdout, "name", None), stdout == subprocess.PIPE
        self._connection = send(start=words, cwd=cwd, log=log, pipe=pipe)
        self.stdin = self._connection.makefile("w", newline="")
        self.stdout = self._connection.makefile("r")
        self.pid = json.loads(self.stdout.readline())["pid"]

    def send_signal(self, name: str) -> None:
        ask(pid=self.pid, signal=name)

    def kill(self) -> None:
        self.send_signal("SIGKILL")

    def poll(self) -> int | None:
        return ask(pid=self.pid, wait=0)["status"]

    def wait(self) -> int:
        for each in (self.stdin, self.stdout, self._connection):
            each.close()
        return ask(pid=self.pid, wait=None)["status"]


class Popen(_popen):
    def __new__(cls, args, *rest, **options):
        words = for_linux(args)
        return Child(words, **options) if words else super().__new__(cls)


class WindowsPopen(Popen):
    """Sends Ctrl-C to a Python program for SIGINT and SIGTERM, and terminates it for SIGKILL.

    SIGSTOP and SIGCONT go to its Linux process.
    """

    def __init__(self, args, *rest, **options) -> None:
        self._mark = f"mark-{uuid.uuid4().hex}"  # by which the launcher finds its Linux process
        self._is_killed = False
        if isinstance(args, list) and args[0] == sys.executable:
            pause = f"__import__('launcher_client').ask(mark='{self._mark}', signal='SIGSTOP')"
            words = [os.fspath(word).replace(".SIGTERM", ".SIGINT") for word in args[1:]]
            words = [word.replace(PAUSE, pause) for word in words]
            args = [sys.executable, "-X", self._mark, *words]
        super().__init__(args, *rest, **options)

    def _signal_on_linux(self, name: str | None) -> int:
        if "port" not in SETTING:
            pytest.skip("Windows has no such signal, and Ctrl-C would reach the whole console")
        return ask(mark=self._mark, signal=name)["pid"]

    @property
    def linux_pid(self) -> int:
        return self._signal_on_linux(None)

    def send_signal(self, number) -> None:
        if number in (signal.SIGINT, signal.SIGTERM):
            self._signal_on_linux("SIGINT")
        elif number in (signal.SIGSTOP, signal.SIGCONT):
            self._signal_on_linux("SIGSTOP" if number == signal.SIGSTOP else "SIGCONT")
        elif number == signal.SIGKILL:
            self._is_killed = True
            self.kill()
        elif number != 0:  # which only probes on POSIX, but is Ctrl-C for the console here
            super().send_signal(number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)

    def wait(self, timeout=None) -> int:
        status = super().wait(timeout)
        return -signal.SIGKILL if self._is_killed else status


def run(args, *rest, **options):
    words = for_linux(args)
    if not words:
        return _run(args, *rest, **options)
    said = ask(run=words, cwd=options.get("cwd"), input=options.get("input"))
    outputs = [said[name] for name in ("stdout", "stderr")]
    outputs = outputs if options.get("text") else [text.encode() for text in outputs]
    done = subprocess.CompletedProcess(args, said["status"], *outputs)
    if options.get("check"):
        done.check_returncode()
    return done


def pytest_configure(config: pytest.Config) -> None:
    import private_servers

    subprocess.Popen, subprocess.run = Popen, run
    if sys.platform == "win32":
        subprocess.Popen, signal.SIGKILL = WindowsPopen, 9
        signal.SIGSTOP, signal.SIGCONT = 19, 18
        if config.args[0].endswith(tuple(f"test_{name}.py" for name in WITH_PSYCOPG)):
            asyncio.set_event_loop_policy(asyncio.WindowsSelectorEventLoopPolicy())
    private_servers.signal = types.SimpleNamespace(SIGSTOP="SIGSTOP", SIGCONT="SIGCONT")
