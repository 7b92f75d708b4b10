"""Ctrl-C makes a Windows program hand over to a member on Linux. Wine turns SIGINT into Ctrl-C.

With takeover="safe", the standby finds the record vacant only after a release.
"""

import os
import pathlib
import signal
import subprocess

import pytest
from private_servers import LIMIT, RedisServer, eventually

from interrex import Election

ROOT = pathlib.Path(__file__).parents[2]
INSTALLED = ROOT / "build/windows"
START_LIMIT_S = 90.0

NODE_OPTIONS = """
const options = { name: 'billing', takeover: 'safe', heartbeat: 100, timeout: 10000 };
"""
NODE = """
const election = new (require('interrex').Election)(options);
process.once('SIGINT', () => election.stop());
election.start();
"""
NEST = """
const { Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { LeaderElectionModule } = require('@interrex/nestjs');
class Application {}
Module({ imports: [LeaderElectionModule.forRoot({ ...options, candidate: true })] })(Application);
NestFactory.createApplicationContext(Application).then((app) => app.enableShutdownHooks());
"""
PYTHON_OPTIONS = """
import asyncio, interrex
options = dict(name="billing", takeover="safe", heartbeat=0.1, timeout=10)
"""
THREADS = """
with interrex.Election(**options) as election, election.lead() as leadership:
    leadership.draining.wait()
"""
ASYNCIO = """
async def main():
    assert isinstance(asyncio.get_running_loop(), asyncio.ProactorEventLoop)
    async with interrex.aio.Election(**options) as election, election.lead():
        await asyncio.Event().wait()
asyncio.run(main())
"""
MANUAL = next(
    block.removeprefix("python\n").replace('"worker", url="redis://localhost"', "**options")
    for block in (ROOT / "docs/languages/python.md").read_text("utf-8").split("```")
    if "await election.run(work)" in block
)
PROGRAMS = {
    "node": ["node", "-e", NODE_OPTIONS + NODE],
    "nest": ["node", "-e", NODE_OPTIONS + NEST],
    "threads": ["python", "-c", PYTHON_OPTIONS + THREADS],
    "asyncio": ["python", "-c", PYTHON_OPTIONS + ASYNCIO],
    "manual": ["python", "-c", PYTHON_OPTIONS + MANUAL],
}


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    server = RedisServer(tmp_path_factory.mktemp("redis"))
    yield server.url
    server.end()


@pytest.mark.parametrize("program", PROGRAMS)
def test_ctrl_c_hands_over(program, url, tmp_path):
    options = {"url": url, "takeover": "safe", "heartbeat": 0.1, "timeout": 10}
    variables = {"INTERREX_URL": url, "PYTHONPATH": str(INSTALLED / "site-packages")}
    with (
        (tmp_path / "log").open("wb") as log,
        subprocess.Popen(
            [ROOT / "scripts/wine.sh", *PROGRAMS[program]],
            cwd=INSTALLED / "node_modules",
            env={**os.environ, **variables},
            stdin=subprocess.DEVNULL,
            stdout=log if program.startswith("n") else subprocess.PIPE,  # as in `run`
            stderr=subprocess.STDOUT,
        ) as leader,
    ):
        try:
            with Election("billing", hidden=True, **options) as observer:
                eventually(lambda: observer.leader or leader.poll() is not None, START_LIMIT_S)
            assert leader.poll() is None, leader.communicate()[0] or (tmp_path / "log").read_text()
            with Election("billing", **options) as standby:
                assert not standby.is_leader()
                leader.send_signal(signal.SIGINT)
                eventually(standby.is_leader)
                assert "claims: vacant" in standby.history()
            leader.wait(LIMIT)
        finally:
            leader.kill()
