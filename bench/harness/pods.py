"""The processes of an imitated pod: a replica, and the command as its sidecar."""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
import time
from collections.abc import Callable

from harness.environment import ROOT
from harness.server import free_port

CAP_S = 90


def until(done: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + CAP_S
    while not done():
        if time.monotonic() > deadline:
            raise RuntimeError(f"waited {CAP_S} s for {what}")
        time.sleep(0.25)


def start(stack: contextlib.ExitStack, *command: object, **env: str) -> subprocess.Popen[bytes]:
    """Start a process, which is killed when the stack closes."""
    process = subprocess.Popen(
        [str(word) for word in command],
        cwd=ROOT,
        env=os.environ | env,
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
    )
    stack.callback(stack.enter_context(process).kill)
    return process


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start_sidecar(
    stack: contextlib.ExitStack, name: str, url: str, *flags: str
) -> subprocess.Popen[bytes]:
    port = free_port()
    command = [ROOT / "build/interrex", "run", "--name", name, "--url", url, "--profile", "steady"]
    process = start(stack, *command, "--candidate=false", "--http", f"127.0.0.1:{port}", *flags)
    until(lambda: _listens(port), "the sidecar's port")
    return process
