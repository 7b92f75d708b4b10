"""The programs of the production page and of the producer's guide continue through the failovers
of a managed Redis, beside workers that block on their queues. Each case prints its resume times.

The cases mostly wait for timeouts, so they run at the same time.
"""

import collections
import contextlib
import json
import os
import re
import subprocess
import sys
import threading
import time
import uuid

import pytest
from managed_redis import READONLY, SILENT, ManagedRedis
from pages import ROOT, producer_files, producer_table
from redis import RedisError
from test_producer_guide import BULL, Process, Site, build, bull_options, jobs_in_redis, until
from test_production import PROGRAMS, Deployment

pytestmark = pytest.mark.timeout(400)

IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
RESUMES_WITHIN = 30  # seconds
SEQUENCES = [(READONLY, READONLY, SILENT, SILENT)]
if IN_FULL:
    SEQUENCES += [(SILENT, SILENT, READONLY, READONLY)]
each_sequence = pytest.mark.parametrize("kinds", SEQUENCES, ids=lambda it: f"{it[0]}-first")

LINKS_OFF = {
    "NestJS": {"successor:": "links: 'off', successor:"},
    "Node.js": {"successor:": "links: 'off', successor:"},
    "FastAPI": {"successor=": 'links="off", successor='},
    "Celery": {"interrex_successor=": 'interrex_links="off", interrex_successor='},
}
NODE_SETTINGS = re.compile(r"(?s)retryStrategy:.*?socketTimeout: \w+,")
PYTHON_SETTINGS = re.compile(r"(?s)client = Redis\.from_url\(.*?\n    \)")

# A feed recovers without the queue's settings, so only the application's own adds can test them.
# Each instance adds through the plain queue, and the leader also through a fenced view.
NODE_ADDS = """
async function keepAdding(name, add, mayAdd = () => true) {
  for (let n = 0; ; await setTimeout(500)) {
    if (!mayAdd()) continue;
    const jobId = `${name}-${process.pid}-${n++}`;
    await add(name, {}, { jobId, removeOnComplete: false }).then(
      () => console.log('added', jobId),
      (error) => console.log('rejected', jobId, error.code ?? error.message),
    );
  }
}
"""
PYTHON_ADDS = """
async def keep_adding(name, add, may_add=lambda: True):
    for n in range(10_000):
        await asyncio.sleep(0.5)
        if may_add():
            job_id = f"{name}-{os.getpid()}-{n}"
            try:
                await add(name, {}, {"jobId": job_id, "removeOnComplete": False})
                print(f"added {job_id}\\n", end="")
            except Exception as error:
                print(f"rejected {job_id} {error!r}\\n", end="")
"""
OWN_ADDS = {
    "NestJS": {
        "@Injectable()": f"{NODE_ADDS}@Injectable()",
        "    queue.on(": "    void keepAdding('plain', queue.add.bind(queue));\n    queue.on(",
    },
    "Node.js": {
        "await election.start": NODE_ADDS
        + """const view = election.fence(queue);
keepAdding('plain', queue.add.bind(queue));
const addBulk = (name, data, opts) => view.addBulk([{ name, data, opts }]);
keepAdding('fenced', addBulk, () => election.isLeader());
await election.start"""
    },
    "FastAPI": {
        "def to_jobs": f"{PYTHON_ADDS}def to_jobs",
        "        yield\n": """        view = election.fence(queue)
        def add_bulk(name, data, opts):
            return view.addBulk([{"name": name, "data": data, "opts": opts}])
        adding = asyncio.gather(
            keep_adding("plain", queue.add),
            keep_adding("fenced", view.add, election.is_leader),
            keep_adding("bulk", add_bulk, election.is_leader),
        )
        yield
""",
    },
}
OWN_JOBS = {
    "NestJS": ["plain"],
    "Node.js": ["plain", "fenced"],
    "FastAPI": ["plain", "fenced", "bulk"],
}

# These print what the guide's Python worker prints.
PRINT_JOB = "async (job) => console.log('sending', job.name, job.id, JSON.stringify(job.data))"
NODE_WORKER = """
const connection = { url: process.env.REDIS_URL, %(settings)s };
new (require('bullmq').Worker)('%(queue)s', %(handler)s, { connection })
  .on('error', (error) => console.log(error.message));
"""
BULL_WORKER = """
const [url, recovery] = [process.env.REDIS_URL, { %(settings)s }];
new (require('bull'))('%(queue)s', url, %(bull_options)s)
  .on('error', (error) => console.log(error.message))
  .process('*', %(handler)s);
"""


def node_worker(queue, program=NODE_WORKER):
    settings = NODE_SETTINGS.search(PROGRAMS["Node.js"].text)[0]
    parts = {"settings": settings, "bull_options": bull_options(), "handler": PRINT_JOB}
    return ["node", "-e", program % {"queue": queue, **parts}]


def python_worker(queue):
    files = producer_files()
    program = files["worker.py"].replace("from connection import connect", files["connection.py"])
    return [sys.executable, "-c", program.replace('"emails"', repr(queue))]


def sent_by(worker):
    """The name, id and data of each job that it has handled."""
    return re.findall(r"(?m)^sending (\w+) (\S+) (.*)\n", worker.output())


@pytest.fixture
def managed(tmp_path):
    with ManagedRedis(tmp_path) as service:
        yield service


@contextlib.contextmanager
def repeating(step):
    ended = threading.Event()

    def repeat():
        while not ended.wait(0.5):
            step()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def go_through_failovers(managed, kinds, counts):
    """`counts` returns how much each part has done so far. Every part has to resume in time."""
    until(lambda: all(counts().values()))
    for kind in kinds:
        managed.fail_over(kind)
        began, before, resumed = time.monotonic(), counts(), {}
        while len(resumed) < len(before) and time.monotonic() - began < RESUMES_WITHIN:
            time.sleep(0.25)
            for part, count in counts().items():
                if count > before[part] + 1:  # the first may have begun before the failover
                    resumed.setdefault(part, round(time.monotonic() - began, 1))
        print(f"seconds after a {kind} failover: {resumed}")
        assert resumed.keys() == before.keys()


class Shop(Deployment):
    """Two instances of a block that has a feed."""

    def __init__(self, section, managed, folder, edits):
        super().__init__(section, managed, folder, LINKS_OFF[section] | edits)
        self.managed, self.workers = managed, {}

    def __enter__(self):
        self.instances = [self.start(), self.start()]
        return self

    def add_worker(self, name, command):
        variables = {"REDIS_URL": self.url}
        self.workers[name] = Process(command, self.folder / f"{name}.log", variables)
        self.callback(self.workers[name].end)

    def order(self):
        client = self.managed.client
        with contextlib.suppress(RedisError):  # the primary has just changed
            client.xadd("orders", {"order": client.xlen("orders")})

    def added(self):
        """Counts jobs by name. BullMQ's events include those that it has since removed."""
        events = self.managed.client.xrange("bull:invoices:events")
        return collections.Counter(it["name"] for _, it in events if it["event"] == "added")

    def counts(self, *names):
        added = self.added()
        handled = {name: len(sent_by(worker)) for name, worker in self.workers.items()}
        return {name: added[name] for name in names} | handled

    def assert_one_job_per_order(self):
        client = self.managed.client
        orders = client.xlen("orders")
        until(lambda: self.added()["invoice"] >= orders)
        # If the answer that gave a worker its job was lost, that job stays active for a minute.
        # So stored jobs count too. They are read first, because a worker prints, then removes.
        ids = [it["jobId"] for _, it in client.xrange("bull:invoices:events") if "name" in it]
        jobs = [(*client.hmget(f"bull:invoices:{id}", "name", "data"), id) for id in ids]
        jobs += [(name, data, id) for it in self.workers.values() for name, id, data in sent_by(it)]
        data_of = {id: data.replace("'", '"') for name, data, id in jobs if name == "invoice"}
        assert sorted(int(json.loads(it)["order"]) for it in data_of.values()) == [*range(orders)]
        assert self.added()["invoice"] == orders
        assert [it.poll() for it in self.instances] == [None, None]


@each_sequence
@pytest.mark.parametrize("section", OWN_JOBS)
@pytest.mark.share("FastAPI-readonly-first")
def test_a_block_and_its_workers_resume(section, kinds, managed, tmp_path):
    with Shop(section, managed, tmp_path, OWN_ADDS[section]) as shop:
        shop.add_worker("node-worker", node_worker("invoices"))
        shop.add_worker("python-worker", python_worker("invoices"))
        with repeating(shop.order):
            go_through_failovers(managed, kinds, lambda: shop.counts("invoice", *OWN_JOBS[section]))
        shop.assert_one_job_per_order()

        confirmed = re.findall(r"(?m)^added (\S+)\n", shop.output())
        assert [id for id in confirmed if not managed.client.exists(f"bull:invoices:{id}")] == []
        assert "rejected plain" not in shop.output()
        shop.run_job("billing")
        shop.printed("billed")


@each_sequence
@pytest.mark.parametrize("section", OWN_JOBS)
@pytest.mark.long
def test_a_feed_resumes_without_the_settings(section, kinds, managed, tmp_path):
    settings, default = (NODE_SETTINGS, "")
    if section == "FastAPI":
        settings, default = (PYTHON_SETTINGS, "client = url")
    edits = {settings.search(PROGRAMS[section].text)[0]: default}
    with Shop(section, managed, tmp_path, edits) as shop:
        with repeating(shop.order):
            go_through_failovers(managed, kinds, lambda: shop.counts("invoice"))
        shop.assert_one_job_per_order()


@each_sequence
# A busy worker first notices a failover when it acknowledges a task, and an idle one when it polls.
@pytest.mark.parametrize("task_seconds", [0.1, 1], ids=["idle", "busy"])
@pytest.mark.long
def test_celery_resumes(task_seconds, kinds, managed, tmp_path):
    edits = LINKS_OFF["Celery"] | {
        "sleep(0.1)": f"sleep({task_seconds})",
        "crontab(hour=3, minute=0)": "1.0",
        # Tasks that were fetched before a failover must not count as resumed work.
        'timezone="UTC"': 'timezone="UTC", worker_concurrency=1, worker_prefetch_multiplier=1',
    }
    with Deployment("Celery", managed, tmp_path, edits) as site:
        beats = [site.start(), site.start()]
        workers = [site.start(command=1)]

        def supervise():  # as the page requires, because a worker exits when Redis is demoted
            if workers[-1].poll() is not None:
                workers.append(site.start(command=1))

        def counts():
            output = site.output()
            return {"beat": output.count("Sending due task"), "worker": output.count("] billed")}

        with repeating(supervise):
            go_through_failovers(managed, kinds, counts)
        print(f"the worker was restarted {len(workers) - 1} times")
        assert not re.search("Couldn't ack.*Timeout", site.output())
        assert [beat.poll() for beat in beats] == [None, None]


@each_sequence
@pytest.mark.parametrize("library", ["bullmq", "bull"] if IN_FULL else ["bullmq"])
def test_the_producer_and_its_workers_resume(library, kinds, managed, own_postgres, tmp_path):
    own_postgres.say(producer_table())
    own_postgres.say(
        "INSERT INTO reminders (customer, due_at) SELECT 'ada', now() + n * interval '0.5 s' "
        "FROM generate_series(1, 800) AS n"
    )
    variables = {"REDIS_URL": managed.url, "DATABASE_URL": own_postgres.url}
    folder = tmp_path / "shop"
    build(producer_files(*[BULL] if library == "bull" else []), folder, checks_types=False)
    with Site(folder, variables, lambda: jobs_in_redis(managed.primary)) as site:
        site.end_traffic()  # it calls the replicas in turn, so their timeouts would add up
        site.add_replicas(2)
        if library == "bull":
            workers = {"node-worker": site.start(*node_worker("emails", BULL_WORKER))}
        else:
            workers = {
                "node-worker": site.start(*node_worker("emails")),
                "python-worker": site.start(sys.executable, "worker.py"),
            }

        def counts():
            added = collections.Counter(job.name for job in site.jobs())
            handled = {name: len(sent_by(worker)) for name, worker in workers.items()}
            return {name: added[name] for name in ("remind", "welcome")} | handled

        answers = {f"user{n}": status for n, status in enumerate(site.answers)}

        def sign_up(replica):
            user = uuid.uuid4().hex
            answers[user] = None  # remains if the request fails
            answers[user] = site.post(replica, f"/signups/{user}", RESUMES_WITHIN)

        first, second = site.serving
        with repeating(lambda: sign_up(first)), repeating(lambda: sign_up(second)):
            go_through_failovers(managed, kinds, counts)
        assert set(answers.values()) == {201}
        welcomed = {job.id for job in site.jobs() if job.name == "welcome"}
        assert welcomed == {f"welcome-{user}" for user in answers}
        assert [process for process in site.started if process.poll() is not None] == []


# With these, a job lasts until the file "released" exists.
NODE_HOLDS = (
    "JSON.stringify(job.data))",
    """JSON.stringify(job.data)) ?? new Promise((done) =>
  setInterval(() => require('fs').existsSync('released') && done(), 100))""",
)
PYTHON_HOLDS = (
    "job.data)\n",
    """job.data)
    while not os.path.exists("released"):
        await asyncio.sleep(0.1)
""",
)
ADD_JOB = """
const [library, url] = process.argv.slice(1);
const { Queue } = require('bullmq');
const options = { connection: { url } };
const queue = library === 'bull' ? require('bull')('emails', url) : new Queue('emails', options);
queue.add('welcome', {}).then(() => process.exit());
"""


@pytest.mark.parametrize("kind", ["bull", "bullmq", "python"])
@pytest.mark.share("bullmq")
def test_a_worker_resumes_if_its_connections_time_out_in_turn(kind, managed, tmp_path):
    """It finishes a job on one silent connection, and then waits for the next on the other."""
    subprocess.run([ROOT / "nestjs-module/smoke/locked.sh", "../../tests/nest-apps/12"], check=True)
    (tmp_path / "node_modules").symlink_to(ROOT / "tests/nest-apps/12/node_modules")
    if kind == "python":
        (*command, program), holds = python_worker("emails"), PYTHON_HOLDS
    else:
        template = BULL_WORKER if kind == "bull" else NODE_WORKER
        (*command, program), holds = node_worker("emails", template), NODE_HOLDS
    assert program.count(holds[0]) == 1
    command.append(program.replace(*holds))

    def add_job():
        library = "bull" if kind == "bull" else "bullmq"
        subprocess.run(["node", "-e", ADD_JOB, library, managed.url], cwd=tmp_path, check=True)

    worker = Process(command, tmp_path / "worker.log", {"REDIS_URL": managed.url})
    managed.callback(worker.end)
    until(lambda: managed.client.info("clients")["blocked_clients"])
    add_job()
    until(lambda: sent_by(worker))

    managed.fail_over(SILENT)
    began = time.monotonic()
    (tmp_path / "released").touch()
    until(lambda: managed.client.zcard("bull:emails:completed"))
    add_job()
    until(lambda: len(sent_by(worker)) == 2)
    seconds = time.monotonic() - began
    print(f"seconds after a silent failover: {seconds:.1f}")
    assert seconds < RESUMES_WITHIN
