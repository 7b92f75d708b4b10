"""A resource refuses the write of a leader that was paused between its check and its write."""

import asyncio
import contextlib
import json
import signal
import threading
import urllib.error
import urllib.request

import psycopg
import pytest
import redis
import uvicorn
from conftest import LIMIT, RedisServer, eventually
from uvicorn.lifespan.on import LifespanOn

from interrex import ConfigError, Election, InterrexError, NotLeaderError, Token, fence

INCARNATION = "0123456789abcdef0123456789abcdef"
SET = "return redis.call('SET', KEYS[1], ARGV[1])"
UPDATE = "UPDATE stock SET holds = %s WHERE interrex_fence('stock', %s)"
SWIFT = {"heartbeat": 0.05, "timeout": 0.25}

# It leads, writes, checks, stops itself, and writes again. Its lease has to last until the check.
WRITER = """
    import os, signal, sys
    from interrex import Election, fence
    election = Election(sys.argv[1], url=sys.argv[2], heartbeat=0.05, timeout=2, drain_limit=0)
    {prepare}
    def write(token, value):
        {write}
    election.start()
    with election.lead(timeout=20) as leadership:
        token = leadership.token
        write(token, "old")
        assert leadership.check()
        print("checked", flush=True)
        os.kill(os.getpid(), signal.SIGSTOP)
        try:
            write(token, "stale")
            print("accepted", flush=True)
        except Exception as error:
            print(fence.refusal(error).code, flush=True)
        os._exit(0)
"""
REDIS = {
    "prepare": "import redis; client = redis.Redis.from_url(sys.argv[3])",
    "write": f"""fence.redis.run(client, "stock", token, {SET!r}, ["{{stock}}"], [value])""",
}
SQL = {
    "prepare": "import psycopg; client = psycopg.connect(sys.argv[3], autocommit=True)",
    "write": f"""client.execute({UPDATE!r}, [value, fence.print(token)])""",
}
HTTP = {
    "prepare": "import urllib.request, urllib.error",
    "write": """
        headers = fence.http.headers(token)
        request = urllib.request.Request(sys.argv[3], value.encode(), headers)
        try:
            urllib.request.urlopen(request).close()
        except urllib.error.HTTPError as error:
            raise RuntimeError(error.read().decode().replace('"FENCED"', "FENCED ")) from error
    """.strip(),
}


def of_term(term: int, incarnation: str = INCARNATION) -> Token:
    return Token(term, incarnation)


@pytest.fixture
def paused(programs, own_redis, name):
    """Starts a writer, has another lead in its place and write, and gives the writer's answer."""

    def overtake(parts, where, write):
        program = programs(WRITER.format(**parts), name, own_redis.url, where)
        assert program.line() == "checked"
        eventually(program.is_paused)
        with (
            Election(name, url=own_redis.url, **SWIFT) as successor,
            successor.lead(timeout=LIMIT) as leadership,
        ):
            write(leadership.token)
            program.signal(signal.SIGCONT)
            return program.line()

    return overtake


def test_redis_refuses_a_leader_that_was_paused_before_its_write(paused, own_redis) -> None:
    with redis.Redis.from_url(own_redis.url) as client:

        def write(token: Token) -> None:
            fence.redis.run(client, "stock", token, SET, ["{stock}"], ["new"])

        assert paused(REDIS, own_redis.url, write) == "FENCED"
        assert client.get("{stock}") == b"new"


def test_postgres_refuses_a_leader_that_was_paused_before_its_write(
    paused, shared_postgres
) -> None:
    with psycopg.connect(shared_postgres.url, autocommit=True) as client:
        client.execute(fence.sql.postgres)
        client.execute("CREATE TABLE stock (holds text)")
        client.execute("INSERT INTO stock VALUES ('nothing')")

        def write(token: Token) -> None:
            client.execute(UPDATE, ["new", fence.print(token)])

        assert paused(SQL, shared_postgres.url, write) == "FENCED"
        assert client.execute("SELECT holds FROM stock").fetchall() == [("new",)]


@contextlib.contextmanager
def served(written, **options):
    """A service on a port of its own, which keeps what is posted; gives its address."""

    async def app(scope, receive, send):
        written.append((await receive())["body"].decode())
        await send({"type": "http.response.start", "status": 204, "headers": []})
        await send({"type": "http.response.body"})

    guarded = fence.http.Middleware(app, resource="orders", **options)
    config = uvicorn.Config(guarded, port=0, log_level="critical", lifespan="off", ws="none")
    server = uvicorn.Server(config)
    thread = threading.Thread(target=server.run)
    thread.start()
    try:
        eventually(lambda: server.started)
        port = server.servers[0].sockets[0].getsockname()[1]
        yield f"http://127.0.0.1:{port}/"
    finally:
        server.should_exit = True
        thread.join()


def post(url: str, headers: dict[str, str], body: str = "x") -> tuple[int, dict[str, str]]:
    try:
        with urllib.request.urlopen(urllib.request.Request(url, body.encode(), headers)) as answer:
            return answer.status, {}
    except urllib.error.HTTPError as error:
        with error:
            return error.code, json.loads(error.read())


def test_a_service_refuses_a_leader_that_was_paused_before_its_request(paused) -> None:
    written = []
    with served(written, memory=True) as url:

        def write(token: Token) -> None:
            assert post(url, fence.http.headers(token), "new") == (204, {})

        assert paused(HTTP, url, write) == "FENCED"
    assert written == ["old", "new"]


def test_a_service_says_what_is_wrong_with_the_header() -> None:
    written = []
    with served(written, memory=True) as url:
        status, body = post(url, {})
        assert (status, body["code"]) == (428, "TOKEN")
        for text in ["", "7", "None", f"7-{INCARNATION}x", "9" * 5000, "\u00b2-" + INCARNATION]:
            status, body = post(url, {"interrex-token": text})
            assert (status, body["code"]) == (400, "TOKEN")
            assert "must be a fencing token" in body["message"]
            assert len(body["message"]) < 300
    assert written == []


@pytest.mark.parametrize("where", ["memory", "redis"])
def test_a_service_remembers_the_greatest_token(where: str, own_redis: RedisServer) -> None:
    def options():
        client = redis.asyncio.Redis.from_url(own_redis.url) if where == "redis" else None
        return {"redis": client, "memory": client is None}

    tokens = [of_term(9), of_term(9), of_term(10), of_term(9), of_term(10, "f" * 32)]
    with served([], **options()) as url:
        statuses = [post(url, fence.http.headers(token))[0] for token in tokens]
    assert statuses == [204, 204, 204, 409, 409]
    with served([], **options()) as url:
        status, _ = post(url, fence.http.headers(of_term(9)))
        assert status == (409 if where == "redis" else 204)


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ({}, "as redis. Or pass memory=True"),
        ({"memory": "false"}, "as redis. Or pass memory=True"),
        ({"memory": True, "redis": redis.asyncio.Redis()}, "needs one place"),
        ({"redis": redis.Redis()}, "a client of redis.asyncio"),
        ({"redis": "redis://localhost"}, "a client of redis.asyncio"),
        ({"memory": True, "resource": ""}, "must name what the requests write to"),
    ],
)
def test_a_mistake_in_the_middleware_fails_the_startup(options, cause, capsys) -> None:
    from fastapi import FastAPI  # the other tests also run where it does not load

    app = FastAPI()
    app.add_middleware(fence.http.Middleware, **{"resource": "orders", **options})
    lifespan = LifespanOn(uvicorn.Config(app, log_level="error", ws="none"))
    asyncio.run(lifespan.startup())
    assert lifespan.should_exit
    assert cause in capsys.readouterr().err


def test_clients_of_asyncio_are_awaited(own_redis: RedisServer) -> None:
    async def writes() -> None:
        async with redis.asyncio.Redis.from_url(own_redis.url) as client:
            await fence.redis.run(client, "a", of_term(2), SET, ["{a}"], ["new"])
            with pytest.raises(fence.FencedError, match="has seen a write of term 2") as caught:
                await fence.redis.run(client, "a", of_term(1), SET, ["{a}"], ["stale"])
            assert caught.value.code == "FENCED"
            assert await client.get("{a}") == b"new"

    asyncio.run(writes())


def test_an_error_that_is_no_refusal_stays_what_it_was(own_redis: RedisServer) -> None:
    with redis.Redis.from_url(own_redis.url) as client:
        with pytest.raises(redis.ResponseError, match="Unknown Redis command"):
            fence.redis.run(client, "a", of_term(1), "return redis.call('no_such')")
        client.set(fence.redis.key("b"), "5")
        with pytest.raises(redis.ResponseError, match="holds something else"):
            fence.redis.run(client, "b", of_term(1))


def test_a_token_is_one_text_and_back() -> None:
    assert fence.print(of_term(7)) == f"7-{INCARNATION}"
    assert fence.parse(f"7-{INCARNATION}") == of_term(7)
    for text in ["", "7", f"0-{INCARNATION}", f"7-{INCARNATION}\n", f"{2**53}-{INCARNATION}"]:
        assert fence.parse(text) is None
    with pytest.raises(NotLeaderError):
        fence.print(None)
    for token in [7, "7", (), of_term(0), of_term(1, "x"), of_term(True), (1.5, INCARNATION)]:
        with pytest.raises(ConfigError, match="must be the token of a leadership"):
            fence.print(token)


def test_the_register_is_named_as_in_node() -> None:
    assert fence.redis.key("stock") == "{stock}:interrex:fence"
    assert fence.redis.key("{app}:stock") == "{app}:stock:interrex:fence"
    for resource in ["", "a}b", "{}a"]:
        with pytest.raises(InterrexError, match="must be a Redis key"):
            fence.redis.key(resource)
