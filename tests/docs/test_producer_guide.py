"""The producers of the README and of docs/guides/bull*.md, as printed: three replicas go through a
slow query, a deploy, a kill, a freeze, a lost database and a restart of the queue's store, and each
occurrence of an item gets one job. test_pages_nest.py runs the guide's unit test.

The only edits give addresses, turn the links between members off, limit a job's size, and bind the
web server to the loopback address.
Each replica has its own routes to the servers, on which the faults happen.
"""

import asyncio
import contextlib
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import types
from typing import NamedTuple

import pytest
from conftest import LIMIT, free_port
from pages import PRODUCER_GUIDE, ROOT, applications, producer_files, producer_table
from private_servers import RedisServer, suspend
from redis import Redis, ResponseError
from route import Route

IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
BULL, POSTGRES, LOCK = "With @nestjs/bull", "On PostgreSQL", "A lock in the worker"
BAD_ROW = "A row that fails"
# The sections whose diffs each case applies.
CASES = {"bullmq": [LOCK, BAD_ROW]}
if IN_FULL:
    CASES |= {"bull": [BULL], "postgres": [POSTGRES, BAD_ROW], "python": []}
EDITS = {
    "name: 'mailer'": "links: 'off', name: 'mailer'",
    "name: 'shop-api'": "links: 'off', name: 'shop-api'",
    'Election("mailer"': 'Election("mailer", links="off"',
    'Election("customers"': 'Election("customers", links="off"',
    "?? 3000": "?? 3000, '127.0.0.1'",
    "Redis('redis://localhost',": "Redis(process.env.DATABASE_URL ?? '',",
    "attempts: 5,": "attempts: 5, ...{ sizeLimit: 1000 },",
    "'redis://localhost'": "process.env.REDIS_URL",
}
# The run is too short to repay the CPU time of the optimizing compiler.
NEST = ["node", "--no-opt", "main.js"]
# That of `nest new`, which has no shutdown hooks.
README_MAIN = """
import { NestFactory } from '@nestjs/core';
import { RemindersModule } from './reminders.module.js';
await (await NestFactory.create(RemindersModule)).listen(process.env.PORT ?? 3000);
"""
# The three steps of a pass, as they look on a route.
READ, ADD, MARK = rb"zrangebyscore|FROM reminders", rb"remind-\d", rb"'zrem'|SET queued"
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


def build(files, folder, checks_types):
    """Makes a project with Nest 12's locked packages, without the scheduler: no poll needs it."""
    locked = ROOT / "nestjs-module/smoke/locked.sh"
    subprocess.run([locked, "../../tests/nest-apps/12"], check=True)
    modules = folder / "node_modules"
    ours = modules / "@interrex/nestjs"  # a copy, so that it finds this Nest
    shutil.copytree(ROOT / "nestjs-module/dist", ours / "dist")
    shutil.copy(ROOT / "nestjs-module/package.json", ours)
    (modules / "interrex").symlink_to(ROOT)
    (modules / "@nestjs").mkdir()
    installed = ROOT / "tests/nest-apps/12/node_modules"
    for package in [*installed.iterdir(), *installed.glob("@nestjs/*")]:
        name = package.relative_to(installed).as_posix()
        if "interrex" not in name and name not in ("@nestjs", "@nestjs/schedule"):
            (modules / name).symlink_to(package)
    for name, text in files.items():
        for old, new in EDITS.items():
            text = text.replace(old, new)
        (folder / name).write_text(text, "utf-8")
    (folder / "package.json").write_text('{ "type": "module" }')
    settings = {
        "compilerOptions": {**TYPESCRIPT, "noCheck": not checks_types},
        "files": ["main.ts"],
    }
    (folder / "tsconfig.json").write_text(json.dumps(settings))
    subprocess.run(["node", modules / "typescript/bin/tsc"], cwd=folder, check=True)


def until(look, seconds=30):
    """Waits for longer than `eventually` does, because a steady lease may have to run out."""
    deadline = time.monotonic() + seconds + LIMIT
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

    def end(self):
        self.kill()
        self.wait()
        print(f"--- {self.log.name}\n{self.output()}")  # pytest shows it after a failure


class Site(contextlib.ExitStack):
    """The processes, and a load balancer that keeps calling each replica in service."""

    def __init__(self, folder, variables, jobs, has_signups=True):
        super().__init__()
        self.has_signups = has_signups
        self.folder, self.variables, self.jobs = folder, variables, jobs
        self.started, self.serving, self.answers = [], [], []
        self.balancing, self.ended = threading.Lock(), threading.Event()
        self.balancer = threading.Thread(target=self.balance)
        self.balancer.start()
        self.callback(self.end_traffic)

    def start(self, *command, **variables):
        log = self.folder / f"{len(self.started)}.log"
        process = Process(command, log, self.variables | variables)
        self.started.append(process)
        self.callback(process.end)
        return process

    def start_replica(self):
        return self.start(*NEST)

    def add_replicas(self, count):
        for replica in [self.start_replica() for _ in range(count)]:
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
        while self.has_signups and not self.ended.wait(0.5):
            with self.balancing:
                for replica in self.serving:
                    self.sign_up(replica)

    def end_traffic(self):
        self.ended.set()
        self.balancer.join()

    def serve(self, replica):
        with self.balancing:
            self.serving.append(replica)
            if self.has_signups:
                self.sign_up(replica)

    def withdraw(self, replica):
        with self.balancing:
            self.serving.remove(replica)


class Table:
    """The guide's reminders."""

    def __init__(self, server):
        self.server = server
        server.say(producer_table())

    def insert(self, ids, at):
        rows = ", ".join(f"({id}, 'customer{id % 2}', to_timestamp({at}))" for id in ids)
        self.server.say(
            f"INSERT INTO reminders OVERRIDING SYSTEM VALUE VALUES {rows} "
            "ON CONFLICT (id) DO UPDATE SET due_at = excluded.due_at, queued = false"
        )

    def add_bad_row(self):
        """It is the first that is due, and its job is too large."""
        self.server.say(re.search(r"`(ALTER TABLE .*?)`", (ROOT / PRODUCER_GUIDE).read_text())[1])
        self.server.say(
            "INSERT INTO reminders OVERRIDING SYSTEM VALUE "
            "VALUES (0, repeat('x', 2000), to_timestamp(0))"
        )

    def is_done(self):
        return not self.server.say("SELECT id FROM reminders WHERE NOT queued AND id > 0")


class SortedSet:
    """The README's reminders."""

    def __init__(self, server):
        self.server = server

    def insert(self, ids, at):
        self.server.call("ZADD", "due", *(str(word) for id in ids for word in (at, id)))

    def is_done(self):
        return self.server.call("ZCARD", "due") == ":0"


class Producers(Site):
    """Three replicas, and the faults. Each fault meets a batch of its own."""

    def __init__(self, folder, store, items, command=NEST, has_signups=True):
        self.is_postgres = not isinstance(store, RedisServer)
        variables = {"REDIS_URL": store.url}
        if self.is_postgres:
            variables = {"DATABASE_URL": store.url, "INTERREX_URL": f"{store.url}?schema=interrex"}
        read = jobs_in_postgres if self.is_postgres else jobs_in_redis
        super().__init__(folder, variables, lambda: read(store), has_signups)
        self.store, self.items, self.command = store, items, command
        self.occurrences, self.numbers = set(), itertools.count(1)

    def start_replica(self):
        database = self.enter_context(Route(self.items.server))
        queue = database if self.is_postgres else self.enter_context(Route(self.store))
        replica = self.start(*self.command, DATABASE_URL=database.url, REDIS_URL=queue.url)
        replica.database, replica.queue = database, queue
        return replica

    def listens(self, replica):
        return super().listens(replica) if self.command is NEST else replica.queue.requests

    def leader(self):
        """The replica that makes the next pass."""
        before = {it: it.database.count(READ) for it in self.serving}
        return until(lambda: [it for it in before if it.database.count(READ) > before[it]])[0]

    def make_due(self, batch=None, at=1):
        batch = batch or list(itertools.islice(self.numbers, 4))
        self.occurrences |= {f"remind-{id}-{at}" for id in batch}
        self.items.insert(batch, at)
        return batch

    def interrupt(self, route, step):
        """Holds a pass at this step, with a new batch due."""
        route.hold(step)
        batch = self.make_due()
        until(route.held.is_set)
        return batch

    def finish(self, batch, seconds=30):
        """Waits until all is marked, and returns the terms that added the batch's jobs."""
        until(self.items.is_done, seconds)
        jobs = [job for job in self.jobs() if job.name == "remind"]
        terms = {job.id.removesuffix(".000000"): job.term for job in jobs}
        assert terms.keys() == self.occurrences
        return [terms[f"remind-{id}-1"] for id in batch]

    def adds(self, batch):
        """How often each job was sent. In the queue, its id would hide a repetition."""
        routes = [it.queue for it in self.started if hasattr(it, "queue")]
        return [sum(it.count(rb"remind-%d(?!\d)" % id) for it in routes) for id in batch]

    def stop(self, replica):
        replica.terminate()
        self.await_exit(replica)

    def await_exit(self, replica):
        assert replica.wait(LIMIT) in (0, -signal.SIGTERM)  # it raises the signal again

    def slow_query(self):
        route = self.leader().database
        batch = self.interrupt(route, READ)
        reads = route.count(READ)
        time.sleep(3)  # a timer would begin further passes
        assert route.count(READ) == reads
        route.release()
        self.finish(batch)
        assert self.adds(batch) == [1] * len(batch)

    def fall_due_again(self):
        """One item gets another time between its add and its mark, and all get one afterwards."""
        route = self.leader().database
        batch = self.interrupt(route, MARK)
        (added,) = (id for id in batch if self.adds([id]) == [1])
        self.make_due([added], at=2)
        route.release()
        self.finish(batch)
        self.finish(self.make_due(batch, at=3))

    def deploy(self):
        old = self.leader()
        self.withdraw(old)
        batch = self.interrupt(old.database, MARK)
        old.terminate()
        time.sleep(1)  # a shutdown that did not wait would hand over
        old.database.release()
        self.await_exit(old)
        self.add_replicas(1)
        assert len(set(self.finish(batch))) == 1
        assert self.adds(batch) == [1] * len(batch)

    def kill(self):
        """It dies between an add and its mark, so the successor adds that job again."""
        killed = self.leader()
        self.withdraw(killed)
        batch = self.interrupt(killed.database, MARK)
        killed.kill()
        killed.database.release(is_delivered=False)
        self.add_replicas(1)
        assert len(set(self.finish(batch))) == 2
        assert sorted(self.adds(batch)) == [1, 1, 1, 2]

    def freeze(self):
        """Its add has passed every check in the process, so only the store can refuse it."""
        frozen = self.leader()
        self.withdraw(frozen)
        batch = self.interrupt(frozen.queue, ADD)
        suspend(frozen)
        self.finish(batch)
        frozen.queue.release()
        until(lambda: any(b"may write no more" in it for it in frozen.queue.replies))
        frozen.send_signal(signal.SIGCONT)
        self.serve(frozen)
        return frozen

    def lose_database(self, refusal=None, seconds=30):
        cut_off = self.leader()
        self.withdraw(cut_off)  # on PostgreSQL its routes lose their queue too
        cut_off.database.cut(refusal)
        batch = self.make_due()
        self.finish(batch, seconds)
        assert cut_off.queue.count(rb"remind-%d(?!\d)" % batch[0]) == 0
        cut_off.database.restore()
        self.serving.append(cut_off)

    def restart_store(self):
        route = self.leader().queue
        batch = self.interrupt(route, ADD)
        self.store.kill()
        route.release(is_delivered=False)
        self.store.restart()
        self.finish(batch)

    def go_through_faults(self, **loss):
        self.finish(self.make_due())  # Python sends its first add again, with the script
        self.slow_query()
        self.fall_due_again()
        self.deploy()
        self.kill()
        self.thawed = self.freeze()
        self.lose_database(**loss)

    def end_with_the_thawed_replica(self):
        """It has survived its rejection, and can lead again."""
        assert [it.poll() for it in self.serving] == [None] * 3
        for other in self.serving:
            if other is not self.thawed:
                self.stop(other)
        self.finish(self.make_due())
        self.stop(self.thawed)


@pytest.mark.timeout(600)
@pytest.mark.long
def test_the_producer_of_the_readme_gives_each_item_one_job(own_redis, tmp_path):
    own_redis.keep_writes()
    files = applications()["README.md: A queue producer in NestJS"] | {"main.ts": README_MAIN}
    build(files, tmp_path / "shop", checks_types=True)
    # Five passes time out in over a minute. So the quick run imitates a proxy that has lost its
    # server.
    loss = {"seconds": 300} if IN_FULL else {"refusal": b"-ERR no upstream host\r\n"}
    with Producers(tmp_path / "shop", own_redis, SortedSet(own_redis), has_signups=False) as site:
        site.add_replicas(3)
        site.go_through_faults(**loss)
        site.restart_store()
        site.end_with_the_thawed_replica()
        assert own_redis.call("LLEN", "bull:emails:wait") == f":{len(site.occurrences)}"


@pytest.mark.timeout(400)
@pytest.mark.parametrize("case", CASES)
def test_the_producer_of_the_guide_gives_each_row_one_job(case, own_postgres, request, tmp_path):
    if case == "postgres":
        store = own_postgres
    else:
        store = request.getfixturevalue("own_redis")
        store.keep_writes()
    folder = tmp_path / "shop"
    # test_pages_nest.py checks the types of the others, which also compile with BullMQ 5.
    build(producer_files(*CASES[case]), folder, checks_types=case == "postgres")
    producer = [sys.executable, "producer.py"] if case == "python" else NEST
    consumer = ["node", "-e", BULL_WORKER] if case == "bull" else [sys.executable, "worker.py"]

    table = Table(own_postgres)
    if BAD_ROW in CASES[case]:
        table.add_bad_row()

    with Producers(folder, store, table, producer, producer is NEST) as site:
        site.add_replicas(3)
        worker = site.start(*consumer)
        site.go_through_faults()
        site.end_traffic()
        if BAD_ROW in CASES[case]:  # and no fault has set a good row aside
            assert own_postgres.say("SELECT id FROM reminders WHERE retry_at > 'epoch'") == "0"
            logs = "".join(it.output() for it in site.started)
            assert '(queue "emails", job id "remind-0-0.000000")' in logs

        jobs = site.jobs()
        assert set(site.answers) == ({201} if site.has_signups else set())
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
        # A worker repeats a job whose end a restart has cut off, so it ends before that.
        worker.terminate()
        assert worker.wait(10 + LIMIT) in (0, -signal.SIGALRM)  # its alarm ends a hanging close()

        site.restart_store()
        site.end_with_the_thawed_replica()


def bull_options():
    """The guide's options for Bull 4, as JavaScript that needs `url` and `recovery`."""
    module = producer_files(BULL)["app.module.ts"]
    return re.search(r"(?s)BullModule\.forRoot\((\{.*?\n    \})\)", module)[1]


def test_bull_encrypts_its_password_for_a_tls_url(request, tmp_path):
    subprocess.run([ROOT / "nestjs-module/smoke/locked.sh", "../../tests/nest-apps/12"], check=True)
    subprocess.run([ROOT / "tests/support/certificates", tmp_path], check=True)
    server = RedisServer(tmp_path, tls=True)
    request.addfinalizer(server.end)
    server.call("CONFIG", "SET", "requirepass", "made-up-secret")
    with Route(types.SimpleNamespace(port=server.tls_port, url=server.tls_url)) as route:
        program = f"""
            const [url, recovery] = [process.argv[1], {{}}];
            const options = {bull_options()};
            const queue = new (require('bull'))('emails', url, options); // as @nestjs/bull does
            queue.add({{}}).then(() => queue.close());"""
        subprocess.run(
            ["node", "-e", program, route.url.replace("//", "//:made-up-secret@")],
            cwd=ROOT / "tests/nest-apps/12",
            env={**os.environ, "NODE_EXTRA_CA_CERTS": str(tmp_path / "ca.pem")},
            check=True,
            timeout=LIMIT,
        )
        assert route.count(b"made-up-secret") == 0
    with Redis(port=server.port, password="made-up-secret") as client:
        assert client.llen("bull:emails:wait") == 1


def test_the_python_client_reconnects_after_the_readonly_of_redis_6(own_redis):
    """The script imitates Redis 6, which wraps the error of a script in ERR."""
    refusal = "ERR Error running script: -READONLY You can't write against a read only replica."
    script = "return redis.call('INCR', 'calls') == 2 or redis.error_reply(ARGV[1])"
    names = {}
    exec(producer_files()["connection.py"], names)

    async def call():
        async with names["connect"](own_redis.url) as client:
            first = await client.client_id()
            assert await client.eval(script, 0, refusal)
            assert await client.client_id() != first
            with pytest.raises(ResponseError, match="another error"):
                await client.eval(script, 0, "ERR another error")
            assert await client.get("calls") == "3"

    asyncio.run(call())
