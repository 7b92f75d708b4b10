"""Credentials that change: a function says who connects, and elections go on through it."""

import asyncio
import time
from collections.abc import Iterator

import pytest
from conftest import LASTING, LIMIT, RedisServer, eventually

from interrex import ConfigError, Credentials, Election, aio


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RedisServer]:
    server = RedisServer(tmp_path_factory.mktemp("redis"))
    yield server
    server.end()


def allow(server: RedisServer, user: str) -> None:
    assert server.call("ACL", "SETUSER", user, "on", f">{user}'s", "~*", "&*", "+@all") == "+OK"


def test_a_leadership_outlives_its_credentials(server: RedisServer, name: str) -> None:
    for user in ("first", "second"):
        allow(server, user)
    user = "first"
    asked = []

    def credentials() -> Credentials:
        asked.append(user)
        return Credentials(user, f"{user}'s", expires_in=1)

    with Election(name, url=server.url, credentials=credentials, **LASTING) as election:
        with election.lead(LIMIT) as leadership:
            user = "second"
            eventually(lambda: asked.count("second") == 2)  # so the first of them has logged in
            server.call("ACL", "DELUSER", "first")  # and whoever is connected as that one
            time.sleep(0.3)
            assert leadership.token == election.token
        assert election.metrics()["reconnects"] == 0
    count = len(asked)
    time.sleep(1.5)
    assert len(asked) <= count + 1  # one that was under way


def test_a_function_that_fails_is_told_and_asked_again(server: RedisServer, name: str) -> None:
    allow(server, "late")
    answers = [("late", "late's"), ("late", "wrong"), "late", None]

    def credentials() -> tuple[str, str]:
        answer = answers.pop() if len(answers) > 1 else answers[0]
        if answer is None:
            raise OSError("the vault is sealed")
        return answer  # type: ignore[return-value]

    election = Election(name, url=server.url, credentials=credentials)
    events = election.events(timeout=0)
    with election:
        errors = [event.error for event in events if event.kind == "error" and event.error]
    assert [error.code for error in errors] == ["AUTH"]  # one trouble
    assert str(errors[0]) == "credentials: OSError: the vault is sealed"
    assert len(answers) == 1


def test_a_coroutine_is_awaited_by_the_loop_of_the_election(server: RedisServer, name: str) -> None:
    allow(server, "async")

    async def take_part() -> None:
        loop = asyncio.get_running_loop()

        async def credentials() -> Credentials:
            assert asyncio.get_running_loop() is loop
            return Credentials("async", "async's")

        async with (
            aio.Election(name, url=server.url, credentials=credentials) as election,
            election.lead(LIMIT),
        ):
            pass

    asyncio.run(take_part())


def test_what_would_do_nothing_is_refused(name: str) -> None:
    with pytest.raises(ConfigError, match="credentials .* has no authentication") as refused:
        Election(name, url="memory:", credentials=lambda: Credentials("a", "b"))
    assert refused.value.option == "credentials"
    with pytest.raises(ConfigError, match="it must be a function") as refused:
        Election(name, url="memory:", credentials=("a", "secret"))  # type: ignore[arg-type]
    assert "secret" not in str(refused.value)
    with pytest.raises(
        ConfigError, match="stall_limit is 3: it cannot be combined with credentials"
    ):
        Election(name, url="redis://a", credentials=lambda: Credentials("a", "b"), stall_limit=3)
