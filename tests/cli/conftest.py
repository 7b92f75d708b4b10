"""Servers of the tests' own."""

import pathlib
from collections.abc import Iterator

import pytest
from private_servers import EtcdServer, PostgresServer, RedisServer
from sharing import pytest_collection_modifyitems  # noqa: F401 - pytest finds it here


@pytest.fixture
def redis(tmp_path: pathlib.Path) -> Iterator[RedisServer]:
    server = RedisServer(tmp_path)
    yield server
    server.end()


@pytest.fixture(scope="session")
def etcd(tmp_path_factory: pytest.TempPathFactory) -> Iterator[EtcdServer]:
    server = EtcdServer(tmp_path_factory.mktemp("etcd"))
    yield server
    server.end()


@pytest.fixture(scope="session")
def postgres() -> Iterator[PostgresServer]:
    server = PostgresServer()
    yield server
    server.end()
