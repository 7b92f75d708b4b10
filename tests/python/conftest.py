"""Real media for the tests: memory, a directory, and servers of our own on free ports."""

import asyncio
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import textwrap
import threading
import uuid
from collections.abc import Callable, Iterator, Sequence

import pytest
from acquaintance import together
from private_servers import (  # noqa: F401 - tests import them from here
    LIMIT,
    EtcdServer,
    PostgresServer,
    RedisServer,
    eventually,
    free_port,
)
from sharing import pytest_collection_modifyitems  # noqa: F401 - pytest finds it here

from interrex import Election, InterrexError, aio
from interrex._supervision import supervisor as _supervisor

ROOT = pathlib.Path(__file__).parents[2]
POSTGRES_MESSAGE_MAX = 5901  # bytes: what is left of a NOTIFY's 8000

# For leaderships that last until somebody ends them: no pause of a busy machine is as long. A crash
# or a closed connection frees them at once.
LASTING = {"profile": "fast", "heartbeat": 0.05, "timeout": 5}
STALL = 10.0  # a progress_timeout that passes only by `Clock.let_pass`


def without_slow_steps(errors: str) -> str:
    """Under -X dev, asyncio logs each step that takes over 100 ms, as any may on a busy machine."""
    return re.sub(r"(?m)^Executing <.*> took [\d.]+ seconds\n", "", errors)


class Program:
    """A Python program of its own, in development mode, with every warning an error."""

    # Ctrl-C interrupts it, though whoever runs the tests may have left it ignored.
    head = "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)\n"

    def __init__(self, code: str, *arguments: str, within: Sequence[str] = ()) -> None:
        command = [*within, sys.executable, "-X", "dev", "-W", "error", "-c"]
        self.process = subprocess.Popen(
            [*command, self.head + textwrap.dedent(code), *arguments],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env={**os.environ, "PYTHONUNBUFFERED": "1"},
        )

    @contextlib.contextmanager
    def _limited(self) -> Iterator[None]:
        """Kills it if this takes too long: what it has to say ends then."""
        overdue = threading.Timer(LIMIT, self.process.kill)
        overdue.daemon = True
        overdue.start()
        try:
            yield
        finally:
            overdue.cancel()

    def line(self) -> str:
        """The next one that it says; empty where it ended instead, or said nothing for too long."""
        assert self.process.stdout is not None
        with self._limited():
            return self.process.stdout.readline().strip()

    def tell(self, line: str) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(f"{line}\n")
        self.process.stdin.flush()

    def signal(self, number: int) -> None:
        self.process.send_signal(number)

    def is_paused(self) -> bool:
        pid = getattr(self.process, "linux_pid", self.process.pid)  # which differ under Wine
        return ") T " in pathlib.Path(f"/proc/{pid}/stat").read_text()

    def finish(self, status: int = 0) -> str:
        """What was left to say on stdout, after an exit with this status and a clean stderr.

        On a busy machine a server may be late for a lock, which the library logs, rightly.
        """
        # Not by communicate(): that looks past what reading lines has taken in already.
        with self._limited():
            out, err = self.process.stdout.read(), self.process.stderr.read()
            assert self.process.wait() == status, err
        lines = without_slow_steps(err).splitlines()
        assert [line for line in lines if "(PostgreSQL 55P03: " not in line] == []
        return out.strip()


def look_around(*elections: Election) -> None:
    """Each sees now who is there: a meta, though the same, brings the table of members with it."""
    for election in elections:
        election.set_meta(election.meta, timeout=LIMIT)


def refused(code, call, *words):
    with pytest.raises(InterrexError) as caught:
        call()
    assert caught.value.code == code
    for word in words:
        assert word in str(caught.value)
    return caught.value


def lose_soon(election):
    """Resigns from outside of the work, which is then over its drain limit."""
    asyncio.get_running_loop().call_later(0.05, election._handle.resign)


class Clock:
    """The supervisors' time, which stands still; their timers look at it often."""

    now = 0.0

    def let_pass(self, seconds=STALL):
        self.now += seconds


@pytest.fixture
def clock(monkeypatch):
    made = Clock()
    monkeypatch.setattr(_supervisor, "now", lambda: made.now)
    monkeypatch.setattr(_supervisor, "_LONGEST_TIMER_S", 0.01)
    return made


class Loop:
    """A loop that runs in a thread of its own."""

    def __init__(self):
        self.loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self.loop.run_forever)
        self._thread.start()

    def __call__(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self.loop).result(LIMIT)

    def close(self):
        self.loop.call_soon_threadsafe(self.loop.stop)
        self._thread.join(LIMIT)
        self.loop.close()


@pytest.fixture(scope="session")
def shared_redis(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RedisServer]:
    server = RedisServer(tmp_path_factory.mktemp("redis"))
    yield server
    server.end()


@pytest.fixture
def own_redis(tmp_path: pathlib.Path) -> Iterator[RedisServer]:
    """For tests that freeze, empty or kill it."""
    server = RedisServer(tmp_path)
    yield server
    server.end()


@pytest.fixture(scope="session")
def shared_postgres() -> Iterator[PostgresServer]:
    server = PostgresServer()
    yield server
    server.end()


@pytest.fixture
def own_postgres() -> Iterator[PostgresServer]:
    server = PostgresServer()
    yield server
    server.end()


@pytest.fixture(scope="session")
def shared_etcd(tmp_path_factory: pytest.TempPathFactory) -> Iterator[EtcdServer]:
    server = EtcdServer(tmp_path_factory.mktemp("etcd"))
    yield server
    server.end()


@pytest.fixture
def own_etcd(tmp_path: pathlib.Path) -> Iterator[EtcdServer]:
    server = EtcdServer(tmp_path)
    yield server
    server.end()


@pytest.fixture(scope="module")
def secure_postgres() -> Iterator[PostgresServer]:
    """TCP takes TLS and a password only; its URL has both."""
    server = PostgresServer("--secure")
    yield server
    server.end()


@pytest.fixture(params=["memory", "local", "redis", "postgres", "etcd"])
def url(request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> str:
    """Every medium."""
    return _url(request, tmp_path)


@pytest.fixture(params=["local", "redis", "postgres", "etcd"])
def shared_url(request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> str:
    """Every medium that processes share."""
    return _url(request, tmp_path)


def _url(request: pytest.FixtureRequest, tmp_path: pathlib.Path, medium: str | None = None) -> str:
    medium = medium or request.param
    if medium in ("redis", "postgres", "etcd"):
        server = request.getfixturevalue(f"shared_{medium}")
        assert isinstance(server, RedisServer | PostgresServer | EtcdServer)
        return server.url
    return f"local://{tmp_path}/elections" if medium == "local" else "memory:"


PLACES = ["memory lease", "memory quorum", "local lease", "redis lease", "redis quorum"]
PLACES += ["postgres lease", "etcd lease"]


@pytest.fixture(params=PLACES)
def place(request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> dict[str, str]:
    """Every medium under every protocol that it has, as options."""
    return _place(request, tmp_path)


@pytest.fixture(params=[place for place in PLACES if "memory" not in place])
def shared_place(request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> dict[str, str]:
    """Those of them that processes share."""
    return _place(request, tmp_path)


def _place(request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> dict[str, str]:
    medium, protocol = request.param.split()
    return {"url": _url(request, tmp_path, medium), "protocol": protocol}


@pytest.fixture
def name() -> str:
    """An election that no other test has."""
    return f"test-{uuid.uuid4().hex[:12]}"


@pytest.fixture
def members(place, name):
    """A leader and two followers that know of each other."""
    with together(
        Election(name, label="first", meta={"number": 1}, **LASTING, **place),
        Election(name, label="second", meta={"number": 2}, **LASTING, **place),
        Election(name, label="third", candidate=False, **LASTING, **place),
    ) as everybody:
        yield everybody


@pytest.fixture
async def losing(name):
    """A member that loses its leadership 0.1 s after it was asked to resign."""
    async with aio.Election(name, url="memory:", drain_limit=0.1, **LASTING) as election:
        yield election


@pytest.fixture
def elsewhere():
    loop = Loop()
    yield loop
    loop.close()


@pytest.fixture
def programs() -> Iterator[Callable[..., Program]]:
    started: list[Program] = []

    def start(code: str, *arguments: str, within: Sequence[str] = ()) -> Program:
        started.append(Program(code, *arguments, within=within))
        return started[-1]

    yield start
    for program in started:
        if program.process.poll() is None:
            program.process.kill()
        program.process.communicate()
