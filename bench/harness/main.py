"""A run: the set-up, the sections in their order, and the pages."""

from __future__ import annotations

import argparse
import datetime
import functools
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Sequence

from harness import environment, page, saved
from harness.environment import ROOT
from harness.runner import run_together
from harness.sections import BY_NAME, HEADLINE, OTHERS, PUBLISHED, Command, Section

PROGRAMS = sorted(f"bench_{source.stem}" for source in ROOT.glob("bench/*.c"))
BUILD = (("scripts/build.sh",), ("scripts/build.sh", *PROGRAMS))


@functools.cache
def succeeds(command: Command) -> bool:
    return subprocess.run([ROOT / command[0], *command[1:]], cwd=ROOT).returncode == 0


def measure(
    steps: Sequence[Sequence[Section]], command: str, directory: pathlib.Path, quick: bool
) -> dict[str, str]:
    """Replace what is saved of these sections, and return why each one that failed did."""
    failures = {}
    # All set-up comes first, so that no compiler runs beside a measurement.
    for section in (section for step in steps for section in step):
        shutil.rmtree(directory / section.name, ignore_errors=True)
        if broken := next((it for it in section.setup if not succeeds(it)), None):
            failures[section.name] = f"its set-up failed: {' '.join(broken)}"
    run = saved.Run(
        command,
        datetime.datetime.now(datetime.UTC).isoformat(),
        environment.commit(),
        environment.machine(),
        environment.versions(),
        quick,
        os.getloadavg()[0],
    )
    begun = time.monotonic()
    ended: list[Section] = []
    for step in steps:
        names = ", ".join(section.name for section in step)
        print(f"bench: {names}, after {time.monotonic() - begun:.0f} s", flush=True)
        failures |= run_together([it for it in step if it.name not in failures], directory, quick)
        run.seconds, run.load_after = time.monotonic() - begun, os.getloadavg()[0]
        ended += step
        for section in ended:  # the earlier ones too, so that each has the whole run's duration
            saved.save_run(directory / section.name, run, section.name in failures)
    print(f"bench: took {run.seconds:.0f} s; the results are in {directory}")
    return failures


def publish(directory: pathlib.Path) -> dict[str, str]:
    """Write the pages, and return the sections that they lack."""
    found = {name: it for name in PUBLISHED if (it := saved.load(directory / name))}
    if not found:
        sys.exit(f"bench: there are no results in {directory}; run `make bench` first")
    page.write(ROOT, PUBLISHED, found)
    print(f"bench: wrote {page.FIGURES}, {page.README} and {page.PICTURE}")
    lacking = [name for name in PUBLISHED if name not in found or not found[name].measured]
    return dict.fromkeys(lacking, "the pages have no figures of it")


def main(description: str) -> None:
    parser = argparse.ArgumentParser(
        prog="bench/run",
        description=description,
        epilog=f"Headline sections: {', '.join(PUBLISHED)}. "
        f"Others: {', '.join(section.name for section in OTHERS)}.",
    )
    parser.add_argument("sections", nargs="*", metavar="SECTION")
    parser.add_argument(
        "--write",
        action="store_true",
        help="write the pages from the saved results, after running the named sections, if any",
    )
    options = parser.parse_intermixed_args()
    names = list(dict.fromkeys(options.sections))
    if unknown := [name for name in names if name not in BY_NAME]:
        parser.error(f"no section {', '.join(unknown)}; there are {', '.join(BY_NAME)}")
    quick = os.environ.get("BENCH_QUICK", "0") not in ("", "0")
    # Quick results are kept apart, so that they never replace those of a full run.
    directory = ROOT / "build" / ("bench-results-quick" if quick else "bench-results")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))

    everything = not names and not options.write
    failures = {}
    if names or everything:
        if not all(map(succeeds, BUILD)):
            sys.exit("bench: the build failed")
        steps = HEADLINE if everything else tuple((BY_NAME[name],) for name in names)
        command = "make bench" if everything else f"bench/run {' '.join(names)}"
        failures = measure(
            steps, f"BENCH_QUICK=1 {command}" if quick else command, directory, quick
        )
    if options.write or (everything and not quick):
        failures = publish(directory) | failures
    for name, why in failures.items():
        print(f"bench: section {name} failed: {why}", file=sys.stderr)
    sys.exit(1 if failures else 0)
