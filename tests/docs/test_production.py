"""The blocks of docs/start/production*.md do their work as printed, and survive what they promise.

On Redis they run with their feed, and on PostgreSQL as the job alone, in the page's role.
The faults wait for leases and time limits, so several run at a time.
test_pages_nest.py checks the types of the Nest block, and runs it as printed.
"""

import asyncio
import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time

import pytest
from bull_worker import process_jobs
from conftest import LIMIT, eventually
from pages import PRODUCTION, PRODUCTION_PAGES, ROOT, blocks_of, with_feed
from pods import sidecar_command
from private_servers import PostgresServer, free_port
from redis import Redis

from interrex import Election

BLOCKS = blocks_of(*PRODUCTION_PAGES)
JOBS = {block.section: block for block in BLOCKS if block.is_program}
PROGRAMS = JOBS | {section: with_feed(section) for section in ("NestJS", "Node.js", "FastAPI")}
SHELL = {block.section: block.text for block in BLOCKS if block.language == "sh"}
COMMANDS = {
    section: [[sys.executable, "-m", *line.split()] for line in SHELL[section].splitlines()]
    for section in ("FastAPI", "Celery")
} | {"NestJS": [["node", "main.js"]], "Node.js": [["node", "main.js"]]}
NEST_MAIN = """
import { NestFactory } from '@nestjs/core';
import { BillingModule } from './billing.module.js';
process.env.INTERREX_CANDIDATE = 'true';
(await NestFactory.createApplicationContext(BillingModule)).enableShutdownHooks();
"""

# The job is due soon, and its first two attempts hang.
NODE_FAULTS = {
    "setTimeout(100,": "setTimeout(attempt < 3 ? 600_000 : 0,",
    "successor:": "links: 'off', successor:",
}
FAULTS = {
    "NestJS": {**NODE_FAULTS, "0 3 * * *": "*/5 * * * * *"},
    "Node.js": {**NODE_FAULTS, "0 3 * * *": "*/5 * * * * *"},
    "FastAPI": {
        "sleep(0.1)": "sleep(600 if run.attempt < 3 else 0)",
        "successor=": 'links="off", successor=',
        "0 3 * * *": "*/5 * * * * *",
    },
}
SMALL_QUEUE = {
    **dict.fromkeys(
        ("NestJS", "Node.js"),
        {"maxWaiting: 10_000": "maxWaiting: 100", "removeOnFail: 10_000": "removeOnFail: 2"},
    ),
    "FastAPI": {
        "max_waiting=10_000": "max_waiting=100",
        '"removeOnFail": 10_000': '"removeOnFail": 2',
    },
}
# Ticks wait behind the first run for longer than their grace period.
BACKLOGS = {
    "Node.js": {
        "setTimeout(100,": "setTimeout(process.env.HANGS ? 600_000 : 0,",
        "retry: true": "retry: true, grace: 2000",
        "successor:": "links: 'off', successor:",
        "0 3 * * *": "* * * * * *",
    },
    "FastAPI": {
        "sleep(0.1)": 'sleep(600 if "HANGS" in os.environ else 0)',
        "import logging": "import logging, os",
        "retry=True": "retry=True, grace=2",
        "successor=": 'links="off", successor=',
        "0 3 * * *": "* * * * * *",
    },
}
# The event loop stands still between the election and the scheduler's look at the ledger.
BLOCKS_WHEN_ELECTED = {
    "Node.js": {
        "election.every(": """election.on('elected', () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000);
  console.log('blocked');
});
election.every("""
    },
    "FastAPI": {
        "import asyncio": "import asyncio, time",
        "election.every(": """async def block():
        while not election.is_leader():
            await asyncio.sleep(0)
        time.sleep(3)
        print("blocked")
    blocking = asyncio.create_task(block())
    election.every(""",
    },
}
RETRY_DELAY = {
    "await setTimeout(100,": "if (process.env.THROWS) throw new Error('no'); await setTimeout(0,",
    "retry: true": "attempts: 3, retryDelay: 30_000",
    "successor:": "links: 'off', successor:",
    "0 3 * * *": "*/2 * * * * *",
}
# The first run kills its process, and the second hangs.
CELERY_FAULTS = {
    "time.sleep(0.1)": """if not os.path.exists("killed"):
        os.mkdir("killed")
        os.kill(os.getpid(), 9)
    time.sleep(0 if nightly.request.retries else 600)""",
    "soft_time_limit=3600": "soft_time_limit=3",
    "default_retry_delay=60": "default_retry_delay=1",
    'timezone="UTC"': "worker_concurrency=1",
}


def with_time(section, option, seconds):
    """The edit that gives a block's job one more option."""
    if section == "FastAPI":
        return {"retry=True": f"retry=True, {re.sub('(?=[A-Z])', '_', option).lower()}={seconds}"}
    return {"retry: true": f"retry: true, {option}: {1000 * seconds}"}


class Deployment(contextlib.ExitStack):
    """Instances of one block, which share a log."""

    def __init__(self, section, server, folder, edits=None):
        super().__init__()
        self.section, self.url, self.folder = section, server.url, folder
        if isinstance(server, PostgresServer):
            self.url, text = self._set_up(server), JOBS[section].text
        else:
            self.client = self.enter_context(Redis(port=server.port, decode_responses=True))
            text = PROGRAMS[section].text
        for old, new in (edits or {}).items():
            assert text.count(old) == 1, old
            text = text.replace(old, new)
        (folder / (PROGRAMS[section].file or "main.js")).write_text(text)
        (folder / "package.json").write_text('{ "type": "module" }')
        (folder / "node_modules").symlink_to(ROOT / "node_modules")
        if section == "NestJS":
            (folder / "main.js").write_text(NEST_MAIN)
            transpile = shutil.copy(ROOT / "tests/recipes/probes/transpile.mjs", folder)
            subprocess.run(["node", transpile], cwd=folder, check=True)
        self.log = self.enter_context((folder / "output").open("a"))
        self.callback(lambda: print(self.output()))  # pytest shows it after a failure

    def _set_up(self, postgres):
        """Follows the page, and returns its URL."""
        (grants,) = (block.text for block in BLOCKS if block.language == "sql")
        script = SHELL["The store"].replace("db.example/app", f"127.0.0.1:{postgres.port}/postgres")
        done = self.shell(f'DATABASE_URL={postgres.url}\n{script}echo "$INTERREX_URL"')
        postgres.say(grants)
        return done.stdout.splitlines()[-1]

    def start(self, command=0, **variables):
        variables |= dict.fromkeys(("INTERREX_URL", "REDIS_URL"), self.url)
        variables |= {"PYTHONUNBUFFERED": "1", "UVICORN_PORT": "0"}
        process = subprocess.Popen(
            COMMANDS[self.section][command],
            cwd=self.folder,
            env={**os.environ, **variables, "FORCE_COLOR": "0"},
            stdout=self.log,
            stderr=self.log,
            start_new_session=True,
        )
        self.callback(kill, process)
        return process

    def output(self):
        return (self.folder / "output").read_text()

    def printed(self, pattern):
        """Waits for longer than `eventually` does, because a steady lease may have to run out."""
        deadline = time.monotonic() + 30 + LIMIT
        while not (found := re.search(pattern, self.output())):
            assert time.monotonic() < deadline, pattern
            time.sleep(0.02)
        return found

    def run_job(self, name):
        ledger = f"interrex:{{{name}.cron}}"
        eventually(lambda: "nightly" in (self.client.hget(ledger, "value") or ""))
        with Election(name, url=self.url, candidate=False, profile="steady") as operator:
            operator.run_now("nightly")

    def assert_billed_each_second(self, first):
        last = round(time.time() + 2) * 1000
        self.printed(f"billed {last}")
        billed = [int(tick) - first for tick in re.findall(r"billed (\d+)", self.output())]
        assert billed == list(range(0, 1000 * len(billed), 1000))

    def await_members(self, count):
        with Election("billing", url=self.url, candidate=False, profile="steady") as operator:
            eventually(lambda: len(operator.members()) > count)

    def shell(self, command):
        path = f"{ROOT / 'build'}{os.pathsep}{os.environ['PATH']}"
        environment = {**os.environ, "INTERREX_URL": self.url, "REDIS_URL": self.url, "PATH": path}
        done = subprocess.run(
            command, shell=True, env=environment, capture_output=True, text=True, timeout=LIMIT
        )
        print(done.stdout, done.stderr)  # pytest shows it after a failure
        return done

    def order(self):
        self.client.xadd("orders", {"order": self.client.xlen("orders")})

    def assert_one_job_per_order(self):
        orders = [fields for _, fields in self.client.xrange("orders")]
        eventually(lambda: self.client.llen("bull:invoices:wait") >= len(orders))
        jobs = reversed(self.client.lrange("bull:invoices:wait", 0, -1))
        data = [self.client.hget(f"bull:invoices:{job}", "data") for job in jobs]
        assert list(map(json.loads, data)) == orders

    def assert_restart_logs_little(self, server):
        before = len(self.output())
        server.call("SHUTDOWN", "SAVE")
        server.kill()
        time.sleep(5)
        server.restart()
        self.client.connection_pool.disconnect()
        self.order()
        eventually(
            lambda: self.client.llen("bull:invoices:wait") == self.client.xlen("orders"), 30 + LIMIT
        )
        logged = self.output()[before:]
        assert "redis://" in logged
        # The number of lines is not fixed, because a slow machine makes more attempts.
        assert not re.search(r"(?m)^\s+at |^Traceback", logged)

    def assert_queue_is_bounded(self):
        while self.client.xlen("orders") < 110:
            self.order()
        show = 'interrex feeds --name billing --url "$REDIS_URL" orders --json'
        eventually(lambda: '"isFull":true' in self.shell(show).stdout)
        assert self.client.llen("bull:invoices:wait") == 100
        asyncio.run(self.work_off(110))
        assert len(self.client.keys("bull:invoices:[0-9]*")) == 2
        assert self.client.zcard("bull:invoices:failed") == 2

    async def work_off(self, count):
        handled = set()

        async def handle(job, _):
            handled.add(job.data["order"])
            if len(handled) <= 5:
                raise ValueError("no such customer")

        await asyncio.wait_for(process_jobs("invoices", self.url, handle, count), LIMIT)
        assert len(handled) == count


def kill(process):
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def stop(process):
    process.terminate()
    assert process.wait(LIMIT) in (0, -signal.SIGTERM)  # Nest and uvicorn raise the signal again


@pytest.fixture(params=["redis", "postgres"])
def store(request):
    return request.getfixturevalue(f"own_{request.param}")


def shut_down(store):
    if isinstance(store, PostgresServer):
        store.shutdown()
    else:
        store.call("SAVE")
        store.kill()


def test_every_block_is_run():
    assert [block.section for block in BLOCKS if block.is_program] == [*FAULTS, "Celery"]


@pytest.mark.timeout(300)
@pytest.mark.parametrize("section", FAULTS)
def test_the_job_runs_and_an_order_is_queued(section, own_redis, tmp_path):
    with Deployment(section, own_redis, tmp_path) as site:
        instance = site.start()
        site.order()
        site.run_job("billing")
        site.printed("billed")
        site.assert_one_job_per_order()
        site.assert_restart_logs_little(own_redis)
        site.run_job("billing")
        site.printed("(?s)billed.*billed")
        stop(instance)
        assert site.client.hget("interrex:{billing}", "session") == ""
        assert "Traceback" not in site.output()


@pytest.mark.share("postgres")
def test_the_commands_for_trying_it(store, tmp_path):
    table = (ROOT / PRODUCTION).read_text().partition("## Trying it")[2].partition("\n## ")[0]
    run, show, check = re.findall(r"(?m)^\| [^|]+ \| `([^`]+)`", table)
    with Deployment("Node.js", store, tmp_path) as site:
        assert site.shell("interrex doctor").returncode == 0
        instance = site.start()
        eventually(lambda: "nightly" in site.shell(show).stdout)
        assert site.shell(run).returncode == 0
        site.printed("billed")
        at_a_terminal = shlex.join(["script", "-qec", show, "/dev/null"])
        eventually(lambda: re.search(r"done .*manual run", site.shell(at_a_terminal).stdout))
        assert json.loads(site.shell(f"{show} --json").stdout)["manual"]["outcome"] == "done"
        assert site.shell(check).stdout == "no problems\n"
        stop(instance)


def test_the_commands_for_trying_the_feed(own_redis, tmp_path):
    add, count = SHELL["Adding a feed"].splitlines()
    check = "interrex check --name billing --expect nightly --expect orders"
    with Deployment("Node.js", own_redis, tmp_path) as site:
        instance = site.start()
        site.client.config_set("stream-node-max-entries", 1)  # "~" trims only whole nodes
        for age in (8, 6):
            site.client.xadd("orders", {"age": age}, id=f"{int(time.time()) - age * 86400}000-0")
        reset = "interrex feeds --name billing orders --reset --if-needed"  # they are older than it
        eventually(lambda: site.shell(f"{reset} >&2; {count}").stdout == "2\n")
        site.shell(add)
        eventually(lambda: site.shell(count).stdout == "3\n")
        assert [it for _, it in site.client.xrange("orders")] == [{"age": "6"}, {"order": "1"}]
        assert site.shell(check).stdout == "no problems\n"
        stop(instance)


def test_node_exits_cleanly_before_redis_has_answered(own_redis, tmp_path):
    with Deployment("Node.js", own_redis, tmp_path) as site, socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        site.url = f"redis://127.0.0.1:{unused.getsockname()[1]}"
        instance = site.start()
        site.printed("UNREACHABLE")
        stop(instance)


def test_beat_sends_the_task(own_redis, tmp_path):
    with Deployment("Celery", own_redis, tmp_path) as site:
        beat = site.start()
        site.run_job("billing-beat")
        assert "billing.nightly" in site.client.lindex("celery", 0)
        stop(beat)
        assert site.client.hget("interrex:{billing-beat}", "session") == ""


def test_node_exits_while_redis_does_not_answer(own_redis, tmp_path):
    with Deployment("Node.js", own_redis, tmp_path) as site:
        instance = site.start()
        site.order()
        site.assert_one_job_per_order()
        server = site.client.info()["process_id"]
        os.kill(server, signal.SIGSTOP)
        site.callback(os.kill, server, signal.SIGCONT)
        stop(instance)


@pytest.mark.timeout(300)
@pytest.mark.parametrize("section", FAULTS)
@pytest.mark.share("FastAPI")
def test_a_tick_survives_a_deploy_and_a_crash(section, own_redis, tmp_path):
    with Deployment(section, own_redis, tmp_path, FAULTS[section] | SMALL_QUEUE[section]) as site:
        leader = site.start()
        site.order()
        tick = site.printed(r"billing (\d+) attempt 1")[1]
        for attempt, end in enumerate((stop, kill), 2):
            successor = site.start()
            site.order()
            end(leader)
            site.order()
            site.printed(f"billing {tick} attempt {attempt}")
            leader = successor
        site.printed(f"billed {tick}")
        assert re.findall(rf"billing {tick} attempt (\d)", site.output()) == list("123")
        site.assert_one_job_per_order()
        site.assert_queue_is_bounded()


@pytest.fixture
def pooled_postgres():
    server = PostgresServer("--pgbouncer")
    yield server
    server.end()


@pytest.mark.timeout(300)
@pytest.mark.parametrize(
    ("section", "is_pooled"), [*((section, False) for section in FAULTS), ("Node.js", True)]
)
@pytest.mark.share("Node.js-True")
def test_a_tick_survives_those_faults_on_postgres(section, is_pooled, pooled_postgres, tmp_path):
    with Deployment(section, pooled_postgres, tmp_path, FAULTS[section]) as site:
        if is_pooled:
            site.url = f"{pooled_postgres.pooler_url}?schema=interrex"
        leader = site.start()
        tick = site.printed(r"billing (\d+) attempt 1")[1]
        for attempt, end in enumerate((stop, kill), 2):
            successor = site.start()
            end(leader)
            site.printed(f"billing {tick} attempt {attempt}")
            leader = successor
        site.printed(f"billed {tick}")
        assert re.findall(rf"billing {tick} attempt (\d)", site.output()) == list("123")


@pytest.mark.timeout(300)
@pytest.mark.parametrize("section", FAULTS)
@pytest.mark.share("redis-NestJS")
def test_a_tick_survives_a_downtime_that_outlasts_its_grace(section, store, tmp_path):
    due = int(time.time() + LIMIT)
    edits = {"0 3 * * *": time.strftime("%S %M %H * * *", time.gmtime(due))}
    with Deployment(section, store, tmp_path, edits | with_time(section, "grace", 2)) as site:
        only = site.start()
        eventually(lambda: "nightly" in site.shell("interrex jobs --name billing").stdout)
        stop(only)
        assert "attempt 1" not in site.output()
        time.sleep(max(0, due + 5 - time.time()))
        site.start()
        site.printed(f"billed {due}000")
        assert re.findall(r"billing \d+ attempt (\d)", site.output()) == ["1"]


@pytest.mark.timeout(300)
@pytest.mark.parametrize("section", FAULTS)
@pytest.mark.share("postgres-FastAPI")
def test_the_job_goes_on_after_a_hang(section, store, tmp_path):
    """A short limit stands for the default of a day, which tests/sim/ticks_limits.c waits for."""
    edits = {
        old: new.replace("attempt < 3", "tick % 10_000 == 0")
        for old, new in FAULTS[section].items()
    }
    with Deployment(section, store, tmp_path, edits | with_time(section, "timeLimit", 7)) as site:
        site.start()
        tick = int(site.printed(r"billing (\d+0000) attempt 1")[1])
        site.printed(f"billed {tick + 5000}")
        assert time.time() * 1000 > tick + 7000
        site.printed("time limit")
        assert f"billed {tick}" not in site.output()


@pytest.mark.timeout(300)
def test_a_run_continues_through_a_crash_of_postgres(own_postgres, tmp_path):
    edits = BACKLOGS["Node.js"] | {"setTimeout(100,": "setTimeout(8000,"}
    with Deployment("Node.js", own_postgres, tmp_path, edits) as site:
        site.start()
        site.start()
        site.await_members(2)
        tick = site.printed(r"billing (\d+) attempt 1")[1]
        own_postgres.kill()
        own_postgres.restart()
        site.printed(rf"(?s)billed {tick}.*billing {int(tick) + 1000} attempt 1")
        assert (site.output().count(f"billing {tick}"), site.output().count("leading:")) == (1, 1)


@pytest.mark.timeout(300)
@pytest.mark.parametrize("section", FAULTS)
@pytest.mark.long
def test_a_tick_survives_a_restart_that_outlasts_the_next_tick(section, store, tmp_path):
    edits = {old: new.replace("< 3", "< 2") for old, new in FAULTS[section].items()}
    with Deployment(section, store, tmp_path, edits) as site:
        only = site.start()
        tick = site.printed(r"billing (\d+) attempt 1")[1]
        stop(only)
        eventually(lambda: time.time() * 1000 > int(tick) + 5000)
        site.start()
        site.printed(rf"(?s)billed {tick}.*billing \d+ attempt 1")


@pytest.mark.timeout(300)
@pytest.mark.parametrize("section", BACKLOGS)
@pytest.mark.share("postgres-Node.js")
def test_waiting_ticks_survive_a_rolling_deploy(section, store, tmp_path):
    with Deployment(section, store, tmp_path, BACKLOGS[section]) as site:
        old = site.start(HANGS="1")
        first = int(site.printed(r"billing (\d+) attempt 1")[1])
        eventually(lambda: time.time() * 1000 > first + 8000)
        site.start()
        site.await_members(2)
        stop(old)
        site.printed(f"billed {first + 15_000}")
        billed = [int(tick) - first for tick in re.findall(r"billed (\d+)", site.output())]
        assert billed[:16] == list(range(0, 16_000, 1000))


@pytest.mark.timeout(300)
# Only the shorter grace gets a note in the ledger.
@pytest.mark.parametrize("grace", [20, 60])
@pytest.mark.parametrize("end", [stop, kill])
@pytest.mark.parametrize("section", BACKLOGS)
@pytest.mark.share("redis-Node.js-kill-20")
def test_waiting_ticks_survive_a_restart_of_all(section, end, grace, store, tmp_path):
    edits = {
        old: re.sub("(grace.*)2", rf"\g<1>{grace}", new) for old, new in BACKLOGS[section].items()
    }
    with Deployment(section, store, tmp_path, edits) as site:
        only = site.start(HANGS="1")
        first = int(site.printed(r"billing (\d+) attempt 1")[1])
        time.sleep(25 if grace == 20 else 3)
        end(only)
        site.start()
        site.assert_billed_each_second(first)


@pytest.mark.timeout(300)
@pytest.mark.parametrize("section", BACKLOGS)
@pytest.mark.parametrize("blocks", [False, True])
@pytest.mark.long
def test_waiting_ticks_survive_a_start_while_the_store_is_down(blocks, section, store, tmp_path):
    edits = {old: new for old, new in BACKLOGS[section].items() if "grace" not in new}
    edits |= BLOCKS_WHEN_ELECTED[section] if blocks else {}
    with Deployment(section, store, tmp_path, edits) as site:
        only = site.start(HANGS="1")
        first = int(site.printed(r"billing (\d+) attempt 1")[1])
        stop(only)
        shut_down(store)
        site.start()
        time.sleep(5)  # ticks fall due before the instance can read the ledger
        store.restart()
        site.assert_billed_each_second(first)
        assert len(re.findall("(?m)^blocked", site.output())) == 2 * blocks


@pytest.mark.timeout(300)
def test_waiting_ticks_are_reported_if_a_restart_outlasts_their_grace(own_redis, tmp_path):
    with Deployment("Node.js", own_redis, tmp_path, BACKLOGS["Node.js"]) as site:
        only = site.start(HANGS="1")
        first = int(site.printed(r"billing (\d+) attempt 1")[1])
        stop(only)
        time.sleep(4)  # the ledger's note on waiting ticks lasts this long, however short the grace
        site.start()
        later = int(site.printed(rf"(?s)billed {first}.*?billed (\d+)")[1])
        site.printed("was missed")
        with Election("billing", url=site.url, candidate=False, profile="steady") as operator:
            assert [job.misses for job in operator.jobs()] == [(later - first) // 1000 - 1]


@pytest.mark.timeout(300)
@pytest.mark.long
def test_a_deploy_during_a_retry_delay_moves_the_leadership_once(own_redis, tmp_path):
    with Deployment("Node.js", own_redis, tmp_path, RETRY_DELAY) as site:
        old = site.start(THROWS="1")
        tick = site.printed(r"billing (\d+) attempt 1")[1]
        site.start()
        site.start()
        site.await_members(3)
        stop(old)
        site.printed(f"billed {tick}")
        assert site.output().count("leading:") == 2


@pytest.mark.timeout(300)
def test_a_task_survives_a_crash_and_a_hang(own_redis, tmp_path):
    with Deployment("Celery", own_redis, tmp_path, CELERY_FAULTS) as site:
        site.start()
        site.start(command=1)
        site.run_job("billing-beat")
        site.printed(r"\] billed")
        assert site.output().count("] billing\n") == 3


@pytest.mark.timeout(300)
@pytest.mark.parametrize("section", ["NestJS", "FastAPI", "Celery"])
@pytest.mark.long
def test_the_newest_instance_succeeds_a_leader_that_stops(section, own_redis, tmp_path):
    name = "billing-beat" if section == "Celery" else "billing"
    with Deployment(section, own_redis, tmp_path) as site:
        operator = Election(name, url=site.url, candidate=False, profile="steady")
        known = {site.enter_context(operator).id}

        def join():
            instance = site.start()
            eventually(lambda: {member.id for member in operator.members()} - known, 30 + LIMIT)
            (joined,) = {member.id for member in operator.members()} - known
            known.add(joined)
            return instance, joined

        leader, oldest = join()
        eventually(lambda: operator.leader)
        join()
        _, newest = join()
        time.sleep(5)  # the other standby sees the newcomer at its next poll, which nothing shows
        stop(leader)
        eventually(lambda: (current := operator.leader) and current.id != oldest)
        assert operator.leader.id == newest


@pytest.mark.long
def test_beside_the_sidecar_a_killed_run_is_repeated_without_a_lease(own_redis, tmp_path):
    edits = {
        "setTimeout(100,": "setTimeout(attempt < 2 ? 600_000 : 0,",
        "successor:": "links: process.env.LINKS, timeout: 600_000, successor:",
        "0 3 * * *": "*/2 * * * * *",
    }
    *sidecar, _ = sidecar_command("billing", own_redis.url)  # with another address for its page
    with Deployment("Node.js", own_redis, tmp_path, edits) as site:
        site.callback(kill, subprocess.Popen([*sidecar, f"--http={free_port()}"], process_group=0))
        leader = site.start(LINKS="host")
        site.order()
        site.assert_one_job_per_order()
        tick = site.printed(r"billing (\d+) attempt 1")[1]
        site.start(LINKS="off")
        site.await_members(3)
        kill(leader)
        site.order()
        site.printed(f"billed {tick}")
        site.assert_one_job_per_order()


@pytest.mark.timeout(300)
@pytest.mark.long
def test_a_rolling_deploy_removes_the_fast_takeover_of_the_feed(own_redis, tmp_path):
    edits = {
        "maxWaiting:": "takeover: process.env.TAKEOVER, maxWaiting:",
        "successor:": "links: 'off', successor:",
    }
    with Deployment("Node.js", own_redis, tmp_path, edits) as site:
        running = [site.start(TAKEOVER="fast") for _ in range(2)]
        # The deploy is rolled back halfway, and then completed.
        for variables, replaced in (({}, 0), ({"TAKEOVER": "fast"}, 1), ({}, 0), ({}, 0)):
            running.append(site.start(**variables))
            site.await_members(3)
            site.order()
            stop(running.pop(replaced))
            site.order()
            site.assert_one_job_per_order()
        check = 'interrex check --name billing --url "$REDIS_URL" --expect orders'
        assert site.shell(check).stdout == "no problems\n"
        assert "MISMATCH" not in site.output()
        term = site.client.hget("interrex:{billing.feed.orders}", "term")
        site.client.client_kill_filter(_type="pubsub")  # this would end a fast lease
        time.sleep(2)
        assert site.client.hget("interrex:{billing.feed.orders}", "term") == term
