"""The programs for subscriptions and migrations, when several instances run at once."""

import re
import shlex
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import LIMIT, RedisServer, eventually
from pages import ROOT, blocks_of, programs
from test_pages import Program

from interrex import Election

LEADER_WORK, LOCKS = "docs/guides/leader-work.md", "docs/guides/locks.md"


def together(name: str, server: RedisServer, tmp_path) -> list[str]:
    """What each of two instances in Node and two in Python says."""
    blocks = [b for b in programs("js", "python") if b.page in (LEADER_WORK, LOCKS)]
    blocks = [b for b in blocks if re.search(rf"['\"]{name}['\"]", b.text)] * 2
    assert len(blocks) == 4
    made = []
    for number, block in enumerate(blocks):
        (tmp_path / str(number)).mkdir()
        made.append(Program(block, server, tmp_path / str(number)))
    with ThreadPoolExecutor() as pool:
        ended = list(pool.map(lambda program: program.run(None), made))
    assert [(code, errors) for code, _, errors in ended] == [(0, "")] * 4
    return [output for _, output, _ in ended]


def test_each_event_is_handled_by_one_instance(shared_redis, tmp_path):
    said = "".join(together("orders", shared_redis, tmp_path))
    positions = [int(n) for n in re.findall(r"handling (?:{ position: )?(\d+)", said)]
    assert sorted(positions) == list(range(12))


def test_every_instance_has_its_turn_to_migrate(shared_redis, tmp_path):
    for output in together("migrations", shared_redis, tmp_path):
        assert re.fullmatch(r"what your .*\nnow the .*\n", output), output


def test_a_migration_that_blocks_the_event_loop_runs_alone(shared_redis, tmp_path):
    (block,) = (b for b in programs("js") if b.section == "Migrations at startup")
    journal = tmp_path / "journal"
    tool = f"execSync('(echo begin; sleep 3; echo end) >> {journal}')"
    made = []
    for folder in (tmp_path / "first", tmp_path / "second"):
        folder.mkdir()
        made.append(Program(block, shared_redis, folder))
        file = folder / "program.mjs"
        text = file.read_text().replace("console.log('what your migration tool does')", tool)
        text = text.replace("url: ", "stallLimit: 1500, url: ")
        file.write_text(f"import {{ execSync }} from 'node:child_process';\n{text}")
    with ThreadPoolExecutor() as pool:
        ended = list(pool.map(lambda program: program.run(None), made))
    assert [code for code, _, _ in ended] == [0, 0], ended
    assert journal.read_text().split() == ["begin", "end"] * 2


def test_an_instance_that_lost_the_lock_does_not_begin(shared_redis, tmp_path):
    (block,) = (b for b in programs("js") if b.section == "Migrations at startup")
    program, file = Program(block, shared_redis, tmp_path), tmp_path / "program.mjs"
    freeze = "execSync('kill -STOP $PPID; sleep 3; kill -CONT $PPID')"
    text = file.read_text().replace("console.log('what your migration tool does')", freeze)
    text = text.replace("url: ", "timeout: 2000, url: ")
    file.write_text(f"import {{ execSync }} from 'node:child_process';\n{text}")
    code, output, errors = program.run(None)
    assert (code, output) == (1, "")
    assert 'the lock "schema" was lost' in errors


def migration_command(server: RedisServer, folder, tool: str) -> str:
    (block,) = (b for b in blocks_of(LOCKS) if "./migrate" in b.text)
    for name, script in (("migrate", tool), ("serve", "echo serve")):
        (folder / name).write_text(f"#!/bin/sh\nexec >>journal\n{script}\n")
        (folder / name).chmod(0o755)
    text = block.text.replace("redis://localhost", server.url)
    return text.replace("interrex", shlex.quote(str(ROOT / "build/interrex")), 1)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_a_migration_tool_does_not_outlive_its_instance(number, own_redis, tmp_path):
    # The first one would work for as long as it lives.
    tool = "if mkdir first; then for _ in $(seq 600); do echo first; sleep 0.1; done; fi\n"
    command = migration_command(own_redis, tmp_path, tool + "echo begin; sleep 1; echo end")
    journal = tmp_path / "journal"
    with (
        Election("migrations", url=own_redis.url, hidden=True) as observer,
        subprocess.Popen(f"exec {command}", shell=True, cwd=tmp_path) as first,
    ):
        eventually(lambda: journal.exists() and journal.read_text())
        with subprocess.Popen(command, shell=True, cwd=tmp_path) as second:
            try:
                # A standby that already watches the leader takes over soonest.
                eventually(lambda: len(observer.members()) == 2)
                first.send_signal(number)
                assert second.wait(2 * LIMIT) == 0
            finally:
                first.kill()
                second.kill()
    assert first.returncode != 0
    assert re.fullmatch(r"(first\n)+begin\nend\nserve\n", journal.read_text())


def test_the_application_does_not_start_after_a_failed_migration(own_redis, tmp_path):
    command = migration_command(own_redis, tmp_path, "echo failing; exit 3")
    assert subprocess.run(command, shell=True, cwd=tmp_path, timeout=LIMIT).returncode == 3
    assert (tmp_path / "journal").read_text() == "failing\n"
