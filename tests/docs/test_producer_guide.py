"""The programs of docs/guides/bull.md, as printed: three replicas and a worker go through a rolling
deploy, a kill and a frozen leader. test_pages_nest.py runs the guide's unit test.

The only edits turn the links between members off, and bind the web server to the loopback address.
"""

import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
from typing import NamedTuple

import pytest
from conftest import LIMIT, free_port
from pages import PRODUCER_GUIDE, ROOT, blocks_of, producer_files
from redis import Redis

BULL, POSTGRES = "With @nestjs/bull", "On PostgreSQL"
# The section whose diff each case applies.
CASES = {"bullmq": None}
if os.environ.get("INTERREX_TESTS") == "all":
    CASES |= {"bull": BULL, "postgres": POSTGRES}
EDITS = {
    "app.module.ts": ("name: 'mailer'", "links: 'off', name: 'mailer'"),
    "main.ts": ("?? 3000", "?? 3000, '127.0.0.1'"),
}
JOB_KEY = re.compile(r"bull:emails:(\d+|(?:remind|welcome)-[^:]+)")
# Python cannot consume Bull 4's jobs.
BULL_WORKER = """
const queue = new (require('bull'))('emails', process.env.REDIS_URL);
queue.process('*', async (job) => console.log('sending', job.name, job.id, job.data));
process.once('SIGTERM', () => queue.close().then(() => process.exit()));
"""
TYPESCRIPT = {
    "module": "nodenext",
    "target": "es2023",
    "types": ["node"],
    "strict": True,
    "skipLibCheck": True,
    "experimentalDecorators": True,
    "emitDecoratorMetadata": True,
}


class Job(NamedTuple):
    id: str
    name: str
    term: int | None  # of the leader that added it through the fence

    @classmethod
    def of(cls, id, name, options):
        return cls(id, name, json.loads(options).get("interrex", {}).get("term"))


def jobs_in_redis(server):
    with Redis(port=server.port, decode_responses=True) as client:
        keys, reads = client.keys("bull:emails:*"), client.pipeline()
        ids = [found[1] for key in keys if (found := JOB_KEY.fullmatch(key))]
        for id in ids:
            reads.hmget(f"bull:emails:{id}", "name", "opts")
        return sorted(Job.of(id, *fields) for id, fields in zip(ids, reads.execute(), strict=True))


def jobs_in_postgres(server):
    rows = server.say("SELECT id, name, opts FROM bullmq.job WHERE queue = 'emails'")
    return sorted(Job.of(*row.split("|")) for row in rows.splitlines())


def install_fence(server):
    (block,) = (it for it in blocks_of(PRODUCER_GUIDE) if it.language == "sh")
    arguments = re.fullmatch(r'npx interrex (.*) \| psql "\$DATABASE_URL"\n', block.text)[1]
    sql = subprocess.check_output([ROOT / "build/interrex", *arguments.split()], text=True)
    server.say(f"SET search_path = public; {sql}")


def build(files, folder, checks_types):
    """Makes a project with Nest 12's locked packages, which it shares with test_pages_nest.py."""
    locked = ROOT / "nestjs-module/smoke/locked.sh"
    subprocess.run([locked, "../../tests/nest-apps/12"], check=True)
    modules = folder / "node_modules"
    ours = modules / "@interrex/nestjs"  # a copy, so that it finds this Nest
    shutil.copytree(ROOT / "nestjs-module/dist", ours / "dist")
    shutil.copy(ROOT / "nestjs-module/package.json", ours)
    (modules / "interrex").symlink_to(ROOT)
    for package in (ROOT / "tests/nest-apps/12/node_modules").iterdir():
        if "interrex" not in package.name:
            (modules / package.name).symlink_to(package)
    for name, text in files.items():
        if name in EDITS:
            assert text.count(EDITS[name][0]) == 1, name
            text = text.replace(*EDITS[name])
        (folder / name).write_text(text, "utf-8")
    (folder / "package.json").write_text('{ "type": "module" }')
    settings = {
        "compilerOptions": {**TYPESCRIPT, "noCheck": not checks_types},
        "files": ["main.ts"],
    }
    (folder / "tsconfig.json").write_text(json.dumps(settings))
    subprocess.run(["node", modules / "typescript/bin/tsc"], cwd=folder, check=True)


def until(look):
    """Waits for longer than `eventually` does, because a steady lease may have to run out."""
    deadline = time.monotonic() + 30 + LIMIT
    while not (found := look()):
        assert time.monotonic() < deadline, "it did not happen"
        time.sleep(0.2)
    return found


class Process(subprocess.Popen):
    def __init__(self, command, log, variables):
        self.log, self.port = log, free_port()
        variables = {**variables, "PORT": str(self.port), "NO_COLOR": "1", "PYTHONUNBUFFERED": "1"}
        with log.open("w") as output:
            environment = {**os.environ, **variables}
            super().__init__(command, cwd=log.parent, env=environment, stdout=output, stderr=output)

    def output(self):
        return self.log.read_text("utf-8")

    def term(self):
        """The last term in which it has led, or 0."""
        return max(map(int, re.findall(r"now the leader \(term (\d+)", self.output())), default=0)

    def is_frozen(self):
        assert self.poll() is None
        return os.waitid(os.P_PID, self.pid, os.WSTOPPED | os.WNOHANG | os.WNOWAIT) is not None

    def end(self):
        self.kill()
        self.wait()
        print(f"--- {self.log.name}\n{self.output()}")  # pytest shows it after a failure


class Site(contextlib.ExitStack):
    """The processes, and a load balancer that keeps calling each replica in service."""

    def __init__(self, folder, variables, jobs):
        super().__init__()
        self.folder, self.variables, self.jobs = folder, variables, jobs
        self.started, self.serving, self.answers = [], [], []
        self.balancing, self.ended = threading.Lock(), threading.Event()
        self.balancer = threading.Thread(target=self.balance)
        self.balancer.start()
        self.callback(self.end_traffic)

    def start(self, *command):
        process = Process(command, self.folder / f"{len(self.started)}.log", self.variables)
        self.started.append(process)
        self.callback(process.end)
        return process

    def add_replicas(self, count):
        freeze = ROOT / "tests/docs/freeze-in-add.cjs"
        # The run is too short to repay the CPU time of the optimizing compiler.
        replicas = [self.start("node", "--no-opt", "-r", freeze, "main.js") for _ in range(count)]
        for replica in replicas:
            until(lambda it=replica: self.listens(it))
            self.serve(replica)

    def listens(self, replica):
        assert replica.poll() is None
        with contextlib.suppress(ConnectionRefusedError):
            return self.post(replica, "/") == 404

    def post(self, replica, path, timeout=LIMIT):
        connection = http.client.HTTPConnection("127.0.0.1", replica.port, timeout=timeout)
        with contextlib.closing(connection):
            connection.request("POST", path)
            return connection.getresponse().status

    def sign_up(self, replica):
        try:
            self.answers.append(self.post(replica, f"/signups/user{len(self.answers)}"))
        except (OSError, http.client.HTTPException) as error:
            self.answers.append(f"{replica.log.name}: {error!r}")

    def balance(self):
        while not self.ended.wait(0.5):
            with self.balancing:
                for replica in self.serving:
                    self.sign_up(replica)

    def end_traffic(self):
        self.ended.set()
        self.balancer.join()

    def serve(self, replica):
        with self.balancing:
            self.serving.append(replica)
            self.sign_up(replica)

    def withdraw(self, replica):
        with self.balancing:
            self.serving.remove(replica)

    def stop(self, replica):
        self.withdraw(replica)
        replica.terminate()
        assert replica.wait(LIMIT) in (0, -signal.SIGTERM)  # Nest raises the signal again

    def producer(self):
        """Waits until a replica in service has the latest term, and has added a job in it."""

        def find():
            leader = max(self.started, key=Process.term)
            is_ready = leader in self.serving and leader.term() in {it.term for it in self.jobs()}
            return leader if is_ready else None

        return until(find)


@pytest.mark.timeout(400)
@pytest.mark.parametrize("case", CASES)
def test_the_producer_survives_a_deploy_a_kill_and_a_freeze(case, request, tmp_path):
    is_postgres = CASES[case] == POSTGRES
    server = request.getfixturevalue("own_postgres" if is_postgres else "own_redis")
    variables = {"DATABASE_URL" if is_postgres else "REDIS_URL": server.url}
    read = jobs_in_postgres if is_postgres else jobs_in_redis
    if is_postgres:
        variables["INTERREX_URL"] = f"{server.url}?schema=interrex"
        install_fence(server)
    folder = tmp_path / "shop"
    # test_pages_nest.py checks the types of the others, which also compile with BullMQ 5.
    build(producer_files(CASES[case]), folder, checks_types=is_postgres)

    with Site(folder, variables, lambda: read(server)) as site:
        site.add_replicas(3)
        command = ["node", "-e", BULL_WORKER] if case == "bull" else [sys.executable, "worker.py"]
        worker = site.start(*command)

        # The deploy begins with the leader, so that it has at least one handover.
        first = site.producer()
        for old in sorted(site.serving, key=lambda it: it is not first):
            site.add_replicas(1)
            site.stop(old)
            site.producer()

        killed = site.producer()
        site.withdraw(killed)
        killed.kill()
        site.add_replicas(1)

        frozen = site.producer()
        site.withdraw(frozen)
        frozen.send_signal(signal.SIGWINCH)
        until(frozen.is_frozen)
        successor = site.producer()
        refusal = f"term {frozen.term()} may write no more"
        frozen.send_signal(signal.SIGCONT)
        until(lambda: refusal in frozen.output())
        site.serve(frozen)

        # It has survived the rejection, and can lead again.
        for other in [it for it in site.serving if it not in (frozen, successor)]:
            site.stop(other)
        site.stop(successor)
        assert site.producer() is frozen
        site.stop(frozen)
        site.end_traffic()

        jobs = site.jobs()
        assert set(site.answers) == {201}
        assert [job.term for job in jobs if job.name == "welcome"] == [None] * len(site.answers)

        def sent():
            found = re.findall(r"(?m)^sending (\w+) (\S+) ", worker.output())
            return [(id, name) for name, id in found]

        until(lambda: len(sent()) >= len(jobs))
        assert sorted(sent()) == [(job.id, job.name) for job in jobs]
        # The only worker takes one job at a time, in the order in which the store accepted them.
        term_of = {job.id: job.term for job in jobs}
        terms = [term_of[id] for id, name in sent() if name == "remind"]
        assert terms == sorted(terms)
        assert len(set(terms)) >= 5
        worker.terminate()
        assert worker.wait(10 + LIMIT) in (0, -signal.SIGALRM)  # its alarm ends a hanging close()
