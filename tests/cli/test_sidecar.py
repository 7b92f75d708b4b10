"""A crash that is proved in one pod frees its work for the others, and nothing else does.

The lease outlasts every wait here, so only a report can move work.
"""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import time
import urllib.request

import pytest
from pods import ROOT, Pod, sidecar_command
from private_servers import RedisServer, eventually, free_port
from redis import Redis
from work_journal import REPLICA, WorkJournal

from interrex import Election, LockTaken

LASTING = {"profile": "steady", "timeout": 600}
# It holds the lock `label`. With a second label, a forked worker holds that one.
HOLDER = f"""
import os, pathlib, sys, time, interrex
def hold(label, *workers):
    with interrex.Election("shop", url=sys.argv[1], label=label, **{LASTING}) as election:
        with election.lock(label):
            if workers and os.fork() == 0:
                hold(*workers)
            held = pathlib.Path(sys.argv[2], label)
            held.touch()
            while held.exists():
                time.sleep(0.02)
            os._exit(1)
hold(*sys.argv[3:])
"""


class Site(contextlib.ExitStack):
    """One pod, and a member outside it."""

    def __init__(self, store, folder, *ports):
        super().__init__()
        self.url, self.folder = store.url, folder
        self.pod = self.enter_context(Pod(folder, *{store.port, *ports}))

    def sidecar(self):
        return self.pod.run(*sidecar_command("shop", self.url))

    def holder(self, *labels):
        program = [sys.executable, "-c", HOLDER, self.url, self.folder, *labels]
        container = self.pod.run("sh", "-c", '"$@"; exec cat', "sh", *program)
        eventually((self.folder / labels[-1]).exists)
        return container

    def member(self):
        return self.enter_context(Election("shop", url=self.url, links="off", **LASTING))

    def await_watchers(self, count=1):
        eventually(lambda: self.pod.exit_watchers() >= count)


def is_free(election, key):
    with contextlib.suppress(LockTaken), election.lock(key, 0.2):
        return True
    return False


@pytest.fixture
def site(redis, tmp_path):
    with Site(redis, tmp_path) as made:
        yield made


@pytest.fixture
def cluster(tmp_path_factory):
    server = RedisServer(tmp_path_factory.mktemp("cluster"), cluster=True)
    yield server
    server.end()


@pytest.mark.parametrize("kind", ["redis", "postgres", "etcd", "cluster"])
@pytest.mark.share("redis")
def test_all_work_moves_after_a_kill_but_not_after_a_freeze(kind, redis, tmp_path, request):
    store, journal = request.getfixturevalue(kind), WorkJournal(tmp_path / "journal")

    def replica(pod, label):
        options = json.dumps({"url": store.url, "label": label, "timeout": 600_000})
        return pod.run("node", REPLICA, journal.path, options, redis.url)

    def await_workers(*labels):
        since_s = time.monotonic()
        eventually(lambda: time.sleep(0.1) or {*journal.workers(since_s).values()} == {*labels}, 60)

    with Site(store, tmp_path, redis.port) as here, Site(store, tmp_path, redis.port) as there:
        here.sidecar()
        victim = replica(here.pod, "victim")
        await_workers("victim")
        replica(there.pod, "standby")
        await_workers("victim", "standby")
        here.await_watchers()
        with victim.frozen():
            time.sleep(1.5)
        await_workers("victim", "standby")
        for work in ("leader", "job", "lock", "feed"):
            assert len({(step.label, step.term) for step in journal.steps()[work]}) == 1, work
        for relay in here.pod.relays + there.pod.relays:
            relay.delay_s = 0.025
        victim.kill()
        await_workers("standby")
    assert journal.overlaps() == []


def test_a_restarted_container_reports_a_predecessor_that_has_no_row(site):
    leader = site.member()
    eventually(leader.is_leader)
    victim = site.holder("first")
    victim.kill()
    victim.wait()
    with Redis.from_url(site.url) as client:
        assert client.delete("interrex:{shop}:members")
    assert not is_free(leader, "first")
    site.holder("second")
    eventually(lambda: is_free(leader, "first"))
    assert not is_free(leader, "second")


def test_a_sidecar_that_saw_no_row_reports_to_a_member_that_joins_later(site):
    sidecar = site.sidecar()
    with Redis.from_url(site.url) as client:
        eventually(lambda: client.exists("interrex:{shop}:members"))
        time.sleep(0.5)
        with sidecar.frozen():
            with Election("shop", url=site.url, links="off", **LASTING) as leader:
                eventually(leader.is_leader)
                victim = site.holder("key")
                victim.kill()
                victim.wait()
            client.delete("interrex:{shop}:members")
    time.sleep(4)
    latecomer = site.member()
    eventually(lambda: is_free(latecomer, "key"))


def test_resets_and_a_restart_of_the_store_free_nothing(site, redis):
    site.sidecar()
    victim, standby = site.holder("key"), site.member()
    for _ in range(3):
        site.await_watchers()
        for kind in ("pubsub", "normal"):
            redis.call("CLIENT", "KILL", "TYPE", kind)
        time.sleep(0.5)
    redis.call("SHUTDOWN", "SAVE")
    redis.kill()
    redis.restart()
    with Redis(port=redis.port) as client:
        records = [b"interrex:{shop}", *client.keys("interrex:{shop.lock.*}")]
        for _ in range(3):  # renewals that name the new presence
            beats = {it: client.hget(it, "beat") for it in records}
            eventually(lambda old=beats: all(client.hget(it, "beat") != old[it] for it in old))
    assert not is_free(standby, "key")
    assert not standby.is_leader()
    site.await_watchers()
    victim.kill()
    eventually(lambda: standby.is_leader() and is_free(standby, "key"))


def test_a_late_report_spares_the_next_process_in_the_pod(site):
    sidecar, victim, standby = site.sidecar(), site.holder("key"), site.member()
    site.await_watchers()
    with sidecar.frozen():
        victim.kill()
        assert not is_free(standby, "key")
        site.holder("other")
        eventually(lambda: is_free(standby, "key"))
        (site.folder / "key").unlink()
        site.holder("key")
    time.sleep(2.5)
    assert not is_free(standby, "key")
    assert not is_free(standby, "other")


def test_a_killed_sidecar_frees_nothing_and_its_successor_catches_up(site):
    sidecar, victim, standby = site.sidecar(), site.holder("key"), site.member()
    site.await_watchers()
    sidecar.kill()
    sidecar = site.sidecar()
    time.sleep(1.5)
    assert not is_free(standby, "key")
    sidecar.kill()
    sidecar.wait()
    victim.kill()
    assert not is_free(standby, "key")
    site.sidecar()
    eventually(lambda: standby.is_leader() and is_free(standby, "key"))


@pytest.mark.parametrize(("dead", "alive"), [("parent", "worker"), ("worker", "parent")])
def test_a_report_names_only_one_side_of_a_fork(site, dead, alive):
    leader = site.member()
    eventually(leader.is_leader)
    site.sidecar()
    site.holder("parent", "worker")
    site.await_watchers(2)
    eventually((site.folder / dead).exists)
    (site.folder / dead).unlink()
    eventually(lambda: is_free(leader, dead))
    assert not is_free(leader, alive)


def test_the_child_of_run_ends_before_a_standby_leads_even_if_its_watchdog_is_frozen(site):
    steps, order = site.folder / "steps", site.folder / "order"
    child = f"""(while echo >>{steps}; do sleep 0.01; done) &
        until [ -e {order} ]; do sleep 0.02; done
        kill -STOP $PPID; kill -KILL $(cut -d ' ' -f 4 /proc/$PPID/stat); wait"""
    run = [ROOT / "build/interrex", "run", "--name=shop", f"--url={site.url}", "--profile=steady"]
    site.sidecar()
    site.pod.run(
        "sh", "-c", '"$@"; exec cat', "sh", *run, "--timeout=600s", "--", "sh", "-c", child
    )
    eventually(steps.exists)
    standby = site.member()
    site.await_watchers()
    order.touch()
    eventually(standby.is_leader)
    size = steps.stat().st_size
    time.sleep(0.3)
    assert steps.stat().st_size == size


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can run a program as another user")
def test_a_sidecar_of_another_user_says_that_it_cannot_report(redis, tmp_path):
    *command, program = sidecar_command("shop", redis.url)[:3]
    words = ["run", "--name=shop", "--candidate=false", f"--http={free_port()}"]
    with (
        Election("shop", url=redis.url, **LASTING),
        (tmp_path / "said").open("w") as said,
        program.open() as binary,  # the other user may not be allowed into the checkout
    ):
        command += [f"/proc/self/fd/{binary.fileno()}", *words]
        with subprocess.Popen(
            command, user="nobody", stderr=said, pass_fds=[binary.fileno()]
        ) as it:
            try:
                eventually(lambda: "Run both as the same user" in (tmp_path / "said").read_text())
            finally:
                it.kill()


RECYCLING = """
import os, pathlib, sys, interrex
locks = interrex.Election("shop", url=sys.argv[1], profile="steady", candidate=False)
for number in range(int(sys.argv[2])):
    if os.fork() == 0:
        with locks.lock(f"key{number}", 10):
            pass
        os._exit(0)
    os.wait()
"""


def publishes(redis):
    with Redis(port=redis.port) as client:
        return client.info("commandstats").get("cmdstat_publish", {"calls": 0})["calls"]


def recycle(workers, *sites):
    """As Celery does, whose workers end without stop()."""
    pools = [it.pod.run(sys.executable, "-c", RECYCLING, it.url, str(workers)) for it in sites]
    assert [pool.wait() for pool in pools] == [0] * len(sites)


@pytest.mark.long
def test_reports_end_after_ten_times_the_exits_that_a_process_remembers(redis, tmp_path):
    def is_quiet():
        before = publishes(redis)
        time.sleep(2)
        return publishes(redis) - before < 10

    with contextlib.ExitStack() as stack:
        sites = [stack.enter_context(Site(redis, tmp_path)) for _ in range(5)]
        leader = sites[0].member()
        eventually(leader.is_leader)
        for site in sites:
            site.sidecar()
        recycle(256, *sites)
        eventually(is_quiet, 40)
        assert all(len(site.pod.exit_files()) <= 128 + 1 for site in sites)
        victim = sites[0].holder("key")
        victim.kill()
        eventually(lambda: is_free(leader, "key"))


def test_a_new_worker_reports_only_the_exits_that_nobody_has(site, redis):
    recycle(40, site)
    before = publishes(redis)
    recycle(1, site)
    assert publishes(redis) - before < 16  # its own notifications, and one exit


class Observed(subprocess.Popen):
    """The manual's sidecar on the test's own host, where its log and its page can be read."""

    def __init__(self, name, url, folder):
        self.port, self._log = free_port(), folder / f"{name}.log"
        command = [it for it in sidecar_command(name, url) if not str(it).startswith("--http")]
        with self._log.open("w") as log:
            super().__init__([*command, f"--http={self.port}"], stderr=log)

    def __exit__(self, *_):
        self.kill()
        self.wait()

    def said(self, text):
        return self._log.read_text().count(text)

    def page(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}") as answer:
            return answer.read().decode()


def test_a_sidecar_says_what_it_covers(redis, tmp_path):
    with (
        Election("shop", url=redis.url, **LASTING),
        Observed("shop", redis.url, tmp_path) as working,
        Observed("other", redis.url, tmp_path) as blind,
    ):
        eventually(lambda: working.said("shop: watching 1 local member,"))
        assert 'interrex_watched_members{name="shop"} 1\n' in working.page("/metrics")
        assert not blind.said("watching")
        eventually(lambda: blind.said("normal for a status page"), 40)
        time.sleep(2)
        assert (blind.said("watching"), working.said("watching")) == (1, 1)
        assert 'interrex_watched_members{name="other"} 0\n' in blind.page("/metrics")
        assert blind.page("/healthz") == "it answers\n"


def test_after_sigterm_a_sidecar_still_reports_a_kill(site):
    sidecar, victim, standby = site.sidecar(), site.holder("key"), site.member()
    site.await_watchers()
    os.kill(sidecar.process_one(), signal.SIGTERM)
    time.sleep(0.1)
    victim.kill()
    eventually(lambda: standby.is_leader() and is_free(standby, "key"))
    assert sidecar.wait(20) == 128 + signal.SIGTERM


def test_it_leaves_although_its_application_stays(redis, tmp_path):
    with Election("shop", url=redis.url, **LASTING), Observed("shop", redis.url, tmp_path) as it:
        eventually(lambda: it.said("watching 1"))
        it.terminate()
        assert it.wait(20) == 128 + signal.SIGTERM


def test_it_does_not_wait_for_a_silent_store(tmp_path):
    store = RedisServer(tmp_path)
    with contextlib.ExitStack() as stack:
        stack.callback(store.end)
        stack.enter_context(Election("shop", url=store.url, **LASTING))
        it = stack.enter_context(Observed("shop", store.url, tmp_path))
        eventually(lambda: it.said("watching 1"))
        store.freeze()
        stack.callback(store.thaw)
        it.terminate()
        # An ordinary stop would wait for 5 s, after the 1.5 s.
        assert it.wait(5) == 128 + signal.SIGTERM


@pytest.mark.parametrize("is_tied", [True, False])
def test_a_child_that_is_started_as_the_guide_says_ends_with_its_worker(site, is_tied):
    guide = (ROOT / "docs/guides/long-jobs.md").read_text()
    call = re.search(r"`await (promisify.*?)`", guide)[1]
    steps, pid = site.folder / "steps", site.folder / "pid"
    child = f"echo $PPID >{pid}; while echo >>{steps}; do sleep 0.01; done"
    call = call.replace("'pg_dump', 'shop'", f"'sh', '-c', '{child}'")
    call = call if is_tied else call.replace("'--pdeathsig=KILL', ", "")
    worker = f"""const {{ signal }} = new AbortController();
        const [{{ promisify }}, {{ execFile }}] = [util, child_process]; {call};
        setInterval(() => fs.existsSync('{steps}') && process.kill(process.pid, 'SIGKILL'), 10)"""
    site.pod.run("sh", "-c", f'"$@"; rm {pid}; exec cat', "sh", "node", "-e", worker)
    eventually(lambda: steps.exists() and not pid.exists())
    time.sleep(0.3)
    size = steps.stat().st_size
    if is_tied:
        time.sleep(0.5)
        assert steps.stat().st_size == size
    else:
        eventually(lambda: steps.stat().st_size > size)
