"""`interrex check`, `problems()`, the metric and the command's page give one answer."""

import asyncio
import contextlib
import dataclasses
import json
import os
import re
import subprocess
import time

import pytest
from private_servers import LIMIT, eventually, free_port

from interrex import Election, InterrexError, Partitions, status
from interrex._jobs import methods
from interrex.metrics import Collector

from .command import PROGRAM, Place, clean_environment
from .test_foreign_input import on_terminal
from .test_http import sidecar, states

JOB = "it's $HOME; *\u202e"
STOPPED = {"feed": 1, "isFailing": True, "isStopped": True}


def member(url, name="x"):
    return Election(name, url=url, links="off", heartbeat=0.2, timeout=30)


def check(url, *feeds):
    done = Place(url).ask("check", "--json", *feeds)
    assert done.returncode == (1 if done.stdout else 0), done.stderr
    rows = map(json.loads, done.stdout.splitlines())
    return [tuple({**row, "since": row["since"] / 1000}.values()) for row in rows]


def named(problems):
    return [problem[:2] for problem in problems]


def fail_once(election, job):
    with contextlib.suppress(ZeroDivisionError):
        election.run_once(job, 1, lambda _: 1 / 0)


def test_all_agree_on_a_failed_job_until_it_is_paused_or_done(redis):
    with member(redis.url) as leader:
        eventually(leader.is_leader)
        assert Place(redis.url).ask("check").stdout == "no problems\n"
        fail_once(leader, JOB)
        eventually(lambda: named(check(redis.url)) == [("job-failed", JOB)])
        with member(redis.url) as standby:
            assert standby.problems() == leader.problems() == check(redis.url)
            (metric,) = (it for it in Collector().collect() if it.name == "interrex_problem")
        assert ": ZeroDivisionError: division by zero." in leader.problems()[0].message
        labels = {"name": "x", "kind": "job-failed", "work": JOB}
        assert [(it.labels, it.value) for it in metric.samples] == [(labels, 1)]
        assert redis.url not in json.loads(leader._handle.state(b"", True))["problems"][0]["remedy"]
        leader.pause_job(JOB)
        assert leader.problems() == []
        leader.resume_job(JOB)
        assert leader.problems() != []
        leader.run_once(JOB, 2, lambda _: None)
        eventually(lambda: check(redis.url) == [])


def test_the_page_of_a_member_without_jobs_has_their_problems(redis):
    bodies = []

    async def send(message):
        bodies.append(message.get("body", b""))
        if b'"job-failed"' in bodies[-1]:
            raise EOFError

    with member(redis.url) as leader, Election("x", url=redis.url, candidate=False) as observer:
        fail_once(leader, JOB)
        scope = {"type": "http", "method": "GET", "headers": [(b"accept", b"text/event-stream")]}
        with pytest.raises(EOFError):
            asyncio.run(status.page(observer)(scope, None, send))


def test_a_job_that_waits_for_its_retry_shows_when(redis):
    with member(redis.url) as leader:
        leader.every("export", 0.2, lambda _: 1 / 0, attempts=2, retry_delay=600)
        eventually(lambda: any(job.retry_at for job in leader.jobs()))
        (job,) = leader.jobs()
        eventually(lambda: " (retry)" in Place(redis.url).ask("jobs").stdout)
        shown = on_terminal(Place(redis.url).command("jobs"))
    retry, failure = (
        time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(ms // 1000))
        for ms in (job.retry_at, job.last_failure.at)
    )
    assert re.search(rf"{retry}\S* \(retry\).*last failure: {failure}", shown, re.DOTALL)


@pytest.mark.parametrize(
    ("profile", "outage", "continues"),
    [("wide", 0, False), ("steady", 5, False), ("steady", 0, True)],
)
def test_after_a_restart_a_standby_shows_only_a_leader_that_continues(
    redis, profile, outage, continues
):
    def shown():
        state = json.loads(standby._handle.state())
        return state["leader"], [row for row in state["members"] if row["role"] == "leader"]

    options = {"url": redis.url, "profile": profile, "timeout": 4, "links": "off"}
    with Election("x", **options) as leader, Election("x", candidate=False, **options) as standby:
        eventually(lambda: leader.is_leader() and shown()[0])
        redis.call("SAVE")
        redis.kill()
        eventually(lambda: not standby.connected)
        time.sleep(outage)
        redis.restart()
        eventually(lambda: standby.connected and leader.connected)
        time.sleep(1)
        assert (leader.is_leader(), any(shown())) == (continues, continues)
        assert " leads" not in Place(redis.url).ask("status").stdout or leader.is_leader()
        assert check(redis.url) == []
        eventually(lambda: leader.is_leader() and shown()[0])


def test_after_a_restart_a_sidecar_names_no_former_leader(redis):
    options = {"url": redis.url, "profile": "wide", "timeout": 600, "links": "off"}
    words = ["--candidate=false", "--profile", "wide", "--timeout", "600s"]
    with Election("x", **options) as leader, sidecar(Place(redis.url), *words) as one:
        eventually(lambda: json.loads(one.ask("/leader")[1])["leader"])
        redis.call("SAVE")
        redis.kill()
        redis.restart()
        eventually(lambda: leader.connected and not leader.is_leader())
        eventually(lambda: json.loads(one.ask("/leader")[1])["leader"] is None)
        assert json.loads(one.ask("/leader")[1])["term"] is None


def test_the_pasted_remedy_runs_the_failed_tick(redis):
    ticks = []

    def export(run):
        ticks.append(run.tick)
        raise OSError("disk full")

    with member(redis.url) as leader:
        eventually(leader.is_leader)
        leader.every(JOB, 0.5, export, retry=False)
        eventually(lambda: ("job-failed", JOB) in named(leader.problems()))
        path = f"{PROGRAM.parent}:{os.environ['PATH']}"
        shell = ["sh", "-c", leader.problems()[0].remedy]
        subprocess.run(shell, env=clean_environment(PATH=path), check=True, timeout=LIMIT)
        eventually(lambda: len(set(ticks)) < len(ticks))


def test_several_names_get_one_verdict(redis):
    options = {"url": redis.url, "links": "off", "heartbeat": 0.2, "timeout": 30}
    with member(redis.url) as leader, Partitions("y", partitions=1, **options) as group:
        eventually(lambda: leader.is_leader() and group.owned())
        ask = Place(redis.url).ask
        assert ask("check", "--name", "y").stdout == "no problems\n"
        assert ask("check", "--name", "y", "orders").returncode == 64
        fail_once(leader, "export")
        eventually(lambda: "job-failed: export in x, since" in ask("check", "--name", "y").stdout)
        group._handle.work_failing("", True)
        eventually(lambda: len(check(redis.url, "--name", "y")) == 2)
        problems = check(redis.url, "--name", "y", "--name", "x")
        assert [(it[0], it[-1]) for it in problems] == [("job-failed", "x"), ("work-failing", "y")]


def test_a_misspelt_name_is_pointed_out(redis):
    command = [PROGRAM, "check", "--name", "biling", "--url", redis.url]
    with subprocess.Popen(command, env=clean_environment(), stderr=subprocess.PIPE) as process:
        is_told = any(b'no election named "biling"; interrex list' in it for it in process.stderr)
        process.kill()
    assert is_told


def test_a_newcomer_learns_what_only_a_member_saw(redis):
    with Election("x", url=redis.url, links="off", meta={"zone": "a"}) as leader:
        eventually(leader.is_leader)
        redis.call("FLUSHALL")
        leader._handle.work_failing("Prices.follow", True)
        expected = [("store-lost-data", "x"), ("work-failing", "Prices.follow")]
        eventually(lambda: named(check(redis.url)) == expected)
        assert leader.problems() == check(redis.url)
        assert Place(redis.url).ask("members").stdout.endswith('"a"}\n')


def test_a_group_reports_a_loss(redis):
    with Partitions("x", url=redis.url, links="off", partitions=1) as group:
        eventually(group.owned)
        assert check(redis.url) == []
        redis.call("FLUSHALL")
        eventually(lambda: ("store-lost-data", "x") in named(group.problems()))
        eventually(lambda: ("store-lost-data", "x") in named(check(redis.url)))


def test_an_observer_reports_a_loss_that_no_candidate_saw(redis):
    with Election("x", url=redis.url, links="off", candidate=False) as observer:
        with Election("x", url=redis.url, links="off"):
            eventually(observer.successions)
        assert "store-lost-data" not in dict(named(observer.problems()))
        redis.call("FLUSHALL")
        with Election("x", url=redis.url, links="off"):
            eventually(lambda: named(check(redis.url)) == [("store-lost-data", "x")])


def test_all_agree_that_a_full_store_refuses_writes(redis):
    with Election("x", url=redis.url, links="off") as leader:
        eventually(leader.is_leader)
        redis.call("CONFIG", "SET", "maxmemory", "1")
        expected = [("store-unreachable", "x")]
        eventually(lambda: named(leader.problems()) == expected, 15 + LIMIT)
        assert named(check(redis.url)) == expected
        redis.call("CONFIG", "SET", "maxmemory", "0")
        eventually(lambda: leader.problems() == [])


LEDGER = "interrex:{x.cron}"
KEYS = "ACL SETUSER default resetkeys"


@pytest.mark.parametrize(
    ("harm", "repair", "code", "cause"),
    [
        (f"HSET {LEDGER} format 2", f"HSET {LEDGER} format 1", "FOREIGN", "a later format"),
        (f"HSET {LEDGER} term oops", f"DEL {LEDGER}", "FOREIGN", "oops"),
        (f"SET {LEDGER} mine", f"DEL {LEDGER}", "FOREIGN", "x.cron"),
        (KEYS + " ~interrex:{x}* ~interrex:[^{]*", KEYS + " allkeys", "AUTH", "NOPERM"),
    ],
    ids=["format", "damaged", "foreign", "permission"],
)
def test_all_name_a_ledger_that_cannot_be_used(redis, caplog, harm, repair, code, cause):
    runs = []
    with member(redis.url) as leader:
        leader.every(
            "poll", 0.2, runs.append, grace=3600, retry=False
        )  # no timeout can name the cause
        eventually(lambda: runs)
        redis.call(*harm.split())
        eventually(lambda: cause in caplog.text)
        eventually(lambda: named(leader.problems()) == [("store-unreachable", "x")])
        with pytest.raises(InterrexError, match=cause) as raised:
            leader.jobs()
        assert raised.value.code == code
        (problem,) = check(redis.url)
        assert problem[:2] == ("store-unreachable", "x")
        assert cause in problem[3]
        assert cause in leader.problems()[0].message
        runs.clear()
        redis.call(*repair.split())
        eventually(lambda: runs and "store-unreachable" not in dict(named(leader.problems())))


def test_a_store_that_does_not_answer_is_a_problem():
    problems = check(f"redis://:hunter2@127.0.0.1:{free_port()}")
    assert named(problems) == [("store-unreachable", "x")]
    assert "hunter2" not in str(problems)


def test_one_late_answer_is_no_problem(redis):
    command = [PROGRAM, "check", "--name", "x", "--url", redis.url]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with member(redis.url) as leader:
        eventually(leader.is_leader)
        redis.freeze()
        with subprocess.Popen(command, env=clean_environment(), **pipes) as process:
            error = process.stderr.readline()
            redis.thaw()
            assert "timed out" in error
            assert process.communicate(timeout=LIMIT)[0] == "no problems\n"


def test_the_command_shows_the_work_of_others_once_it_is_asked(redis):
    with member(redis.url) as leader, member(redis.url, "x.feed.orders") as feed:
        eventually(lambda: leader.is_leader() and feed.is_leader())
        feed.publish({**STOPPED, "lastError": {"message": "a gap", "at": 1}})
        fail_once(leader, "export")
        with sidecar(Place(redis.url), "--candidate=false", "--links=off") as page:
            eventually(lambda: page.ask("/readyz")[0] == 200)
            assert "export" not in page.ask("/healthz")[1]
            series = [
                'interrex_problem{name="x",kind="feed-stopped",work="orders"} 1',
                'interrex_problem{name="x",kind="job-failed",work="export"} 1',
                'interrex_job_last_outcome{name="x",job_name="export"} 3',
                'interrex_feed_failing{name="x.feed.orders"} 1',
            ]
            eventually(lambda: set(series) <= set(page.ask("/metrics")[1].splitlines()))
            assert 'interrex_is_leader{name="x.feed' not in page.ask("/metrics")[1]
            assert page.ask("/healthz")[0] == 200
            page.process.terminate()
            assert page.process.wait(LIMIT) in (0, 143)
        assert leader.problems() == check(redis.url) == check(redis.url, "orders")


def test_a_named_feed_that_the_store_lacks_is_a_problem(redis):
    words = [PROGRAM, "check", "--name", "x", "--url", redis.url, "orders"]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with member(redis.url) as leader, contextlib.ExitStack() as stack:
        eventually(leader.is_leader)
        command = stack.enter_context(subprocess.Popen(words, env=clean_environment(), **pipes))
        stack.callback(command.kill)
        assert any("has no feed x.feed.orders" in line for line in command.stderr)
        assert command.stdout.read().startswith("feed-unowned: orders")  # after a vacancy of 30 s
        assert command.wait(LIMIT) == 1


def test_a_member_without_jobs_stops_reading_the_ledger(redis, monkeypatch):
    def shown(election):
        return [job["tick"] for job in json.loads(election._handle.state())["jobs"]]

    def unread_seconds():
        return int(redis.call("OBJECT", "IDLETIME", "interrex:{x.cron}").removeprefix(":"))

    def run_tick(tick):
        Place(redis.url).ask("run", "--links=off", "--tick", tick, "--", "false")

    run_tick("1")
    with Election("x", url=redis.url, links="off", candidate=False, timeout=1.5) as web:
        with monkeypatch.context() as patch:
            brief = dataclasses.replace(methods._READ_BRIEFLY, time_limit=0.001)
            patch.setattr(methods, "_READ_BRIEFLY", brief)
            web.problems()
            eventually(lambda: shown(web) == [] and unread_seconds() >= 3)
        run_tick("2")
        assert ("job-failed", "x") in named(web.problems())
        assert shown(web) == [2]


@pytest.mark.parametrize("store", ["redis", "local"])
def test_a_process_without_the_feed_reports_it(store, request, tmp_path):
    url = request.getfixturevalue(store).url if store == "redis" else f"local://{tmp_path}"
    with member(url) as worker:
        eventually(worker.is_leader)
        with sidecar(Place(url), "--links=off") as web, member(url, "x.feed.orders") as feed:
            eventually(feed.is_leader)
            feed.publish({**STOPPED, "lastError": {"message": "a gap", "at": 1}})
            eventually(lambda: "feed-stopped: orders" in web.ask("/healthz")[1])
            assert "a gap" in worker.problems()[0].message
            feed.publish({"feed": 1})
            assert worker.problems() == []
            eventually(lambda: "orders" not in web.ask("/healthz")[1])


def test_a_group_reports_its_keys_and_the_jobs_of_its_partitions(redis):
    options = {"url": redis.url, "links": "off", "heartbeat": 0.2, "timeout": 30}
    with Partitions("x", partitions=["eu"], **options) as group:
        eventually(lambda: group.owns("eu"))
        fail_once(group.election("eu"), "export")
        group._handle.note_keys(5, 1)
        eventually(
            lambda: named(group.problems()) == [("work-failing", "x"), ("job-failed", "x/eu")],
            LIMIT + 7,  # keys have to fail for that long
        )
        eventually(lambda: check(redis.url) == group.problems())
        assert group.problems()[1].remedy == f"interrex check --name x/eu --url {redis.url}"
        assert "job-failed: export" in Place(redis.url, "x/eu").ask("check").stdout
        group.election("eu").run_once("export", 2, lambda _: None)
        group._handle.note_keys(6, 0)
        group._handle.work_failing("", True)
        eventually(lambda: "partitions or keys" in str(check(redis.url)))
        group._handle.work_failing("", False)
        eventually(lambda: check(redis.url) == [])


def test_nobody_needs_to_lead_between_the_ticks_of_the_command(redis):
    assert Place(redis.url).ask("run", "--links=off", "--tick", "1", "--", "true").returncode == 0
    assert check(redis.url) == []


def test_the_page_of_the_command_shows_the_locks_of_others(redis):
    def locks():
        with page.connect() as stream, stream.makefile() as lines:
            stream.sendall(b"GET /events HTTP/1.1\r\n\r\n")
            (state,) = states(next(line for line in lines if line.startswith("data:")) + "\n")
        return [(lock["key"], bool(lock["since"])) for lock in state["locks"]]

    with (
        member(redis.url) as holder,
        sidecar(Place(redis.url), "--candidate=false", "--links=off") as page,
    ):
        with holder.lock(JOB):
            eventually(lambda: locks() == [(JOB, True)])
        eventually(lambda: locks() == [])
