"""SIGTERM to a busy server: requests and tasks finish, leader work drains, then resources close."""

import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import celery
import pytest
from conftest import LIMIT, eventually, free_port

WORKER = "celery -Adrained:app worker --without-mingle --without-gossip"
SERVERS = {  # the command, and how many it serves at once
    "uvicorn": ("uvicorn --port={port} drained:app", 4),
    "gunicorn": (
        "gunicorn --preload --threads=4 -b127.0.0.1:{port} -cpython:drained drained:app",
        4,
    ),
    "prefork": (f"{WORKER} -Pprefork -c1", 1),
    "threads": (f"{WORKER} -Pthreads -c4", 4),
}


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.mark.parametrize("server", SERVERS)
@pytest.mark.share("uvicorn", "prefork")
def test_a_warm_shutdown_fails_nothing(server, name, shared_redis, tmp_path):
    (command, count), port = SERVERS[server], free_port()
    steps, log = tmp_path / "steps", tmp_path / "log"
    steps.touch()
    variables = {"SERVER": server, "STORE": shared_redis.url, "ELECTION": name}
    path = os.pathsep.join([str(pathlib.Path(__file__).parent), *sys.path])
    with log.open("w") as output:
        process = subprocess.Popen(
            [sys.executable, "-m", *command.format(port=port).split()],
            cwd=tmp_path,
            env={**os.environ, **variables, "HOME": str(tmp_path), "PYTHONPATH": path},
            stdout=output,
            stderr=output,
            start_new_session=True,
        )

    def send(_):
        if command.startswith("celery"):
            with celery.Celery(broker=shared_redis.url, set_as_current=False) as sender:
                sender.send_task("serve", queue=name)
        else:
            eventually(lambda: is_listening(port))
            urllib.request.urlopen(f"http://127.0.0.1:{port}", timeout=LIMIT).close()

    try:
        eventually(lambda: "leading" in steps.read_text())
        with ThreadPoolExecutor(count) as pool:
            sent = pool.map(send, range(count))
            eventually(lambda: steps.read_text().count("begun") == count)
            if server == "prefork":
                # At shutdown, Celery forgets a task whose start its main process has not yet heard
                # of. The child then waits 30 s for its result to be read, before any hook runs.
                eventually((tmp_path / "accepted").exists)
            process.terminate()
            (tmp_path / "signalled").touch()
            list(sent)
        assert process.wait(LIMIT) in (0, -signal.SIGTERM)  # uvicorn raises the signal again
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        print(log.read_text(), steps.read_text())
    assert steps.read_text().split()[1 + count :] == ["served"] * count + ["drained", "closed"]
    assert "Traceback" not in log.read_text()
