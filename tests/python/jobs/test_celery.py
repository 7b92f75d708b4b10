"""Celery beat in processes of its own, on a real broker: many run, one sends."""

import json
import os
import pathlib
import re
import selectors
import signal
import socket
import subprocess
import sys
import threading
from collections import defaultdict

import pytest
from celery import Celery
from conftest import LIMIT, RedisServer, eventually, free_port

from interrex import ConfigError
from interrex.celery import LeaderScheduler

TASKS = 5
POOL_LIMIT = 30 + LIMIT  # seconds; Celery's pool waits 30 for a result that a shutdown overtook
EVERY = 1.5  # seconds; far more than a fail-over takes, so a tick that is sent twice is seen
PROJECT = f"""
import os, time
from celery import Celery
from celery.beat import BeatLazyFunc

app = Celery("project", broker=os.environ["BROKER"])
app.conf.update(
    beat_scheduler="interrex.celery:LeaderScheduler",
    beat_schedule={{
        f"task-{{n}}": {{
            "task": "tell",
            "schedule": {EVERY},
            "args": (n,),
            "kwargs": {{"at": BeatLazyFunc(time.time)}},
        }}
        for n in range({TASKS})
    }},
    interrex_heartbeat=0.1,
    interrex_timeout=0.8,
    interrex_liveness_file=f"alive-{{os.getpid()}}",
)

@app.task(name="tell")
def tell(number, at):
    with open("told", "a") as file:
        print(number, os.getpid(), file=file)
"""


class Wire:
    """A way to a server that can be cut: nothing passes, and nobody is told.

    What was under way then arrives once it is mended, as in a network.
    """

    def __init__(self, port: int) -> None:
        self._server = port
        self._open = threading.Event()
        self._open.set()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"redis://127.0.0.1:{self._listener.getsockname()[1]}/0"
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        other: dict[socket.socket, socket.socket] = {}
        with selectors.DefaultSelector() as waiting:
            waiting.register(self._listener, selectors.EVENT_READ)
            while True:
                for key, _ in waiting.select():
                    self._open.wait()
                    here = key.fileobj
                    assert isinstance(here, socket.socket)
                    if here is self._listener:
                        near = here.accept()[0]
                        far = socket.create_connection(("127.0.0.1", self._server))
                        other.update({near: far, far: near})
                        waiting.register(near, selectors.EVENT_READ)
                        waiting.register(far, selectors.EVENT_READ)
                        continue
                    if here not in other:
                        continue
                    try:
                        other[here].sendall(here.recv(65536) or self._end(here))
                    except OSError:
                        for side in (here, other.pop(here)):
                            other.pop(side, None)
                            waiting.unregister(side)
                            side.close()

    @staticmethod
    def _end(side: socket.socket) -> bytes:
        raise OSError(f"{side} has ended")

    def cut(self) -> None:
        self._open.clear()

    def mend(self) -> None:
        self._open.set()


class Beat:
    def __init__(self, folder: pathlib.Path, broker: str, *command: str) -> None:
        (folder / "project.py").write_text(PROJECT)
        self.log = folder / f"{free_port()}.log"
        command = command or ("beat", "--pidfile=", "-s", self.log.stem)
        self.process = subprocess.Popen(
            [sys.executable, "-m", "celery", "-A", "project", *command, "-l", "info"],
            cwd=folder,
            env={**os.environ, "BROKER": broker},
            stdout=self.log.open("w"),
            stderr=subprocess.STDOUT,
        )
        self.pid = self.process.pid

    def says(self, text: str) -> None:
        eventually(lambda: text in self.log.read_text())

    def end(self) -> None:
        self.process.terminate()
        self.ends()

    def ends(self, within: float = LIMIT) -> None:
        assert self.process.wait(within) == 0, self.log.read_text()
        assert "Traceback" not in self.log.read_text(), self.log.read_text()


class Sent:
    """What stands in the queue: who sent it, which task, and when."""

    def __init__(self, server: RedisServer) -> None:
        self._server = server

    def __call__(self) -> list[tuple[int, int, float]]:
        from redis import Redis

        with Redis(port=self._server.port) as client:
            found = [json.loads(text) for text in reversed(client.lrange("celery", 0, -1))]
        return [self._read(message) for message in found]

    @staticmethod
    def _read(message: dict) -> tuple[int, int, float]:
        import base64

        args, kwargs, _ = json.loads(base64.b64decode(message["body"]))
        sender = message["headers"]["origin"].removeprefix("gen").partition("@")[0]
        return int(sender), args[0], kwargs["at"]

    def a_round_of(self, beat: Beat) -> None:
        """Waits until this beat has sent every task once more."""
        before = sum(sender == beat.pid for sender, _, _ in self())
        eventually(lambda: sum(s == beat.pid for s, _, _ in self()) >= before + TASKS)


@pytest.mark.long
def test_a_beat_that_lost_redis_or_was_paused_sends_nothing_more(own_redis, tmp_path):
    wire = Wire(own_redis.port)
    sent = Sent(own_redis)
    beats = [first := Beat(tmp_path, wire.url)]
    try:
        first.says("this member is now the leader")
        beats.append(second := Beat(tmp_path, own_redis.url))
        second.says("this beat stands by")
        sent.a_round_of(first)

        eventually(lambda: len(sent()) % TASKS == 0)  # a task under way would arrive out of turn
        wire.cut()
        sent.a_round_of(second)
        wire.mend()
        sent.a_round_of(second)
        first.says("is no longer the leader")

        second.process.send_signal(signal.SIGSTOP)
        sent.a_round_of(first)
        second.process.send_signal(signal.SIGCONT)
        sent.a_round_of(first)
        second.says("is no longer the leader")

        first.end()  # which hands over
        beats.append(third := Beat(tmp_path, own_redis.url))
        sent.a_round_of(second)
        third.says(f"this beat stands by, {socket.gethostname()}:{second.pid} leads")
        third.end()
        second.end()
    finally:
        for beat in beats:
            beat.process.kill()

    senders = [sender for sender, _, _ in sent()]
    turns = [s for s, before in zip(senders, [0, *senders], strict=False) if s != before]
    assert turns == [first.pid, second.pid, first.pid, second.pid]
    runs = defaultdict(list)
    for _, task, at in sent():
        runs[task].append(at)
    assert sorted(runs) == list(range(TASKS))
    for times in runs.values():
        pauses = [later - at for at, later in zip(times, times[1:], strict=False)]
        # None twice, and none forgotten: a tick that fell into a fail-over comes right after it.
        assert min(pauses) > EVERY - 0.5, pauses
        assert max(pauses) < EVERY + 2.5, pauses


def test_a_worker_with_a_beat_inside_runs_tasks_and_ends(own_redis, tmp_path):
    workers = [
        Beat(tmp_path, own_redis.url, "worker", "-B", "-c", "2", "-n", name, "-s", name)
        for name in ("one", "two")
    ]
    told = tmp_path / "told"
    try:
        eventually(lambda: told.exists() and len(told.read_text().splitlines()) >= TASKS)
        for worker in workers:
            worker.process.terminate()
        for worker in workers:
            worker.ends(POOL_LIMIT)
    finally:
        for worker in workers:
            worker.process.kill()
    numbers = [int(line.split()[0]) for line in told.read_text().splitlines()]
    assert sorted(numbers[:TASKS]) == list(range(TASKS))


def app(**settings):
    made = Celery("project", broker=settings.pop("broker", "redis://127.0.0.1/0"))
    made.conf.update(settings)
    return made


def test_the_probe_of_the_manual_passes_for_every_beat_that_does_not_hang(own_redis, tmp_path):
    page = (pathlib.Path(__file__).parents[3] / "docs/languages/celery.md").read_text()
    (probe,) = re.findall(r"command: \['sh', '-c', '(.*)'\]", page)

    def passes(beat):
        command = probe.replace("/tmp/beat-alive", f"alive-{beat.pid}")
        return subprocess.run(["sh", "-c", command], cwd=tmp_path).returncode == 0

    beats = [leader := Beat(tmp_path, own_redis.url)]
    try:
        leader.says("this member is now the leader")
        beats.append(standby := Beat(tmp_path, own_redis.url))
        standby.says("this beat stands by")
        for beat in beats:
            os.utime(tmp_path / f"alive-{beat.pid}", (0, 0))
        eventually(lambda: all(map(passes, beats)))
        leader.process.send_signal(signal.SIGSTOP)
        standby.says("this member is now the leader")
        os.utime(tmp_path / f"alive-{leader.pid}", (0, 0))
        Sent(own_redis).a_round_of(standby)
        assert (passes(leader), passes(standby)) == (False, True)
    finally:
        for beat in beats:
            beat.process.kill()
            beat.process.wait()


def test_a_liveness_file_that_cannot_be_written_is_refused(tmp_path):
    app = Celery("shop", broker="redis://127.0.0.1:1")
    app.conf.interrex_liveness_file = tmp_path / "missing/alive"
    with pytest.raises(ConfigError, match=r"interrex_liveness_file is .*missing/alive"):
        LeaderScheduler(app)


def test_its_settings(monkeypatch):
    monkeypatch.delenv("INTERREX_URL", raising=False)
    made = LeaderScheduler(app(), lazy=True)
    assert "'project-beat' at redis://127.0.0.1/0 stopped" in made.info
    made = LeaderScheduler(app(interrex_name="other", interrex_url="memory:"), lazy=True)
    assert "'other' at memory: stopped" in made.info
    with pytest.raises(ConfigError, match="no setting interrex_nmae: is interrex_name meant"):
        LeaderScheduler(app(interrex_nmae="other"), lazy=True)
    with pytest.raises(ConfigError, match="interrex_scheduler is the LeaderScheduler itself"):
        LeaderScheduler(app(interrex_scheduler="interrex.celery:LeaderScheduler"), lazy=True)
    with pytest.raises(ConfigError, match="option heartbeat"):
        LeaderScheduler(app(interrex_heartbeat=0), lazy=True)
    with pytest.raises(ConfigError, match="set interrex_url"):
        LeaderScheduler(app(broker="amqp://localhost"), lazy=True)
    monkeypatch.setenv("INTERREX_URL", "memory:")
    assert "at memory:" in LeaderScheduler(app(broker="amqp://localhost"), lazy=True).info


def test_a_schedule_of_another_kind_once_there_is_a_store(own_redis):
    """Any scheduler of Celery's does the work; here the one that keeps all in memory."""
    own_redis.kill()
    made = LeaderScheduler(
        app(
            broker=own_redis.url,
            interrex_scheduler="celery.beat:Scheduler",
            interrex_start_timeout=0.1,
            beat_schedule={"one": {"task": "tell", "schedule": 1000.0}},
        ),
        max_interval=0.1,
    )
    assert (made.tick(), made.schedule) == (0.0, {})
    own_redis.restart()
    eventually(lambda: made.tick() == 0.0 and "one" in made.schedule)
    made.close()
    made.close()
    assert made.schedule == {}
