"""`manage.py run_if_leader` in a Django project: one machine at a time, and what ends it."""

import os
import pathlib
import signal
import subprocess
import sys

import pytest
from conftest import LIMIT, eventually

MANAGE = """
import os, sys
os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
os.environ.setdefault("SUPERVISOR", str(os.getpid()))  # the command's parent is the watchdog
from django.core.management import execute_from_command_line
execute_from_command_line(sys.argv)
"""
SETTINGS = """
import os
INSTALLED_APPS = ["interrex.django", "shop"]
INTERREX = {"url": os.environ["STORE"], "heartbeat": 0.1, "timeout": 1.0, "drain_limit": 1.0}
"""
COMMAND = """
import os, signal, sys, time
from django.core.management.base import BaseCommand

class Command(BaseCommand):
    def add_arguments(self, parser):
        parser.add_argument("--status", type=int)

    def handle(self, *args, status, **options):
        def say(what):
            with open("said", "a") as file:
                supervisor, term = os.environ["SUPERVISOR"], os.environ["INTERREX_TERM"]
                print(what, os.getpid(), supervisor, term, file=file)

        def told(number, frame):
            say("told")
            sys.exit(7)

        signal.signal(signal.SIGTERM, told)
        say("begun")
        if status is not None:
            sys.exit(status)
        while True:
            time.sleep(0.01)
"""


class Project:
    def __init__(self, folder: pathlib.Path, url: str) -> None:
        self.folder = folder
        self._environment = {**os.environ, "STORE": url}
        commands = folder / "shop/management/commands"
        commands.mkdir(parents=True)
        (folder / "shop/__init__.py").touch()
        (folder / "manage.py").write_text(MANAGE)
        (folder / "settings.py").write_text(SETTINGS)
        (commands / "import_orders.py").write_text(COMMAND)

    def run(self, *arguments: str) -> subprocess.Popen:
        return subprocess.Popen(
            [sys.executable, str(self.folder / "manage.py"), "run_if_leader", *arguments],
            cwd=self.folder,
            env=self._environment,
            stderr=subprocess.PIPE,
            text=True,
        )

    def said(self) -> list[list[str]]:
        path = self.folder / "said"
        return [line.split() for line in path.read_text().splitlines()] if path.exists() else []

    def latest(self, what: str, number: int) -> list[str]:
        """The line that says this for the so-manieth time."""
        eventually(lambda: sum(line[0] == what for line in self.said()) >= number)
        return [line for line in self.said() if line[0] == what][number - 1]


def runs(pid: str) -> bool:
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except FileNotFoundError, ProcessLookupError:  # the second: it ended during the read
        return False


def test_a_command_runs_only_where_its_process_leads(own_redis, tmp_path):
    project = Project(tmp_path, own_redis.url)
    members = [project.run("import_orders") for _ in range(2)]
    try:
        _, child, parent, _ = project.latest("begun", 1)
        first, second = sorted(members, key=lambda one: one.pid != int(parent))

        first.kill()  # its command goes with it, and the other one's begins
        _, after, parent, _ = project.latest("begun", 2)
        assert int(parent) == second.pid
        eventually(lambda: not runs(child))

        own_redis.freeze()  # the command is told to end while the leadership still lasts
        assert project.latest("told", 1)[1] == after
        eventually(lambda: not runs(after))
        own_redis.thaw()
        again = project.latest("begun", 3)
        assert int(again[2]) == second.pid

        second.terminate()  # goes on to the command, whose status is the answer
        assert second.wait(LIMIT) == 7
        assert project.latest("told", 2)[1] == again[1]
        assert "Traceback" not in second.stderr.read()
    finally:
        for member in members:
            member.kill()
            member.communicate()
    terms = [int(line[3]) for line in project.said() if line[0] == "begun"]
    assert terms == sorted(set(terms))


@pytest.mark.parametrize(
    ("arguments", "status", "words"),
    [
        (["import_orders", "--status", "3"], 3, "import_orders: leading, term"),
        (["--name", "other", "import_orders", "--status", "0"], 0, "other: leading, term"),
        ([], 1, "no command given"),
    ],
)
def test_its_status(arguments, status, words, shared_redis, tmp_path):
    member = Project(tmp_path, shared_redis.url).run(*arguments)
    _, said = member.communicate(timeout=LIMIT)
    assert (member.returncode, words in said) == (status, True), said


def test_settings_that_do_not_exist(shared_redis, tmp_path):
    project = Project(tmp_path, shared_redis.url)
    (tmp_path / "settings.py").write_text(SETTINGS.replace('"timeout"', '"time_out"'))
    _, said = project.run("import_orders").communicate(timeout=LIMIT)
    assert 'there is no setting INTERREX["time_out"]: is INTERREX["timeout"] meant?' in said


def test_who_stands_by_ends_at_a_signal(shared_redis, tmp_path):
    project = Project(tmp_path, shared_redis.url)
    leader = project.run("--name", "signals", "import_orders")
    project.latest("begun", 1)
    follower = project.run("--name", "signals", "import_orders")
    try:
        assert follower.stderr.readline().startswith("signals: standing by")
        follower.send_signal(signal.SIGINT)
        assert follower.wait(LIMIT) == 128 + signal.SIGINT
        leader.terminate()
        assert leader.wait(LIMIT) == 7
    finally:
        for member in (leader, follower):
            member.kill()
            member.communicate()
    assert len([line for line in project.said() if line[0] == "begun"]) == 1
