"""The projects that pages show for the frameworks of Python, made as the page says, and run so.

The files of a section stand in one folder, and each line of its shell blocks is a command. It ends
by itself, or it leads and ends by the signal of a supervisor; either way it has had its effect, and
its leadership is given up.
"""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shlex
import signal
import sqlite3
import subprocess
import sys
from collections.abc import Callable
from typing import NamedTuple

import pytest
from conftest import LIMIT, RedisServer, eventually, free_port
from pages import PRODUCER_PAGES, PRODUCTION_PAGES, ROOT, projects
from redis import Redis

# test_production.py and test_producer_guide.py run those of their pages.
ELSEWHERE = (*PRODUCTION_PAGES, *PRODUCER_PAGES)
PROJECTS = {name: it for name, it in projects().items() if not name.startswith(ELSEWHERE)}
COMMANDS = [(name, line) for name, (_, lines) in PROJECTS.items() for line in lines]
# No test waits for a minute.
SOONER = {'"schedule": 60.0': '"schedule": 0.5', '"* * * * *"': '"* * * * * *"'}


class Running(NamedTuple):
    folder: pathlib.Path
    client: Redis
    port: int  # of its web server

    def said(self, words: str) -> bool:
        return words in (self.folder / "log").read_text()

    def answer(self, method: str, path: str) -> object:
        """The JSON of a successful response, else None."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as connection:
            connection.request(method, path)
            response = connection.getresponse()
            return json.load(response) if response.status == 200 else None

    def is_migrated(self) -> bool:
        with contextlib.closing(sqlite3.connect(self.folder / "db.sqlite3")) as database:
            return database.execute("SELECT count(*) FROM auth_permission").fetchone()[0] > 0


# What each section's project has to get done, by a word of its command.
EFFECTS: dict[str, Callable[[Running], object]] = {
    "celery": lambda it: b"shop.report" in (it.client.lindex("celery", 0) or b""),
    "uvicorn": lambda it: (
        it.said("collecting")
        and it.said("INFO:interrex:")
        and it.said("Application startup complete")
        and it.answer("GET", "/health") == {"connected": True, "job_conflict": False}
        and it.answer("POST", "/invoices")
        == {"term": int(it.client.hget("interrex:{web}", "term"))}
    ),
    "manage.py": Running.is_migrated,
    "jobs.py": lambda it: it.said("in one process alone"),
    "gunicorn": lambda it: it.said("in one worker alone"),
    "cron.py": lambda it: it.client.llen("rq:queue:default"),
    "schedule.py": lambda it: it.client.llen("dramatiq:default"),
}
# The election of each, and what its work prints. tests/recipes hands the schedulers over.
WEB_SERVERS = {"uvicorn": ("web", "collecting"), "gunicorn": ("shop", "in one worker alone")}


def hand_over(election: str, words: str, server: RedisServer, running: Running) -> None:
    """Makes the leader resign, and waits for the work to go on."""
    command = [ROOT / "build/interrex", "resign", "--name", election, "--url", server.url]
    subprocess.run(command, check=True, timeout=LIMIT)
    log = running.folder / "log"
    before = log.read_text().count(words)
    eventually(lambda: log.read_text().count(words) > before)


def make(files: dict[str, str], server: RedisServer, folder: pathlib.Path) -> None:
    if "settings.py" in files:
        made = [sys.executable, "-m", "django", "startproject", "shop", str(folder)]
        subprocess.run(made, check=True)
        settings = (folder / "shop/settings.py").rename(folder / "settings.py")
        settings.write_text(settings.read_text().replace(".parent.parent", ".parent"))
        manage = folder / "manage.py"
        manage.write_text(manage.read_text().replace("shop.settings", "settings"))
    for name, text in files.items():
        for old, new in {"redis://localhost": server.url, **SOONER}.items():
            text = text.replace(old, new)
        with (folder / name).open("a") as file:
            file.write(text)


def leaders(server: RedisServer) -> list[bytes]:
    """The session in each record of an election; empty where it was given up."""
    with Redis(port=server.port) as client:
        records = [key for key in client.keys("interrex:{*}") if client.type(key) == b"hash"]
        return [client.hget(key, "session") for key in records]


@pytest.mark.parametrize(("name", "line"), COMMANDS, ids=[line for _, line in COMMANDS])
def test_a_project_of_a_page(name, line, shared_redis, tmp_path):
    effect = next((effect for word, effect in EFFECTS.items() if word in line.split()), None)
    assert effect, f"{name}: add its effect to EFFECTS"
    shared_redis.call("FLUSHALL")
    make(PROJECTS[name][0], shared_redis, tmp_path)
    command, *arguments = shlex.split(line)
    module = [] if command == "python" else ["-m", command]
    log = tmp_path / "log"
    port = free_port()
    servers = {"UVICORN_PORT": str(port), "GUNICORN_CMD_ARGS": f"-b127.0.0.1:{port}"}
    process = subprocess.Popen(
        [sys.executable, *module, *arguments],
        cwd=tmp_path,
        env={**os.environ, "PYTHONUNBUFFERED": "1", "HOME": str(tmp_path), **servers},
        stdout=log.open("w"),
        stderr=subprocess.STDOUT,
        start_new_session=True,
    )
    running = Running(tmp_path, Redis(port=shared_redis.port), port)
    try:
        eventually(lambda: any(leaders(shared_redis)) or process.poll() is not None)
        if "manage.py" not in line:  # that ends by itself
            eventually(lambda: effect(running))
            if command in WEB_SERVERS:
                hand_over(*WEB_SERVERS[command], shared_redis, running)
            process.terminate()
        # Django and RQ have handlers of their own.
        is_plain = line.startswith("python ") and not re.search(r"(manage|cron)\.py", line)
        assert process.wait(LIMIT) == (-signal.SIGTERM if is_plain else 0), log.read_text()
        assert "manage.py" not in line or effect(running)
    finally:
        with contextlib.suppress(ProcessLookupError):  # with its workers
            os.killpg(process.pid, signal.SIGKILL)
        running.client.close()
    assert "Traceback" not in log.read_text(), log.read_text()
    # A scheduler's job ledger has a record of its own, which is given up as well.
    with Redis(port=shared_redis.port) as client:
        ledgers = len(client.keys("interrex:{*.cron}"))
    assert ledgers <= 1
    assert leaders(shared_redis) == [b""] * (1 + ledgers)


def test_every_project_is_run():
    assert [name for name, (_, lines) in PROJECTS.items() if not lines] == []
    assert len(PROJECTS) >= 6
