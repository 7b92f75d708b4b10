"""One plain scheduler beside three of ours, through rolling deploys and restarts of the stores.

After each step both sides must run the same tasks, and ours must never run one early.
"""

import collections
import contextlib
import itertools
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time

import pytest
from private_servers import PostgresServer, RedisServer, eventually

MEMBER = pathlib.Path(__file__).with_name("beside_plain_member.py")
HOSTS = {"plain": "plain", "a": "ours", "b": "ours", "c": "ours"}
PATIENCE = 90
CASES = [("apscheduler", "newest")]
if os.environ.get("INTERREX_TESTS") == "all":
    CASES += [("apscheduler", "oldest"), ("celery", "oldest"), ("celery", "newest")]
    CASES += [("django", "oldest"), ("django", "newest")]
RELEASES = [
    {"kept": 4, "removed": 8, "disabled": 8, "moved": 2},
    {"kept": 4, "removed": 8, "disabled": 8, "moved": 2, "added": 4},
    {"kept": 4, "disabled": 0, "moved": 2, "added": 4},
    {"kept": 4, "disabled": 0, "moved": 5, "added": 4},
    {"kept": 4, "disabled": 0, "moved": 5, "swapped": 3},
]


class Site:
    def __init__(self, folder, stack, **given):
        self.folder, self.stack, self.given, self.running = folder, stack, given, {}
        self.redis, self.postgres = RedisServer(folder), None
        stack.callback(self.redis.end)
        if given["framework"] == "django":
            self.postgres = PostgresServer()
            stack.callback(self.postgres.end)
        for side in ("plain", "ours"):
            (folder / side).touch()
            if self.postgres:
                self.postgres.say(f"create database {side}")

    def replace(self, host, tasks):
        if old := self.running.get(host):
            old.terminate()
            if host == "plain":  # a plain beat has been seen to ignore a signal
                with contextlib.suppress(subprocess.TimeoutExpired):
                    old.wait(20)
                old.terminate()
            old.wait(PATIENCE)
        given = {"host": host, "side": HOSTS[host], "tasks": tasks, "redis": self.redis.url}
        if self.postgres:
            place = {"HOST": self.postgres.directory, "PORT": self.postgres.port}
            given["database"] = {**place, "USER": "postgres", "NAME": HOSTS[host]}
        log = self.folder / f"{host}-{RELEASES.index(tasks)}.log"
        command = [sys.executable, MEMBER, json.dumps(given | self.given)]
        with log.open("w") as file:
            new = subprocess.Popen(command, cwd=self.folder, stdout=file, stderr=file)
        self.running[host] = self.stack.enter_context(new)
        self.stack.callback(new.kill)
        eventually(lambda: "Started" in log.read_text() or new.poll() is not None, PATIENCE)
        assert new.poll() is None, log.read_text()

    def has_conflict(self):
        return any("schedule different jobs" in it.read_text() for it in self.folder.glob("*.log"))

    def runs(self, side, since=0):
        times = collections.defaultdict(list)
        for task, at in map(json.loads, (self.folder / side).read_text().splitlines()):
            if at > since and not task.startswith("celery."):
                times[task].append(at)
        return times

    def expect(self, tasks, count=2):
        since, enabled = time.time(), {name for name, period in tasks.items() if period}
        for side in ("plain", "ours"):
            while any(len(self.runs(side, since)[name]) < count for name in enabled):
                assert time.time() < since + PATIENCE, (side, self.runs(side, since))
                assert [host for host, it in self.running.items() if it.poll() is not None] == []
                time.sleep(0.25)
            assert self.runs(side, since).keys() == enabled, side


def gaps(times):
    return [later - earlier for earlier, later in itertools.pairwise(sorted(times))]


@pytest.mark.timeout(900)
@pytest.mark.parametrize(("framework", "successor"), CASES)
def test_the_effects_are_equal(framework, successor, tmp_path):
    with contextlib.ExitStack() as stack:
        site = Site(tmp_path, stack, framework=framework, successor=successor)
        for tasks in RELEASES:
            if tasks is RELEASES[-1]:
                assert not site.has_conflict()
            for host in HOSTS:
                site.replace(host, tasks)
                time.sleep(4 if host == "b" else 0)  # time for a takeover between the releases
            deployed = time.time()
            site.expect(tasks)
        for keeps_data in (False, True):
            if keeps_data:
                site.redis.call("SAVE")
            site.redis.kill()
            if site.postgres and keeps_data:
                site.postgres.shutdown()
            site.redis.restart()
            if site.postgres and keeps_data:
                time.sleep(5)
                site.postgres.restart()
            site.expect(tasks)
    for side in ("plain", "ours"):
        print(side, {name: len(times) for name, times in sorted(site.runs(side).items())})
        assert statistics.median(gaps(site.runs(side, deployed)["moved"])) > 4
    for name, times in site.runs("ours").items():
        assert min(gaps(times)) >= (RELEASES[-1] | RELEASES[1])[name] / 2, name
    # APScheduler logs one while a deploy both adds and removes a job.
    assert framework == "apscheduler" or not site.has_conflict()
