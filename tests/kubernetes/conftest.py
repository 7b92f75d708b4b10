import pytest
from api_server import ApiServer

from .between import Gateway
from .namespace import Namespace


@pytest.fixture(scope="session")
def server(tmp_path_factory):
    server = ApiServer(tmp_path_factory.mktemp("kubernetes"))
    yield server
    server.end()


@pytest.fixture
def place(server, tmp_path):
    with Namespace(server, tmp_path) as place:
        yield place


@pytest.fixture
def gateway(place):
    """Members that come from now on go through it."""
    gateway = place.enter_context(Gateway(place.server))
    place.address = gateway.address
    return gateway
