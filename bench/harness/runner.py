"""Runs each section in a process group of its own, so that one that fails or hangs harms no other.

As a program, this is that process: runner.py MODULE:FUNCTION DIRECTORY quick|full.
"""

from __future__ import annotations

import contextlib
import importlib
import inspect
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Sequence

from harness.results import Results
from harness.saved import Measured, save_measured
from harness.sections import HEADLINE, Section

BENCH = pathlib.Path(__file__).absolute().parent.parent
GRACE_S = 10


def end(process: subprocess.Popen[bytes]) -> None:
    """Let a section stop its servers, then kill whatever is left of its group."""
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(GRACE_S)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def run_together(
    sections: Sequence[Section], directory: pathlib.Path, quick: bool
) -> dict[str, str]:
    """Run the sections at once, and return why each one that failed did."""
    failures = {}
    begun = time.monotonic()
    with contextlib.ExitStack() as stack:
        processes = {}
        for section in sections:
            command = [sys.executable, "-m", "harness.runner", section.function]
            command += [str(directory / section.name), "quick" if quick else "full"]
            processes[section] = subprocess.Popen(
                command, cwd=BENCH, stdin=subprocess.DEVNULL, start_new_session=True
            )
            stack.callback(end, processes[section])
        for section, process in processes.items():
            try:
                if status := process.wait(max(0, begun + section.limit_s - time.monotonic())):
                    failures[section.name] = f"it ended with status {status}"
            except subprocess.TimeoutExpired:
                failures[section.name] = f"it did not end within {section.limit_s:g} s"
    return failures


def measure(function: str, directory: pathlib.Path, quick: bool) -> None:
    # Ends by exception, so that servers and members are stopped on the way out.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    # TLS as OpenSSL comes, whatever this machine prefers: a curve makes a difference of three.
    os.environ["OPENSSL_CONF"] = "/dev/null"
    # In production each replica has its own container, and so no link to the others.
    if any(section.function == function for step in HEADLINE for section in step):
        os.environ["LINKS"] = "off"
    module, _, name = function.partition(":")
    entry = getattr(importlib.import_module(module), name)
    with contextlib.closing(Results(directory)) as results:
        options = {"quick": quick} if "quick" in inspect.signature(entry).parameters else {}
        entry(results=results, **options)
    if not results.tables:
        sys.exit(f"bench: {function} measured nothing")
    save_measured(directory, Measured(results.tables, results.comparisons, results.floor_ms))


if __name__ == "__main__":
    measure(sys.argv[1], pathlib.Path(sys.argv[2]), sys.argv[3] == "quick")
