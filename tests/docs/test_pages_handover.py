"""Each long-running program of the pages hands its work over, and resumes it when it comes back.

Its drain limit is raised beyond the test's own, so a loop that ignores `draining` never hands over.
"""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
from collections.abc import Iterator

import pytest
from conftest import LIMIT, eventually, without_slow_steps
from deploy import assert_survives_deploy, with_work
from pages import ROOT, Block, programs
from redis import Redis
from test_pages import PROGRAMS, Program, label, lasts, status_after

from interrex import Election

LASTING = [program for program in PROGRAMS if lasts(program)]
GROUPS = [it for it in LASTING if isinstance(it, Block) and "imports batch" in it.text]
FEEDS = [it for it in LASTING if isinstance(it, Block) and "read order" in it.text]
OBSERVERS = [it for it in LASTING if isinstance(it, Block) and "candidate: false" in it.text]
ELECTIONS = [it for it in LASTING if it not in GROUPS + FEEDS + OBSERVERS]
PATIENT = {
    ".mjs": (r"new (Election|Partitions)\(\{", r"\g<0> drainLimit: 600_000,"),
    ".py": ("url=", r"drain_limit=600, \g<0>"),
}


@contextlib.contextmanager
def running(program: Program) -> Iterator[pathlib.Path]:
    """Yields the file with its output. It must run until SIGTERM, and report no error."""
    folder = program.directory.parent
    for file in folder.glob("program.*"):
        options, with_limit = PATIENT[file.suffix]
        text = file.read_text("utf-8").replace("'local:'", repr(program.server.url))
        text, count = re.subn(options, with_limit, text, count=1)
        assert count == 1
        file.write_text(text, "utf-8")
    output, errors = folder / "output", folder / "errors"
    environment = {**os.environ, "PYTHONUNBUFFERED": "1", "INTERREX_URL": program.server.url}
    with output.open("a") as out, errors.open("a") as err:
        process = subprocess.Popen(program.command, env=environment, stdout=out, stderr=err)
    try:
        yield output
        assert process.poll() is None, errors.read_text()
        process.terminate()
        expected = (status_after(signal.SIGTERM, pathlib.Path(program.command[-1]).read_text()), "")
        assert (process.wait(LIMIT), without_slow_steps(errors.read_text())) == expected
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def replaced(program: Program) -> Iterator[None]:
    """The leader of its election resigns, and another member leads during the block."""
    with Election(program.name, url=program.server.url) as successor:
        resign = ["resign", "--name", program.name, "--url", program.server.url]
        subprocess.run([ROOT / "build/interrex", *resign], check=True, timeout=LIMIT)
        assert any(event.kind == "elected" for event in successor.events(timeout=LIMIT))
        yield


@pytest.mark.parametrize("source", ELECTIONS, ids=label)
def test_a_leader_resigns_and_works_again_when_it_is_reelected(source, shared_redis, tmp_path):
    program = Program(source, shared_redis, tmp_path)
    with running(program) as output:
        eventually(lambda: program.held() and program.has_had_effect())
        with replaced(program):
            output.write_text("")
            with Redis(port=shared_redis.port) as client:
                program.effect.repeat(client)
        eventually(lambda: program.held() and program.has_had_effect())
    assert program.vacated()


@pytest.mark.parametrize("source", OBSERVERS, ids=label)
def test_an_observer_keeps_working_when_the_leader_changes(source, shared_redis, tmp_path):
    program = Program(source, shared_redis, tmp_path)
    with running(program), Election(program.name, url=shared_redis.url):
        eventually(lambda: program.held() and program.has_had_effect())
        eventually(program.held)  # the effect's job has taken the leadership for a moment
        with replaced(program):
            assert program.has_had_effect()


@pytest.mark.parametrize("source", FEEDS, ids=label)
def test_a_feed_continues_after_its_last_job(source, shared_redis, tmp_path):
    program = Program(source, shared_redis, tmp_path)
    with Redis(port=shared_redis.port, decode_responses=True) as client:
        with running(program):
            eventually(program.has_had_effect)
            with replaced(program):
                added = client.llen("bull:invoices:wait")
            eventually(lambda: client.llen("bull:invoices:wait") > added)
        jobs = reversed(client.lrange("bull:invoices:wait", 0, -1))
        orders = [json.loads(client.hget(f"bull:invoices:{job}", "data"))["order"] for job in jobs]
    assert orders == list(range(1, len(orders) + 1))


@pytest.mark.parametrize("source", GROUPS, ids=label)
def test_a_partition_continues_at_its_checkpoint_after_each_move(source, shared_redis, tmp_path):
    def batches(output: pathlib.Path) -> list[tuple[str, int]]:
        found = re.findall(r"partition (\w+) imports batch (\d+)", output.read_text())
        return [(partition, int(batch)) for partition, batch in found]

    folders = [tmp_path / "first", tmp_path / "second"]
    for folder in folders:
        folder.mkdir()
    first, second = (Program(source, shared_redis, folder) for folder in folders)
    with running(first) as staying:
        eventually(lambda: any(batch > 0 for _, batch in batches(staying)))
        with running(second) as leaving:
            eventually(lambda: batches(leaving))
        partition, last = batches(leaving)[-1]
        eventually(lambda: (partition, last + 1) in batches(staying))
    done = batches(staying) + batches(leaving)
    assert len(done) == len(set(done))


def test_the_python_job_of_the_readme_survives_a_deploy(shared_redis, tmp_path):
    """Unlike the programs above, it keeps its drain limit."""
    shared_redis.call("FLUSHALL")
    (block,) = (block for block in programs("python") if block.page == "README.md")
    work = "import os; time.sleep(int(os.environ['WORK_SECONDS'])); print('sent')"
    text = with_work(block.text.replace("redis://localhost", shared_redis.url), work)
    command = [sys.executable, "-u", "-c", text]
    assert_survives_deploy(command, "invoices", shared_redis.url, tmp_path)
