"""FastAPI under its real servers: of all workers one leads, whatever starts and ends them."""

import asyncio
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import time
import types
import urllib.error
import urllib.request

import httpx
import pytest
from conftest import LASTING, LIMIT, STALL, Election, eventually, free_port
from fastapi import Depends, FastAPI
from prometheus_client import CollectorRegistry

from interrex import ConfigError, aio, current
from interrex.fastapi import leader_only, lifespan
from interrex.metrics import Collector

APPLICATION = """
import contextlib, os
from typing import Annotated
from fastapi import Depends, FastAPI
from interrex import aio
from interrex.fastapi import leader_only, lifespan

election = aio.Election("web")

async def job(leadership):
    with open("jobs", "a") as file:
        print(os.getpid(), ready, file=file)

@contextlib.asynccontextmanager
async def own(app):
    global ready
    ready = "ready"
    yield {"own": "state"}
    ready = "gone"

app = FastAPI(lifespan=lifespan(election, job, within=own))

@app.get("/")
async def lead(leadership: Annotated[aio.Leadership, Depends(leader_only(election))]):
    return {"pid": os.getpid(), "term": leadership.term}
"""


class Server:
    """An application in a folder, its server, and somebody who observes the election."""

    def __init__(self, folder: pathlib.Path, url: str, *command: str) -> None:
        self.folder = folder
        self.port = free_port()
        (folder / "web.py").write_text(APPLICATION)
        self._log = folder / "log"
        self._process = subprocess.Popen(
            [sys.executable, "-m", *(word.format(port=self.port) for word in command)],
            cwd=folder,
            env={**os.environ, "INTERREX_URL": url, "PYTHONWARNINGS": "ignore"},
            stdout=self._log.open("w"),
            stderr=subprocess.STDOUT,
        )
        self.observer = Election("web", url=url, candidate=False)

    def __enter__(self) -> Server:
        self.observer.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.observer.stop()
        self._process.terminate()
        try:
            assert self._process.wait(LIMIT) == 0, self._log.read_text()
        finally:
            self._process.kill()
        assert "Traceback" not in self._log.read_text(), self._log.read_text()

    def workers(self) -> list[str]:
        """The labels of those who take part."""
        return [member.label for member in self.observer.members() if not member.is_self]

    def jobs(self) -> list[str]:
        path = self.folder / "jobs"
        return path.read_text().splitlines() if path.exists() else []

    def ask(self) -> tuple[int, dict, str | None]:
        """One request, on a connection of its own, so that any worker may get it."""
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/", timeout=LIMIT) as answer:
                return 200, json.load(answer), None
        except urllib.error.HTTPError as error:
            with error:
                return error.code, json.load(error)["detail"], error.headers["Retry-After"]

    def has(self, workers: int) -> None:
        """Waits until so many take part, and one of them leads and has begun its job."""
        eventually(lambda: len(self.workers()) == workers and self.observer.leader and self.jobs())


SERVERS = {
    "uvicorn": ["uvicorn", "web:app", "--port", "{port}", "--workers", "3"],
    "gunicorn": ["gunicorn", "web:app", "-b", "127.0.0.1:{port}", "-w", "3", "--preload"],
}
SERVERS["gunicorn"] += ["-k", "uvicorn.workers.UvicornWorker"]


@pytest.mark.parametrize("command", SERVERS.values(), ids=SERVERS)
@pytest.mark.share("uvicorn")
def test_of_three_workers_one_leads(command, shared_redis, tmp_path):
    shared_redis.call("FLUSHALL")
    with Server(tmp_path, shared_redis.url, *command) as server:
        server.has(workers=3)
        leader = server.observer.leader
        answers = {}
        eventually(lambda: answers.update([(a := server.ask())[:1] + (a,)]) or len(answers) == 2)
        assert leader.label.endswith(f":{answers[200][1]['pid']}")
        assert (answers[503][1]["leader"], answers[503][2]) == (leader.id, "1")
        assert leader.id in answers[503][1]["message"]
        assert server.jobs() == [f"{answers[200][1]['pid']} ready"]


def test_a_reload_leaves_nobody_behind(shared_redis, tmp_path):
    shared_redis.call("FLUSHALL")
    command = ["uvicorn", "web:app", "--port", "{port}", "--reload", "--reload-delay", "0.05"]
    with Server(tmp_path, shared_redis.url, *command) as server:
        for reloads in range(3):
            eventually(lambda reloads=reloads: len(server.jobs()) == reloads + 1)
            server.has(workers=1)
            pid = server.jobs()[-1].split()[0]
            eventually(lambda pid=pid: server.observer.leader.label.endswith(f":{pid}"))
            assert server.workers() == [server.observer.leader.label]
            (tmp_path / "web.py").write_text(APPLICATION + f"\n# {reloads}\n")
    assert len({job.split()[0] for job in server.jobs()}) >= 3


async def test_an_application_serves_though_the_store_is_away():
    election = aio.Election("web", url=f"redis://127.0.0.1:{free_port()}")
    application = FastAPI(lifespan=lifespan(election))

    @application.get("/", dependencies=[Depends(leader_only(election))])
    def lead() -> None:
        raise AssertionError

    async def refusal() -> str:
        transport = httpx.ASGITransport(application)
        async with httpx.AsyncClient(transport=transport, base_url="http://here") as client:
            answer = await client.get("/")
        assert answer.status_code == 503
        assert answer.json()["detail"]["leader"] is None
        return answer.json()["detail"]["message"]

    assert "has not started" in await refusal()
    async with application.router.lifespan_context(application):
        while election.id is None:  # the lifespan starts it beside the application
            await asyncio.sleep(0.01)
        assert "no leader is known" in await refusal()
    assert election.role == "stopped"


async def test_a_job_that_fails_is_done_again(caplog, name):
    election = aio.Election(name, url="memory:", **LASTING)
    terms = []
    done = asyncio.Event()

    async def job(leadership):
        terms.append(leadership.term)
        if len(terms) < 3:
            raise ValueError("not yet")
        done.set()

    @contextlib.asynccontextmanager
    async def own(application):
        yield {"own": "state"}

    application = FastAPI(lifespan=lifespan(election, job, within=own))
    async with application.router.lifespan_context(application) as state:
        assert state == {"own": "state"}
        await asyncio.wait_for(done.wait(), LIMIT)
        assert election.is_leader()
    assert terms == [terms[0]] * 3, "a lone worker restarts it"
    assert caplog.text.count("the leader's job raised ValueError('not yet'); restarting") == 2


async def test_a_job_that_is_not_awaited_is_called_once_and_said(caplog, name):
    election = aio.Election(name, url="memory:", **LASTING)
    calls = []
    application = FastAPI(lifespan=lifespan(election, calls.append))
    async with application.router.lifespan_context(application):
        async with asyncio.timeout(LIMIT):
            while "write it as async def" not in caplog.text:
                await asyncio.sleep(0.01)
        assert election.is_leader()
    assert len(calls) == 1


@pytest.mark.parametrize("is_early", [True, False])
async def test_a_job_that_returns_is_logged_if_it_still_leads(caplog, name, is_early):
    election = aio.Election(name, url="memory:", **LASTING)
    began = asyncio.Event()

    async def job(leadership):
        began.set()
        while not (is_early or leadership.draining):
            await asyncio.sleep(0.01)

    application = FastAPI(lifespan=lifespan(election, job))
    async with application.router.lifespan_context(application), asyncio.timeout(LIMIT):
        await began.wait()
        while is_early and not caplog.text:
            await asyncio.sleep(0.01)
    assert caplog.text.count("has returned while this worker still leads") == is_early


def test_what_is_no_election_of_asyncio_is_refused(name):
    with pytest.raises(TypeError, match=r"aio\.Election, not interrex\._election\.Election"):
        lifespan(Election(name, url="memory:"))
    with pytest.raises(TypeError, match=r"leader_only\(\) .* not builtins\.str"):
        leader_only("web")


async def test_a_job_that_awaits_a_cancelled_task_is_restarted_after_a_delay(name):
    election = aio.Election(name, url="memory:", **LASTING)
    starts = []
    done = asyncio.Event()

    async def job(leadership):
        starts.append(time.monotonic())
        if len(starts) < 3:
            cancelled = asyncio.create_task(asyncio.Event().wait())
            cancelled.cancel()
            await cancelled
        done.set()

    application = FastAPI(lifespan=lifespan(election, job))
    async with application.router.lifespan_context(application):
        await asyncio.wait_for(done.wait(), LIMIT)
        registry = CollectorRegistry()
        registry.register(Collector())
        assert registry.get_sample_value("interrex_work_failures_total", {"name": name}) == 2
    assert starts[1] - starts[0] >= 0.24
    assert starts[2] - starts[1] >= 0.49


async def test_a_job_that_stalls_is_restarted_in_the_same_leadership(caplog, name, clock):
    election = aio.Election(name, url="memory:", **LASTING)
    terms, done = [], asyncio.Event()

    async def job(leadership):
        terms.append(leadership.term)
        if len(terms) == 1:
            clock.let_pass()
            await asyncio.Event().wait()
        done.set()

    with pytest.raises(ConfigError, match="progress_timeout"):
        lifespan(election, job, progress_timeout=0)
    application = FastAPI(lifespan=lifespan(election, job, progress_timeout=STALL))
    async with application.router.lifespan_context(application):
        await asyncio.wait_for(done.wait(), LIMIT)
    assert terms == [terms[0]] * 2
    assert caplog.text.count("the leader's job made no progress for 10 s") == 1


async def test_an_observer_with_a_job_says_so_once_and_serves(caplog, name):
    election = aio.Election(name, url="memory:", candidate=False, **LASTING)
    application = FastAPI(lifespan=lifespan(election, asyncio.sleep))
    async with application.router.lifespan_context(application), asyncio.timeout(LIMIT):
        while "cannot run the job" not in caplog.text:
            await asyncio.sleep(0.01)
    assert caplog.text.count("cannot run the job") == 1


async def test_a_route_of_the_leader_knows_its_leadership(name):
    async with aio.Election(name, url="memory:", **LASTING) as election:
        term, app = (await election.wait_leader(LIMIT)).term, FastAPI()
        app.get("/", dependencies=[Depends(leader_only(election))])(
            lambda: current().leadership.term
        )
        async with httpx.AsyncClient(transport=httpx.ASGITransport(app)) as client:
            assert (await client.get("http://app/")).json() == term


async def test_a_lifespan_logs_any_failure_to_join(name, caplog):
    def restore():
        raise OSError("the state is unreadable")

    transport = types.SimpleNamespace(send=print, persist=print, restore=restore)
    election = aio.Election(name, url="host:a?self=a", transport=transport)
    async with lifespan(election)(FastAPI()):
        expected = "will never lead: the state is unreadable"
        await asyncio.to_thread(eventually, lambda: expected in caplog.text)
