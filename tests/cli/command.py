"""The command `interrex` as a shell runs it, and what it left behind."""

import contextlib
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from private_servers import LIMIT, eventually

ROOT = pathlib.Path(__file__).parents[2]
PROGRAM = ROOT / "build/interrex"


def clean_environment(**more: str) -> dict[str, str]:
    """Nothing that would say where elections are held, but for `more`."""
    return {k: v for k, v in os.environ.items() if not k.startswith(("INTERREX", "PG"))} | more


def interrex(*words: str, **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [str(PROGRAM), *words],
        env=clean_environment(**environment),
        capture_output=True,
        text=True,
        timeout=LIMIT,
    )


class Place:
    """Where the elections of a test are held."""

    def __init__(self, url: str, name: str = "x") -> None:
        self.arguments = ["--url", url, "--name", name]

    def command(self, verb: str, *words: str) -> list[str]:
        return [str(PROGRAM), verb, *self.arguments, *words]

    def ask(self, verb: str, *words: str, **options: Any) -> subprocess.CompletedProcess[str]:
        command = self.command(verb, *words)
        return subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, **options)

    @contextlib.contextmanager
    def running(self, *words: str, **options: Any) -> Iterator[subprocess.Popen[str]]:
        """`interrex run`, ended with the block."""
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True, **options}
        with subprocess.Popen(self.command("run", *words), **pipes) as process:
            try:
                yield process
            finally:
                process.kill()


def lives(pid: int) -> bool:
    try:
        state = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except FileNotFoundError, ProcessLookupError:
        return False
    return state != "Z"


def pid_in(file: pathlib.Path) -> int:
    """The process that wrote its number there, once it has."""
    read = []  # kept, because the next writer may truncate the file before a second read
    eventually(lambda: file.exists() and (read.append(file.read_text().strip()) or read[-1]))
    return int(read[-1])


def boot_time() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)
