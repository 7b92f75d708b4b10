"""The surroundings of examples/tenant-events: Redis, a flow of events, workers and the audit.

Owners, checkpoints and jobs are read from Redis, never from what a worker says.
"""

import collections
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import threading
import time
import zlib

import redis
from pauses import Pauses
from private_servers import RedisServer, eventually
from redis.backoff import NoBackoff
from redis.retry import Retry

ROOT = pathlib.Path(__file__).absolute().parents[2]
PROBES = ROOT / "tests/recipes/probes"
EXAMPLE = ROOT / "examples/tenant-events"
PARTITIONS = 12
# Every partition has a tenant, and some have several.
TENANTS = [f"tenant-{n}" for n in range(6)]
TENANTS += {zlib.crc32(b"other-%d" % n) % PARTITIONS: f"other-{n}" for n in range(99)}.values()
IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
TIMEOUT_MS = 500 if IN_FULL else 1000


class DurableRedis(RedisServer):
    def restart(self) -> None:
        """With its data: the log is written before each reply, and only the process is killed."""
        self._command += ["--appendonly", "yes", "--appendfsync", "no"]
        super().restart()


class Worker:
    def __init__(self, language: str, example: pathlib.Path, url: str, log: pathlib.Path) -> None:
        command = {
            "node": ["node", "--require", PROBES / "tenants.js", example / "worker.mjs"],
            "python": [sys.executable, "-u", PROBES / "tenants.py", example / "worker.py"],
        }[language]
        self.language, self.log = language, log
        with log.open("wb") as output:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", *command],
                env={**os.environ, "REDIS_URL": url, "TIMEOUT_MS": str(TIMEOUT_MS)},
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
        self.pid = self.process.pid

    def is_frozen(self) -> bool:
        return pathlib.Path(f"/proc/{self.pid}/stat").read_text().rpartition(") ")[2][0] == "T"


def position(event_id: str) -> tuple[int, ...]:
    return tuple(map(int, event_id.split("-")))


def audit(events: set[tuple[str, str]], jobs: list[tuple[dict, dict]]) -> dict[str, int]:
    """`jobs` are the data and the origin of each job, in the order of the queue."""
    seen = collections.Counter((data["tenant"], data["id"]) for data, _ in jobs)
    terms, positions, stale, reordered = {}, {}, 0, 0
    for data, origin in jobs:
        election, term = origin["election"], int(origin["term"])
        tenant, at = data["tenant"], position(data["id"])
        assert election == f"tenants/{zlib.crc32(tenant.encode()) % PARTITIONS}"
        stale += term < terms.setdefault(election, term)
        reordered += at < positions.setdefault(tenant, at)
        terms[election], positions[tenant] = max(term, terms[election]), max(at, positions[tenant])
    assert seen.keys() <= events, "a job without an event"
    return {
        "lost": len(events - seen.keys()),
        "doubled": seen.total() - len(seen),
        "stale": stale,
        "reordered": reordered,
    }


class Site:
    def __init__(self, folder: pathlib.Path, example: pathlib.Path = EXAMPLE) -> None:
        self.folder, self.example = folder, example
        self.server = DurableRedis(folder)
        self.redis = redis.Redis(
            "127.0.0.1", self.server.port, decode_responses=True, retry=Retry(NoBackoff(), 1)
        )
        self.redis.sadd("tenants", *TENANTS)
        self.workers: list[Worker] = []
        self.jobs: list[tuple[dict, dict]] = []
        self._kept: list[dict] = []
        self._started = 0
        self._is_over = threading.Event()
        self._producer = threading.Thread(target=self._produce)
        self._producer.start()
        self._seen = self._checkpoints()
        self._pauses = Pauses(self._advanced)

    def _advanced(self) -> list[str]:
        before = self._seen
        with contextlib.suppress(redis.ConnectionError):
            self._seen = self._checkpoints()
        return [tenant for tenant, at in self._seen.items() if at > before[tenant]]

    def _produce(self) -> None:
        while not self._is_over.wait(0.2):
            batch = self.redis.pipeline(transaction=False)
            for tenant in TENANTS:
                batch.xadd(f"events:{tenant}", {"body": f"for {tenant}"})
            with contextlib.suppress(redis.ConnectionError):  # the audit reads the streams
                batch.execute()

    def close(self) -> None:
        self._pauses.stop()
        self._is_over.set()
        self._producer.join()
        for worker in self.workers:
            worker.process.kill()
            worker.process.wait()
        self.redis.close()
        self.server.end()

    def start(self, language: str) -> Worker:
        """Returns once it is a member, and so has its signal handlers."""
        self._started += 1
        log = self.folder / f"{self._started}-{language}.log"
        worker = Worker(language, self.example, self.server.url, log)
        self.workers.append(worker)
        self.wait("a worker joins", lambda: f":{worker.pid}" in str(self._cards()))
        return worker

    def _cards(self) -> dict[str, str]:
        return self.redis.hgetall("interrex:{tenants}:members")

    def _records(self, field: str) -> list[str | None]:
        batch = self.redis.pipeline(transaction=False)
        for partition in range(PARTITIONS):
            batch.hget(f"interrex:{{tenants/{partition}}}", field)
        return batch.execute()

    def owners(self) -> list[int]:
        """Each partition's process id, or 0."""
        return [int(it.rpartition(":")[2]) if it else 0 for it in self._records("label")]

    def _checkpoints(self) -> dict[str, tuple[int, ...]]:
        values = [json.loads(it) for it in self._records("value") if it]
        found = {tenant: position(at) for value in values for tenant, at in value.items()}
        return dict.fromkeys(TENANTS, (0, 0)) | found

    def fenced(self) -> int:
        return self.redis.info("errorstats").get("errorstat_FENCED", {"count": 0})["count"]

    def wait(self, what: str, look) -> None:
        def is_done() -> bool:
            for worker in self.workers:
                assert worker.process.poll() is None, f"it ended: {worker.log.read_text()}"
            time.sleep(0.04)
            return look()

        try:
            eventually(is_done)
        except AssertionError as error:
            for worker in self.workers:
                worker.process.send_signal(signal.SIGQUIT)
            time.sleep(1)
            logs = {worker.pid: str(worker.log) for worker in self.workers}
            error.add_note(f"{what}: owners {self.owners()}, cards {self._cards()}, logs {logs}")
            raise

    def catch_up(self) -> None:
        """Until every event so far is behind a checkpoint."""
        last = {
            tenant: position(event_id)
            for tenant in TENANTS
            for event_id, _ in self.redis.xrevrange(f"events:{tenant}", count=1)
        }
        self.wait(
            "the checkpoints advance",
            lambda: all(at >= last.get(it, (0, 1)) for it, at in self._checkpoints().items()),
        )

    def heal(self) -> None:
        def is_balanced() -> bool:
            owners = self.owners()
            counts = [owners.count(worker.pid) for worker in self.workers]
            return sum(counts) == PARTITIONS and max(counts) - min(counts) <= 1

        self.wait("balance", is_balanced)
        self.catch_up()

    def consume(self) -> None:
        """Takes the waiting jobs, and removes those behind a checkpoint.

        No correct replay needs those. Their ids would hide a former owner's late batch.
        """
        checkpoints = self._checkpoints()
        batch = self.redis.pipeline(transaction=False)
        for job in self.redis.rpop("bull:events:wait", 10**6) or []:
            batch.hmget(f"bull:events:{job}", "data", "opts")
        for text, options in batch.execute():
            data = json.loads(text)
            assert data["body"] == f"for {data['tenant']}"
            self.jobs.append((data, json.loads(options)["interrex"]))
            self._kept.append(data)
        kept, self._kept = self._kept, []
        for data in kept:
            if position(data["id"]) <= checkpoints[data["tenant"]]:
                batch.delete(f"bull:events:{data['tenant']}-{data['id']}")
            else:
                self._kept.append(data)
        batch.execute()

    def stop(self, worker: Worker) -> None:
        worker.process.terminate()
        assert worker.process.wait(20) == -signal.SIGTERM, worker.log.read_text()
        self.workers.remove(worker)

    def finish(self) -> dict[str, int]:
        self.heal()
        self._pauses.stop()
        self._is_over.set()
        self._producer.join()
        self.catch_up()
        for worker in list(self.workers):
            self.stop(worker)
        self.consume()
        events = {(it, at) for it in TENANTS for at, _ in self.redis.xrange(f"events:{it}")}
        counts = audit(events, self.jobs)
        print(f"{len(events)} events: {counts}, {self._pauses}")
        return counts
