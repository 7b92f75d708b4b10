"""`interrex run` and the watchdog on the keeper that macOS uses: without prctl and /proc."""

import contextlib
import ctypes
import os
import pathlib
import signal
import socket
import subprocess
import threading

import pytest
from private_servers import LIMIT, eventually

from . import command
from .command import lives, pid_in
from .test_run import (  # noqa: F401 - pytest collects these here too
    AWAY,
    FOREVER,
    STUBBORN,
    children,
    far,
    place,
    test_a_command_that_ignores_term_is_gone_before_the_leadership_is,
    test_a_leader_that_is_asked_to_resign_ends_its_command_and_stands_by,
    test_a_signal_reaches_the_command_once_and_its_answer_counts,
    test_other_signals_are_passed_on,
    test_the_command_learns_its_token_and_when_to_stop,
    test_the_exit_status_is_the_commands,
)

# ruff: noqa: F811 - the imported fixtures are arguments
NATIVE = command.PROGRAM
PORTABLE = command.ROOT / "build/tests/interrex-portable"
BACKGROUND = "sh -c 'trap \"\" TERM; echo $$ > background; exec sleep 1000' > /dev/null 2>&1 &"
PR_SET_CHILD_SUBREAPER = 36


@pytest.fixture(autouse=True)
def portable(monkeypatch):
    monkeypatch.setattr(command, "PROGRAM", PORTABLE)


@pytest.fixture(autouse=True, scope="module")
def init():
    """Reaps orphans as launchd does, which the first process of a container may not."""
    over = threading.Event()

    def reap():
        while not over.wait(0.02):
            for pid in children(os.getpid()):
                with contextlib.suppress(OSError):
                    if os.getsid(pid) != os.getsid(0):  # the keeper has a session of its own
                        os.waitpid(pid, os.WNOHANG)

    prctl = ctypes.CDLL(None).prctl
    assert prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0
    thread = threading.Thread(target=reap)
    thread.start()
    yield
    over.set()
    thread.join()
    prctl(PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)


def await_orphan(process):
    """Waits until the command's own process has ended."""
    (keeper,) = children(process.pid)
    eventually(lambda: children(keeper) == [])


def test_a_background_process_keeps_the_leadership_and_is_killed_with_it(place, tmp_path):
    with place.running("--drain-limit", "200ms", "sh", "-c", BACKGROUND) as process:
        background = pid_in(tmp_path / "background")
        await_orphan(process)
        assert place.ask("run", "-n", "true").returncode == 1
        process.terminate()
        assert process.wait(LIMIT) == 0
        eventually(lambda: not lives(background))


@pytest.mark.parametrize("victim", ["interrex run", "the keeper"])
def test_whoever_is_killed_the_process_group_dies_too(place, tmp_path, victim):
    with place.running("sh", "-c", BACKGROUND + STUBBORN) as process:
        pids = [pid_in(tmp_path / name) for name in ("background", "pid")]
        (keeper,) = children(process.pid)
        os.kill(process.pid if victim == "interrex run" else keeper, signal.SIGKILL)
        eventually(lambda: not any(map(lives, pids)))
        assert process.wait(LIMIT) in (70, -signal.SIGKILL)


@pytest.mark.parametrize("ending", ["it ends", "the leadership ends"])
def test_a_process_outside_the_group_keeps_the_leadership_or_is_reported(place, tmp_path, ending):
    with place.running("-q", "--drain-limit", "200ms", "sh", "-c", AWAY) as process:
        away = pid_in(tmp_path / "away")
        try:
            await_orphan(process)
            assert place.ask("run", "-n", "true").returncode == 1
            if ending == "the leadership ends":
                process.terminate()
                assert "could not be killed and is still running" in process.stderr.read()
        finally:
            os.kill(away, signal.SIGKILL)
        assert process.wait(LIMIT) == 0


# ---- the watchdog --------------------------------------------------------------------------------


@contextlib.contextmanager
def watchdog(program: pathlib.Path, script: str):
    """Yields the socket to a watchdog, and the shell that is its parent."""
    ours, theirs = socket.socketpair()
    ours.settimeout(LIMIT)
    fds = [theirs.fileno()]
    words = [program, "--watchdog", *map(str, fds), "1", "1" * 32, "5000", "sh", "-c", script]
    exit_fd, held_fd = os.pipe()
    with theirs, open(exit_fd, "rb"):
        parent = subprocess.Popen(
            ["bash", "-c", '"$@"; :', "-", *words],
            pass_fds=[*fds, exit_fd],
            env={**os.environ, "_INTERREX_EXIT_FD": str(exit_fd)},
        )
    with parent, ours, open(held_fd, "wb"):
        yield ours, parent


@pytest.mark.parametrize("program", [NATIVE, PORTABLE], ids=["native", "portable"])
def test_the_watchdog_reads_lines_however_they_are_split(program, place, tmp_path):
    with watchdog(program, FOREVER) as (line, _):
        line.sendall(b"until %d\nsig" % (2**63 - 1))
        pid_in(tmp_path / "pid")
        line.sendall(b"nal 9\n")
        assert line.recv(64) == b"ended 137\n"


def test_the_watchdog_ends_with_its_parent_although_the_socket_stays_open(place, tmp_path):
    with watchdog(PORTABLE, STUBBORN) as (line, parent):
        line.sendall(b"until %d\n" % (2**63 - 1))
        pid = pid_in(tmp_path / "pid")
        parent.kill()
        eventually(lambda: not lives(pid))
