"""`run_if_leader` under its watchdog: nothing of the command outlives the leadership."""

import os
import pathlib
import signal
import subprocess

import pytest
from conftest import LIMIT, eventually
from test_django import SETTINGS, Project, runs

from interrex import ConfigError, Election, fence
from interrex.django import _program

# The daemon leaves the command's session and ignores SIGTERM, so only the watchdog can end it.
SPAWN = """
import os, signal, subprocess, sys, time
from django.core.management.base import BaseCommand

class Command(BaseCommand):
    def add_arguments(self, parser):
        parser.add_argument("--status", type=int)
        parser.add_argument("--in-group", action="store_true")

    def handle(self, *args, status, in_group, **options):
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        daemon = subprocess.Popen(["sleep", "600"], start_new_session=not in_group)
        with open("said", "a") as file:
            token = os.environ["INTERREX_TOKEN"]
            print("begun", os.getpid(), daemon.pid, os.getppid(), token, file=file)
        if status is not None:
            sys.exit(status)
        time.sleep(600)
"""
LASTING = "INTERREX.update(timeout=600, drain_limit=0.2)\n"


@pytest.fixture
def start(tmp_path):
    """Starts `run_if_leader spawn`; returns it and what the command said."""
    members: list[subprocess.Popen] = []

    def start(url, settings, *arguments):
        project = Project(tmp_path, url)
        (tmp_path / "settings.py").write_text(SETTINGS + settings)
        (tmp_path / "shop/management/commands/spawn.py").write_text(SPAWN)
        members.append(project.run("spawn", *arguments))
        return members[-1], project, project.latest("begun", 1)[1:]

    yield start
    for member in members:
        member.kill()
        member.communicate()


@pytest.fixture
def local(tmp_path):
    return f"local://{tmp_path}/elections"


def parent_of(pid):
    return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1]


def test_a_stopped_supervisors_command_ends_before_another_member_leads(own_redis, start):
    member, project, _ = start(own_redis.url, "INTERREX.update(timeout=3.0)\n")
    with Election("spawn", url=own_redis.url, heartbeat=0.1, timeout=3.0) as rival:
        member.send_signal(signal.SIGSTOP)
        with rival.lead(LIMIT):
            assert not any(runs(pid) for line in project.said() for pid in line[1:3])
            before = len(project.said())
    member.send_signal(signal.SIGCONT)
    project.latest("begun", before + 1)


def test_a_killed_supervisor_leaves_nothing(local, start):
    member, _, (command, daemon, keeper, _) = start(local, LASTING)
    watchdog = parent_of(keeper)
    member.kill()
    eventually(lambda: not any(map(runs, (command, daemon, keeper, watchdog))))


def test_a_killed_supervisors_command_does_not_wait_for_a_frozen_keeper(local, start):
    member, _, (command, daemon, keeper, _) = start(local, LASTING)
    os.kill(int(keeper), signal.SIGSTOP)
    try:
        member.kill()
        eventually(lambda: not runs(command))
    finally:
        os.kill(int(keeper), signal.SIGCONT)
    eventually(lambda: not runs(daemon))


def test_the_commands_group_dies_if_all_that_supervise_it_are_killed(local, start):
    member, _, (_, child, keeper, _) = start(local, LASTING, "--in-group")
    watchdog = parent_of(keeper)
    os.kill(int(watchdog), signal.SIGSTOP)  # or it would clean up after its keeper
    os.kill(int(keeper), signal.SIGKILL)
    eventually(lambda: not runs(keeper))
    member.kill()
    try:
        eventually(lambda: not runs(child))
    finally:
        if runs(child):  # it holds the member's output open
            os.kill(int(child), signal.SIGKILL)


def test_the_exit_pipe_closes_first_and_is_hidden_from_the_command(local, start):
    """Linux releases the highest descriptor first."""
    limit = "import resource\nresource.setrlimit(resource.RLIMIT_NOFILE, (200, 200))\n"
    member, _, (command, _, _, _) = start(local, LASTING + limit)
    assert os.readlink(f"/proc/{member.pid}/fd/199").startswith("pipe:")
    assert b"_INTERREX_EXIT_FD" not in pathlib.Path(f"/proc/{command}/environ").read_bytes()


@pytest.mark.parametrize("victim", ["keeper", "watchdog"])
def test_a_killed_watchdog_ends_the_command_and_the_supervisor(victim, local, start):
    member, _, (command, daemon, keeper, _) = start(local, LASTING)
    os.kill(int(keeper if victim == "keeper" else parent_of(keeper)), signal.SIGKILL)
    assert member.wait(LIMIT) == 1
    assert not runs(command)
    assert not runs(daemon)
    assert "the watchdog process died" in member.stderr.read()


def test_orphans_do_not_keep_the_leadership_of_a_failed_command(local, start):
    member, _, (_, daemon, _, _) = start(local, LASTING, "--status", "3")
    assert member.wait(LIMIT) == 3
    assert not runs(daemon)


def test_credentials_stay_in_the_supervisor_and_the_command_gets_the_token(own_redis, start):
    own_redis.call("ACL", "SETUSER", "shop", "on", ">s3cret", "~*", "&*", "+@all")
    own_redis.call("ACL", "SETUSER", "default", "off")
    settings = "import interrex\nINTERREX.update(timeout=4.0, "
    settings += 'credentials=lambda: interrex.Credentials("shop", "s3cret"))\n'
    member, _, (command, _, keeper, token) = start(own_redis.url, settings)
    for pid in (command, keeper, parent_of(keeper), member.pid):
        for part in ("cmdline", "environ"):
            assert b"s3cret" not in pathlib.Path(f"/proc/{pid}/{part}").read_bytes()
    url = own_redis.url.replace("//", "//shop:s3cret@")
    with Election("spawn", url=url, heartbeat=0.1, timeout=4.0, candidate=False) as observer:
        eventually(lambda: observer.leader)
        assert fence.parse(token).term == observer.leader.term


@pytest.mark.parametrize("answer", ["exit 64", "echo interrex watchdog 2"])
def test_a_missing_or_old_program_is_an_error(answer, monkeypatch, tmp_path):
    old = tmp_path / "interrex"
    old.write_text(f"#!/bin/sh\n{answer}\n")
    old.chmod(0o755)
    monkeypatch.setattr(_program, "_candidates", lambda: [tmp_path / "missing", old])
    with pytest.raises(ConfigError, match=r"missing or too old .*/missing, .*/interrex"):
        _program.find_program()


@pytest.mark.parametrize(("up", "trusted"), [("../../..", True), ("../..", False)])
def test_only_a_record_inside_the_installation_is_used(up, trusted, monkeypatch, tmp_path):
    site = tmp_path / "lib/python/site-packages"
    info = site / "interrex-1.dist-info"
    info.mkdir(parents=True)
    (info / "METADATA").write_text("Name: interrex\nVersion: 1\n")
    (info / "RECORD").write_text(f"{up}/bin/interrex,,\n")
    program = (site / up / "bin/interrex").resolve()
    program.parent.mkdir()
    program.touch()
    monkeypatch.syspath_prepend(site)
    assert (program in _program._candidates()) == trusted
