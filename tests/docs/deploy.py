"""A rolling deploy that stops the README's job in the middle of a run."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
from collections.abc import Iterator

from conftest import LIMIT, eventually

from interrex import Election


def with_work(program: str, statements: str) -> str:
    """Adds statements to the job. They must sleep for $WORK_SECONDS, and then print "sent"."""
    text, count = re.subn(r"(?m)^.*sending invoices for.*$", rf"\g<0>; {statements}", program)
    assert count == 1
    return text


@contextlib.contextmanager
def instance(
    command: list[str], url: str, log: pathlib.Path, work_seconds: int
) -> Iterator[subprocess.Popen]:
    environment = {**os.environ, "REDIS_URL": url, "WORK_SECONDS": str(work_seconds)}
    with log.open("w") as output:
        process = subprocess.Popen(command, env=environment, stdout=output, stderr=output)
    try:
        yield process
    finally:
        process.kill()
        process.wait()
        print(f"{log.name}:\n{log.read_text()}")


def progress(log: pathlib.Path) -> list[str]:
    return re.findall(r"(?m)^(sending invoices for .*|sent)\n", log.read_text())


def assert_survives_deploy(command: list[str], name: str, url: str, folder: pathlib.Path) -> None:
    """The old instance's run outlasts the drain, and the new one must finish that tick first."""
    old_log, new_log = folder / "old", folder / "new"
    with instance(command, url, old_log, work_seconds=3600) as old:
        eventually(lambda: progress(old_log))
        with (
            instance(command, url, new_log, work_seconds=0),
            Election(name, url=url, profile="steady", candidate=False) as observer,
        ):
            eventually(lambda: sum(member.candidate for member in observer.members()) == 2)
            assert progress(new_log) == []
            old.terminate()
            assert old.wait(LIMIT) in (0, -signal.SIGTERM)
            eventually(lambda: len(progress(new_log)) >= 3)
    interrupted, *later = progress(old_log)
    assert progress(new_log)[:2] == [interrupted, "sent"]
    assert progress(new_log).count(interrupted) == 1
    assert later == []
