"""`interrex check --expect` fails if work is missing, and is quiet during a deploy.

An absence has to last for 30 s, so the checks that wait for one are all started together.
"""

import contextlib
import json
import shlex
import subprocess
import sys
import time

import pytest
from private_servers import LIMIT, RedisServer, eventually, free_port
from redis import Redis

from interrex import Election

from .command import Place, clean_environment, interrex

YEAR = 365 * 86400
ODD = '-it\'s "$HOME"; * é'
STEADY = {"links": "off", "profile": "steady", "successor": "newest"}

WORKER = f"""
import sys, interrex
election = interrex.Election("crashed", url=sys.argv[1], **{STEADY}, timeout=5)
election.every("nightly", {YEAR}, lambda _: None, retry=False)
election.start()
input()
"""


class Site(contextlib.ExitStack):
    """The instances and the checks of one election."""

    def __init__(self, url, name):
        super().__init__()
        self.url, self.name = url, name

    def start(self, *jobs, feeds=(), period=YEAR, **options):
        """Returns what stops the instance, which has its election as an attribute."""
        instance = self.enter_context(contextlib.ExitStack())
        instance.election = Election(self.name, url=self.url, **STEADY, **options)
        instance.jobs = [
            instance.election.every(it, period, lambda _: None, retry=False) for it in jobs
        ]
        instance.enter_context(instance.election)
        instance.feeds = [
            instance.enter_context(Election(f"{self.name}.feed.{it}", url=self.url, **STEADY))
            for it in feeds
        ]
        return instance

    def lead(self, *jobs, **options):
        instance = self.start(*jobs, **options)
        eventually(instance.election.is_leader)
        for feed in instance.feeds:
            eventually(feed.is_leader)
            feed.publish({"feed": 1})
        eventually(lambda: set(jobs) <= {json.loads(it)["job"] for it in self.jobs().splitlines()})
        return instance

    def jobs(self):
        return Place(self.url, self.name).ask("jobs", "--json").stdout

    def check(self, *expected, words=("--json",)):
        flags = [f"--expect={it}" for it in expected]
        command = Place(self.url, self.name).command("check", *flags, *words)
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        process = self.enter_context(subprocess.Popen(command, env=clean_environment(), **pipes))
        self.callback(process.kill)
        return process


def verdict(process):
    """The problems, and what was said beside them. Nothing may advise a deletion."""
    printed, said = process.communicate(timeout=60 + LIMIT)
    assert process.returncode == (1 if printed else 0), said
    for advice in ("--reset", "purge", "delete"):
        assert advice not in printed + said
    return [json.loads(line) for line in printed.splitlines()], said


def missing(process):
    problems, _ = verdict(process)
    assert {it["kind"] for it in problems} == {"work-missing"}
    return {it["name"]: it["message"] for it in problems}


@pytest.mark.parametrize("store", ["redis", "local"])
def test_running_work_passes_and_leaves_no_trace(store, request, tmp_path):
    url = request.getfixturevalue(store).url if store == "redis" else f"local://{tmp_path}"
    with Site(url, "x") as site, Site(url, "y") as other:
        site.lead("nightly", ODD, feeds=["orders"])
        other.lead("export", feeds=["refunds"])
        elections = interrex("list", "--url", url).stdout.count("\n")
        names = ["nightly", ODD, "orders", "export", "refunds", "orders"]
        assert verdict(site.check(*names, words=["--name", "y", "--json"])) == ([], "")
        named = site.check("nightly", "orders", words=["orders"])
        assert named.communicate(timeout=LIMIT) == ("no problems\n", "")
        assert interrex("list", "--url", url).stdout.count("\n") == elections


@pytest.mark.parametrize("name", ["", "a\x1b[2Jb", "a\nb", "a" * 1025])
def test_an_impossible_name_is_refused(name):
    done = interrex("check", "--name", "x", "--expect", name)
    assert done.returncode == 64
    assert "--expect" in done.stderr
    assert done.stderr.removesuffix("\n").isprintable()


def test_the_option_is_documented_and_repeats():
    assert "--expect NAME" in interrex("check", "--help").stdout
    assert r"\-\-expect" in interrex("man").stdout
    assert "'*--expect=" in interrex("completion", "zsh").stdout
    assert interrex("status", "--name", "x", "--expect", "a").returncode == 64
    assert interrex("check", "--name", "x", *(f"--expect={i}" for i in range(257))).returncode == 64


def test_a_store_that_does_not_answer_is_the_only_problem():
    with Site(f"redis://127.0.0.1:{free_port()}", "x") as site:
        problems, _ = verdict(site.check("nightly"))
    assert [it["kind"] for it in problems] == ["store-unreachable"]


def test_a_job_without_a_schedule_is_not_vouched_for(redis):
    assert Place(redis.url).ask("run", "--links=off", "--tick", "1", "--", "true").returncode == 0
    with Site(redis.url, "x") as site, Site(redis.url, "y") as other:
        other.lead().election.run_once("y", 1, lambda _: None)
        for it in (site, other):
            problems, said = verdict(it.check(it.name))
            assert problems == []
            assert f'cannot tell whether an instance has the job "{it.name}"' in said


# ---- the checks that wait ------------------------------------------------------------------------


def dropped(site):
    old = site.lead("nightly", ODD, "kept", feeds=["orders"])
    new = site.start("kept")
    old.close()
    eventually(new.election.is_leader)
    return site.check("nightly", ODD, "orders", "kept")


def last_job(site):
    site.lead("nightly", period=1).close()
    site.lead()
    return site.check("nightly", words=[])


def first_tick_in_vacancy(site):
    site.lead("nightly", period=3).close()
    time.sleep(3.1 - time.time() % 3)
    site.lead()
    return site.check("nightly")


def withdrawn(site):
    site.lead("nightly", "kept").jobs[0].stop()
    eventually(lambda: '"schedule":null' in site.jobs())
    return site.check("nightly")


def crashed(site):
    command = [sys.executable, "-c", WORKER, site.url]
    worker = site.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE))
    site.callback(worker.kill)
    eventually(lambda: "nightly" in site.jobs())
    site.start()
    worker.kill()
    worker.wait()
    return site.check("nightly")


def down(site):
    site.lead("nightly", feeds=["orders"]).close()
    return site.check("nightly", "orders")


def misspelt(site):
    site.lead("nightly", feeds=["orders"])
    site.enter_context(Site(site.url, "tenants")).lead("export")
    return site.check("nigthly", words=["--name", "tenants", "--json"])


def reset(site):
    site.lead("nightly", "kept").close()
    site.lead("kept")
    check = site.check("nightly")
    time.sleep(2)
    with Redis.from_url(site.url) as client:
        for kind in ("pubsub", "normal"):
            client.client_kill_filter(_type=kind)
    return check


def standby(site):
    old = site.lead("nightly", "kept")
    site.start("nightly", "kept")
    new = site.start("kept")
    eventually(lambda: len(old.election.members()) == 3)
    old.close()
    eventually(new.election.is_leader)
    return site.check("nightly")


def newcomer(site):
    site.lead()
    site.start("nightly")
    return site.check("nightly", "typo")


def canary(site):
    site.lead("kept")
    site.start("kept", "nightly")
    return site.check("nightly", "typo")


def only_a_worker(site):
    old = site.lead("nightly", "kept")
    site.start("nightly", "new", candidate=False)
    new = site.start("kept")
    eventually(lambda: len(old.election.members()) == 3)
    old.close()
    eventually(new.election.is_leader)
    return site.check("nightly", "new", "kept")


def unlisted(site):
    site.lead("nightly", feeds=["orders"])
    with Election("unlisted.feed.refunds", url=site.url, **STEADY) as feed:
        eventually(feed.is_leader)
        feed.publish({"feed": 1})
    return site.check("nightly", "orders", "refunds", "typo")


@pytest.fixture(scope="module")
def checks(tmp_path_factory):
    with contextlib.ExitStack() as stack:
        single = RedisServer(tmp_path_factory.mktemp("single"))
        stack.callback(single.end)
        cluster = RedisServer(tmp_path_factory.mktemp("cluster"), cluster=True)
        stack.callback(cluster.end)
        disturbed = RedisServer(tmp_path_factory.mktemp("disturbed"))
        stack.callback(disturbed.end)
        started = {}
        absences = (dropped, last_job, withdrawn, crashed, down, misspelt, unlisted, reset)
        for cause in (*absences, first_tick_in_vacancy, standby, newcomer, canary, only_a_worker):
            url = {unlisted: cluster, reset: disturbed}.get(cause, single).url
            started[cause] = cause(stack.enter_context(Site(url, cause.__name__)))
        yield started


@pytest.mark.usefixtures("checks")  # so that their waits overlap with this one
def test_deploys_raise_nothing(redis):
    work = {"feeds": ["orders"]}
    with Site(redis.url, "x") as alone, Site(redis.url, "y") as shared:
        running = []
        old = alone.lead("nightly", **work)
        for _ in range(2):
            running.append(alone.check("nightly", "orders"))
            new = alone.start("nightly", **work)
            old.close()
            running.append(alone.check("nightly", "orders"))
            old = new

        # Both stop first. In the second election, a web service leads meanwhile.
        worker = shared.lead("nightly", **work)
        web = shared.start()
        old.close()
        worker.close()
        running += [it.check("nightly", "orders") for it in (alone, shared)]
        eventually(lambda: time.sleep(1) or '"unscheduled":true' in shared.jobs(), LIMIT + 10)
        assert web.election.is_leader()
        alone.start("nightly", **work)
        shared.start("nightly", **work)
        assert [verdict(it)[0] for it in running] == [[]] * 6


def test_work_that_a_deploy_has_dropped_is_missing(checks):
    problems, _ = verdict(checks[dropped])
    assert [(it["kind"], it["name"]) for it in problems] == [
        ("work-missing", name) for name in (ODD, "nightly", "orders")
    ]
    assert f'job "{ODD}" does not run: no instance schedules it' in problems[0]["message"]
    assert 'feed "orders" does not run: no instance owns it' in problems[2]["message"]
    assert shlex.split(problems[0]["remedy"])[:4] == ["interrex", "members", "--name", "dropped"]


def test_the_last_job_of_an_election_is_missing(checks):
    printed, _ = checks[last_job].communicate(timeout=60 + LIMIT)
    assert checks[last_job].returncode == 1
    assert printed.startswith("work-missing: nightly, since 20")
    assert "no instance schedules it" in printed
    assert "--reset" not in printed


def test_so_is_a_frequent_job_that_has_never_run(checks):
    assert "no instance schedules it" in missing(checks[first_tick_in_vacancy])["nightly"]


def test_a_job_that_the_program_has_removed_is_missing(checks):
    assert "no instance schedules it" in missing(checks[withdrawn])["nightly"]


def test_neither_a_dead_leader_nor_its_successor_vouches_for_its_job(checks):
    assert "no instance schedules it" in missing(checks[crashed])["nightly"]


def test_a_reset_connection_does_not_hide_a_missing_job(checks):
    assert "no instance schedules it" in missing(checks[reset])["nightly"]


def test_all_instances_are_down(checks):
    problems, _ = verdict(checks[down])
    assert [(it["kind"], it["name"]) for it in problems] == [
        ("no-leader", "down"),
        ("work-missing", "nightly"),
        ("work-missing", "orders"),
    ]
    assert "its election has no leader" in problems[1]["message"]


def test_an_unknown_name_lists_the_known_ones(checks):
    assert 'Known names: "orders", "nightly", "export".' in missing(checks[misspelt])["nigthly"]


def test_a_standby_that_has_the_job_is_enough(checks):
    problems, said = verdict(checks[standby])
    assert problems == []
    assert "cannot tell" not in said


@pytest.mark.parametrize("cause", [newcomer, canary])
def test_so_is_one_whose_job_no_leader_has_had(checks, cause):
    assert list(missing(checks[cause])) == ["typo"]


def test_a_job_that_only_a_non_candidate_has_is_missing(checks):
    assert sorted(missing(checks[only_a_worker])) == ["new", "nightly"]


def test_feeds_are_found_in_a_store_that_cannot_list_them(checks):
    messages = missing(checks[unlisted])
    assert list(messages) == ["refunds", "typo"]
    assert "no instance owns it" in messages["refunds"]
    assert "apart from unlisted feeds" in messages["typo"]
