"""Work that was removed is no problem, and a remedy from an old log does no harm."""

import contextlib
import json
import os
import subprocess
import sys
import threading
import time

import pytest
from private_servers import LIMIT, eventually
from redis import Redis

from interrex import Election

from .command import PROGRAM, Place, clean_environment
from .test_check import STOPPED, check, member, named
from .test_http import sidecar

YEAR = 365 * 86400
OWNER = """
import sys, interrex
options = dict(url=sys.argv[1], links="off", heartbeat=0.2, timeout=30, successor="newest")
options["profile"] = "fast"
election, feed = (interrex.Election(name, **options) for name in ("x", "x.feed.orders"))
election.start()
feed.start()
election.every("legacy", 0.2, lambda _: 1 / 0, retry=False)
input()
feed.publish({"feed": 1, "isFailing": True, "isStopped": True})
if input() == "with":
    with election, feed:
        raise MemoryError
raise MemoryError
"""
STANDBY = f"""
import sys, interrex
options = dict(profile="fast", links="off", heartbeat=0.2, timeout=30)
election = interrex.Election("x", url=sys.argv[1], **options)
election.start()
election.every("legacy", {YEAR}, lambda _: None, retry=False)
if input() == "exception":
    raise MemoryError
election.stop()
"""


def paste(remedy):
    env = clean_environment(PATH=f"{PROGRAM.parent}:{os.environ['PATH']}")
    subprocess.run(["sh", "-c", remedy], env=env, check=True, timeout=LIMIT)


def cleanup(url):
    """The command that `check` prints for removed work."""
    eventually(
        lambda: Place(url).ask("check").stdout.startswith("no problems\nremoved-"), LIMIT + 10
    )
    return Place(url).ask("check").stdout.splitlines()[-1]


def jobs(url):
    rows = map(json.loads, Place(url).ask("jobs", "--json").stdout.splitlines())
    return {row["job"]: row for row in rows}


@contextlib.contextmanager
def release(url, *names):
    options = {"links": "off", "heartbeat": 0.2, "timeout": 30, "successor": "newest"}
    with Election("x", url=url, **options) as election:
        for name in names:
            election.every(name, YEAR, lambda _: None, retry=False)
        yield election


def test_a_removed_job_is_listed_but_no_problem(redis):
    remaining = ["renamed"]
    with release(redis.url) as old:
        old.every("legacy", 0.2, lambda _: 1 / 0, retry=False)
        eventually(lambda: ("job-failed", "legacy") in named(old.problems()))
    with release(redis.url, *remaining):
        cleanup(redis.url)
    with release(redis.url, *remaining) as new:
        eventually(new.is_leader)
        assert check(redis.url) == new.problems() == []
        remedy = cleanup(redis.url)
        eventually(lambda: json.loads(new._handle.state())["removedCount"] == 1)
        paste(remedy)
        assert list(jobs(redis.url)) == remaining
        new.every("legacy", YEAR, lambda _: None, retry=False)
        eventually(lambda: "legacy" in jobs(redis.url))
        new.pause_job("legacy")
        paste(remedy)
        assert jobs(redis.url)["legacy"]["paused"]


def test_a_job_stays_a_problem_while_only_instances_without_jobs_are_left(redis):
    failure = [("job-failed", "legacy")]
    with release(redis.url) as worker:
        worker.every("legacy", 0.2, lambda _: 1 / 0, retry=False)
        eventually(lambda: named(worker.problems()) == failure)
    with release(redis.url) as web:
        eventually(web.is_leader)
        assert named(web.problems()) == failure
    with release(redis.url) as web:
        eventually(lambda: jobs(redis.url)["legacy"]["unscheduled"], LIMIT + 10)
        assert named(web.problems()) == named(check(redis.url)) == failure
        paste(Place(redis.url).ask("check").stdout.splitlines()[-1])
        assert check(redis.url) == []
        assert jobs(redis.url) == {}


def test_a_removed_feed_is_listed_but_no_problem(redis):
    name = "x.feed.orders"
    with member(redis.url):
        with member(redis.url, name) as feed:
            eventually(feed.is_leader)
            feed.publish(STOPPED)
        remedy = cleanup(redis.url)
        with sidecar(Place(redis.url), "--candidate=false", "--links=off") as page:
            eventually(lambda: f'failing{{name="{name}"}} 1' in page.ask("/metrics")[1])
            assert "interrex_problem{" not in page.ask("/metrics")[1]
        paste(remedy)
        assert Place(redis.url).ask("check").stdout == "no problems\n"
        with member(redis.url, name) as feed:
            eventually(feed.is_leader)
            paste(remedy)
            assert feed.is_leader()
            assert len(feed.successions()) == 1


@pytest.mark.parametrize("crash", ["kill", "exception", "with"])
def test_work_whose_owner_crashed_stays_a_problem(redis, crash):
    def shown():
        return set(named(new.problems()))

    expected = {("job-failed", "legacy"), ("feed-stopped", "orders")}
    with contextlib.ExitStack() as stack:
        command = [sys.executable, "-c", OWNER, redis.url]
        owner = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0))
        stack.callback(owner.kill)
        eventually(lambda: Place(redis.url, "x.feed.orders").ask("status").returncode == 0)
        owner.stdin.write(b"\n")
        eventually(lambda: expected <= set(named(check(redis.url))))
        with release(redis.url, "other") as new:
            eventually(lambda: expected <= shown())
            owner.kill() if crash == "kill" else owner.stdin.write(f"{crash}\n".encode())
            eventually(lambda: jobs(redis.url)["legacy"]["unscheduled"], LIMIT + 10)
            assert ("job-failed", "legacy") in shown()
        with release(redis.url, "other") as new:
            eventually(new.is_leader)
            assert ("job-failed", "legacy") in shown()
            with sidecar(Place(redis.url), "--candidate=false", "--links=off") as page:
                eventually(lambda: 'work="orders"} 1' in page.ask("/metrics")[1])


@pytest.mark.parametrize("crash", ["kill", "exception", "with"])
def test_a_crash_is_remembered_through_leaders_without_jobs(redis, crash):
    failure = ("job-failed", "legacy")
    program = OWNER.replace("x.feed.orders", "unrelated").replace("timeout=30", "timeout=10")
    with contextlib.ExitStack() as stack:
        command = [sys.executable, "-c", program, redis.url]
        owner = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0))
        stack.callback(owner.kill)
        client = stack.enter_context(Redis.from_url(redis.url))
        eventually(lambda: '"":{"by":' in str(client.hget("interrex:{x.cron}", "value")))
        with release(redis.url) as new:
            owner.kill() if crash == "kill" else owner.stdin.write(f"\n{crash}\n".encode())
            eventually(new.is_leader)
        for names in ([], ["other"], []):
            with release(redis.url, *names) as new:
                eventually(lambda: new.is_leader() and set(names) <= set(jobs(redis.url)))  # noqa: B023
                assert failure in named(check(redis.url))


@pytest.mark.parametrize(
    ("end", "remaining"), [("kill", ["other"]), ("exception", []), ("stop", ["other"])]
)
def test_a_job_that_only_a_standby_had_is_removed_by_its_clean_stop_alone(redis, end, remaining):
    with release(redis.url) as old:
        eventually(old.is_leader)
        with pytest.raises(ZeroDivisionError):
            old.run_once("legacy", 50 * YEAR * 1000, lambda _: 1 / 0)
        old.every("legacy", YEAR, lambda _: None, retry=False)
        eventually(lambda: jobs(redis.url)["legacy"]["schedule"])
    with release(redis.url, *remaining) as web, contextlib.ExitStack() as stack:
        eventually(web.is_leader)
        command = [sys.executable, "-c", STANDBY, redis.url]
        worker = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0))
        stack.callback(worker.kill)
        client = stack.enter_context(Redis.from_url(redis.url))
        eventually(lambda: '"crashed":' in str(client.hget("interrex:{x.cron}", "value")))
        worker.kill() if end == "kill" else worker.stdin.write(f"{end}\n".encode())
        worker.wait(LIMIT)
    with release(redis.url, "other"):
        eventually(lambda: jobs(redis.url)["legacy"]["unscheduled"], LIMIT + 10)
        assert named(check(redis.url)) == ([] if end == "stop" else [("job-failed", "legacy")])


def test_a_standby_older_than_its_leader_marks_its_job_only_after_a_deploy_would_have_ended(redis):
    with release(redis.url, "legacy") as old, Redis.from_url(redis.url) as client:
        eventually(lambda: "legacy" in jobs(redis.url))
        with release(redis.url, "legacy"), release(redis.url, "other") as new:
            began = time.monotonic()
            old.stop()
            eventually(new.is_leader)
            eventually(
                lambda: '"crashed":' in str(client.hget("interrex:{x.cron}", "value")), LIMIT + 60
            )
            assert time.monotonic() - began > 59


def test_a_rerun_makes_up_for_no_later_tick(redis):
    older, newer = 50 * YEAR * 1000, 51 * YEAR * 1000
    billed, rerun = [], f"interrex jobs --name x --url {redis.url} --run bill --if-needed --tick"
    with member(redis.url) as leader:
        eventually(leader.is_leader)
        for tick in (older, newer):
            with pytest.raises(ZeroDivisionError):
                leader.run_once("bill", tick, lambda _: 1 / 0)
        leader.every("bill", YEAR, lambda run: billed.append(run.tick), retry=False)
        paste(f"{rerun} {older}")
        eventually(lambda: jobs(redis.url)["bill"]["manual"]["outcome"] == "done")
        assert named(check(redis.url)) == [("job-failed", "bill")]
        paste(f"{rerun} {newer} & " * 4 + "wait")
        eventually(lambda: check(redis.url) == [])
        assert billed == [older, newer]


def test_a_rerun_bills_its_tick_once(redis):
    billed, is_repaired = [], threading.Event()

    def bill(run):
        if not is_repaired.is_set():
            raise OSError("disk full")
        billed.append(run.tick)

    with member(redis.url) as leader:
        eventually(leader.is_leader)
        leader.every("bill", 0.2, bill, overlap="skip", retry=False)
        eventually(leader.problems)
        remedy = leader.problems()[0].remedy
        leader.pause_job("bill")
        eventually(lambda: jobs(redis.url)["bill"]["outcome"] == "failed")
        is_repaired.set()
        for _ in range(3):
            paste(remedy)
            eventually(lambda: jobs(redis.url)["bill"]["manual"]["outcome"] == "done")
        assert len(billed) == 1
        paste(remedy.removesuffix(" --if-needed"))
        eventually(lambda: len(billed) == 2)


def test_a_rerun_says_in_a_pipe_too_whether_it_was_needed(redis):
    rerun = ["jobs", "--run", "bill", "--tick", str(50 * YEAR * 1000)]
    ask = Place(redis.url).ask
    with member(redis.url) as leader:
        eventually(leader.is_leader)
        with pytest.raises(ZeroDivisionError):
            leader.run_once("bill", 50 * YEAR * 1000, lambda _: 1 / 0)
        leader.every("bill", YEAR, lambda _: None, retry=False)
        assert 'job "bill" has started' in ask(*rerun, "--if-needed").stderr
        eventually(lambda: jobs(redis.url)["bill"]["manual"]["outcome"] == "done")
        assert "nothing was done" in ask(*rerun, "--if-needed").stderr


def test_healthy_work_is_neither_aborted_nor_moved(redis):
    ask = Place(redis.url).ask
    with member(redis.url) as leader:
        eventually(leader.is_leader)
        leader.run_once("bill", 1, lambda _: ask("jobs", "--abort", "bill", "--if-needed"))
        eventually(lambda: jobs(redis.url)["bill"]["outcome"] == "done")
        assert "nothing was done" in ask("resign", "--if-needed").stderr
        assert len(leader.successions()) == 1
        assert ask("jobs", "--run", "bill", "--if-needed").returncode == 64


@pytest.mark.parametrize("name", ["x", "x.feed.orders"])
def test_work_that_is_in_trouble_is_moved(redis, name):
    with member(redis.url, name) as first:
        eventually(first.is_leader)
        if name == "x":
            first._handle.work_failing("prices", True)
        else:
            first.publish({"feed": 1, "isHung": True})
        with member(redis.url, name) as second:
            eventually(second.problems)
            paste(second.problems()[0].remedy)
            eventually(second.is_leader)
