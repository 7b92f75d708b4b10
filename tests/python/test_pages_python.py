"""The projects that pages show for the frameworks of Python, made as the page says, and run so.

The files of a section stand in one folder, and each line of its shell blocks is a command. It ends
by itself, or it leads and ends by the signal of a supervisor; either way its leadership is given
up.
"""

import os
import pathlib
import shlex
import subprocess
import sys

import pytest
from conftest import LIMIT, RedisServer, eventually, free_port
from pages import projects
from redis import Redis

PROJECTS = projects()
COMMANDS = [(name, line) for name, (_, lines) in PROJECTS.items() for line in lines]
# What a program does once it is past its start, where its library may swallow the signal: it says
# something, Redis has a key, or a connection rests after a command. Celery's beat is not that
# delicate.
SIGNS = {"uvicorn": "collecting", "jobs.py": "in one process", "schedule.py": "dramatiq:default"}
SIGNS |= {"cron.py": "exec", "gunicorn": "in one worker"}


def make(files: dict[str, str], server: RedisServer, folder: pathlib.Path) -> None:
    if "settings.py" in files:
        made = [sys.executable, "-m", "django", "startproject", "shop", str(folder)]
        subprocess.run(made, check=True)
        (folder / "shop/settings.py").rename(folder / "settings.py")
        manage = folder / "manage.py"
        manage.write_text(manage.read_text().replace("shop.settings", "settings"))
    for name, text in files.items():
        with (folder / name).open("a") as file:
            file.write(text.replace("redis://localhost", server.url))


def works(server: RedisServer, said: str, sign: str) -> bool:
    with Redis(port=server.port) as client:
        rests = any(of["cmd"] == sign and of["idle"] != "0" for of in client.client_list())
        return rests or sign in said or any(client.scan_iter(f"{sign}*"))


def leaders(server: RedisServer) -> list[bytes]:
    """The session in each record of an election; empty where it was given up."""
    with Redis(port=server.port) as client:
        records = [key for key in client.keys("interrex:{*}") if client.type(key) == b"hash"]
        return [client.hget(key, "session") for key in records]


@pytest.mark.parametrize(("name", "line"), COMMANDS, ids=[line for _, line in COMMANDS])
def test_a_project_of_a_page(name, line, shared_redis, tmp_path):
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
    )
    try:
        eventually(lambda: any(leaders(shared_redis)) or process.poll() is not None)
        if "manage.py" not in line:  # that ends by itself
            sign = next((sign for word, sign in SIGNS.items() if word in line), "")
            eventually(lambda: works(shared_redis, log.read_text(), sign))
            process.terminate()
        assert process.wait(LIMIT) == 0, log.read_text()
    finally:
        process.kill()
    assert "Traceback" not in log.read_text(), log.read_text()
    # A scheduler's job ledger has a record of its own, which is given up as well.
    with Redis(port=shared_redis.port) as client:
        ledgers = len(client.keys("interrex:{*.cron}"))
    assert ledgers <= 1
    assert leaders(shared_redis) == [b""] * (1 + ledgers)


def test_every_project_is_run():
    assert [name for name, (_, lines) in PROJECTS.items() if not lines] == []
    assert len(PROJECTS) >= 6
