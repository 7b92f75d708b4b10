"""Servers that run several workers: whatever loads and forks them, one of all workers leads."""

import contextlib
import os
import pathlib
import signal
import subprocess
import threading
import urllib.request

import celery
import pytest
from conftest import LIMIT, eventually, free_port

from interrex import Election


@pytest.fixture
def serve(name, shared_redis, tmp_path):
    """Starts a server over served.py; it gets the time to end as it is used to."""
    servers = []

    def start(*command, **variables):
        environment = {"ELECTION": name, "STORE": shared_redis.url, "HOME": str(tmp_path)}
        with (tmp_path / command[0]).open("wb") as log:
            servers.append(
                subprocess.Popen(
                    command,
                    cwd=pathlib.Path(__file__).parent,
                    env={**os.environ, **environment, **variables},
                    stdout=log,
                    stderr=log,
                )
            )

    yield start
    for server in servers:
        server.terminate()
    for server in servers:
        assert server.wait(LIMIT) == 0, server.args


def pid(member):
    return int(member.label.rpartition(":")[2])


def test_one_of_all_workers_leads(name, shared_redis, serve, tmp_path):
    port = free_port()

    def ask(path):
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=LIMIT) as answer:
            return int(answer.read())

    with Election(name, url=shared_redis.url, heartbeat=0.05, timeout=2) as election:
        eventually(election.is_leader)
        address = f"-b127.0.0.1:{port}"
        serve("gunicorn", "--preload", "-k", "gevent", address, "-cpython:served", "served:wsgi")
        serve("uvicorn", "--workers", "2", f"--port={free_port()}", "served:asgi")
        serve("celery", "-Aserved:pool", "worker", "--pool=prefork", "-c2", "--without-mingle")

        def workers():
            return {pid(member): member for member in election.members() if not member.is_self}

        eventually(lambda: election.is_leader() and len(workers()) == 5)

        # A greenlet that waits to lead leaves the worker to the other requests.
        led = []
        waits = threading.Thread(target=lambda: led.append(ask("/lead")))
        waits.start()
        greenlets = ask("/")
        assert not led
        election.transfer(workers()[greenlets].id)
        waits.join(LIMIT)
        assert led == [greenlets]
        election.set_eligible(False)  # the leader is killed below

        # Celery exits if a process of its pool dies before it consumes tasks.
        with celery.Celery(broker=shared_redis.url, set_as_current=False) as sender:
            sender.send_task("touch", [str(tmp_path / "done")])
        eventually((tmp_path / "done").exists)

        # The next one is killed: another follows, and the server replaces it.
        eventually(lambda: election.leader and pid(election.leader) not in (greenlets, os.getpid()))
        first = pid(election.leader)
        os.kill(first, signal.SIGKILL)
        eventually(lambda: election.leader and pid(election.leader) != first)
        eventually(lambda: len(workers()) == 5 and first not in workers())


@pytest.mark.long
def test_workers_serve_while_the_store_is_down_and_join_later(
    name, own_redis, shared_redis, serve, tmp_path
):
    def answers(port, path):
        with (
            contextlib.suppress(OSError),
            urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=1) as answer,
        ):
            return answer.status == 200

    own_redis.kill()
    down = {"STORE": own_redis.url, "BROKER": f"{shared_redis.url}/1"}
    wsgi, asgi, done = free_port(), free_port(), tmp_path / "done"
    serve("gunicorn", "--preload", f"-b127.0.0.1:{wsgi}", "-cpython:served", "served:wsgi", **down)
    serve("uvicorn", "--workers=2", f"--port={asgi}", "served:asgi", **down)
    serve("celery", "-Aserved:pool", "worker", "-c1", "--without-mingle", **down)
    with celery.Celery(broker=down["BROKER"], set_as_current=False) as sender:
        sender.send_task("touch", [str(done)])
    eventually(lambda: done.exists() and answers(wsgi, "/") and answers(asgi, "/docs"))
    for server in ("gunicorn", "uvicorn", "celery"):
        log = tmp_path / server
        eventually(lambda log=log: f":{own_redis.port}" in log.read_text())  # the outage

    own_redis.restart()
    with Election(name, url=own_redis.url, candidate=False, heartbeat=0.05, timeout=2) as observer:
        eventually(lambda: observer.leader and len(observer.members()) == 5)
