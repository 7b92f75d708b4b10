"""Freezes a program under Wine at a moment when Wine treats it as Windows would.

NTFS replaces a file that a frozen reader has open, and Wine refuses to. Members of `local:` read
their files at every heartbeat, so a freeze sometimes blocks every writer under Wine alone.
"""

import contextlib
import os
import pathlib
import signal
import time
from collections.abc import Iterator

REPLACED = {"record", "members", "value"}


def open_files(prefix: pathlib.Path) -> Iterator[pathlib.Path]:
    """Wine's server holds the files of all its programs."""
    variable = f"WINEPREFIX={prefix}".encode()
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            is_server = (process / "comm").read_text().startswith("wineserver")
            if is_server and variable in (process / "environ").read_bytes().split(b"\0"):
                for link in (process / "fd").iterdir():
                    with contextlib.suppress(OSError):
                        yield link.readlink()


def blocks_writers(prefix: pathlib.Path) -> bool:
    """Looks several times, because running members open the same files briefly."""
    for _ in range(3):
        time.sleep(0.01)  # the server may have yet to answer the frozen program's last request
        if not any(file.name in REPLACED for file in open_files(prefix)):
            return False
    return True


def freeze(pid: int, prefix: pathlib.Path) -> None:
    os.kill(pid, signal.SIGSTOP)
    for _ in range(20):
        if not blocks_writers(prefix):
            return
        os.kill(pid, signal.SIGCONT)
        time.sleep(0.003)
        os.kill(pid, signal.SIGSTOP)
