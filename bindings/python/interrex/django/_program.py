"""Finds the `interrex` program that was installed with this package.

Cron and systemd often run Python without its scripts directory on PATH, so PATH comes last.
"""

from __future__ import annotations

import contextlib
import importlib.metadata
import os
import pathlib
import shutil
import subprocess
import sysconfig
from collections.abc import Iterator

from interrex import ConfigError

_PROTOCOL = b"interrex watchdog 3\n"


def environment(exit_fd: int) -> dict[str, str]:
    """Return the environment of a watchdog that inherits this end of the exit pipe."""
    return {**os.environ, "_INTERREX_EXIT_FD": str(exit_fd)}


def find_program() -> str:
    """Return the path of a program that speaks this package's watchdog protocol."""
    tried: list[str] = []
    for path in map(str, _candidates()):
        if path in tried:
            continue
        tried.append(path)
        with contextlib.suppress(OSError):
            answer = subprocess.run(
                [path, "--watchdog"],
                stdin=subprocess.DEVNULL,
                capture_output=True,
                check=False,
                env=environment(0),
            )
            if answer.stdout == _PROTOCOL:
                return path
    raise ConfigError(
        "run_if_leader needs the interrex program that pip installs with this package, but it is "
        f"missing or too old (tried {', '.join(tried)} and PATH). Reinstall the package, or put "
        "the program on PATH.",
        "CONFIG",
    )


def _candidates() -> Iterator[object]:
    # The installer's record covers virtual environments, --user and --prefix. With --target it
    # has only two "..", and names a path outside the installation, which must not be run.
    with contextlib.suppress(importlib.metadata.PackageNotFoundError):
        for file in importlib.metadata.files("interrex") or ():
            if file.match("../../../bin/interrex"):
                yield pathlib.Path(file.locate()).resolve()
    yield pathlib.Path(__file__).parents[2] / "bin/interrex"  # pip install --target
    yield pathlib.Path(sysconfig.get_path("scripts"), "interrex")  # a checkout has no record
    if found := shutil.which("interrex"):
        yield found
