"""Redis by TLS: options in Python's words, and Python's own TLS at work beside it."""

import pathlib
import socket
import ssl
import subprocess

import pytest
from conftest import RedisServer

import interrex
from interrex import ConfigError, Election, ElectionTimeout

CERTIFICATES = pathlib.Path(__file__).parents[2] / "support" / "certificates"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    directory = tmp_path_factory.mktemp("tls")
    subprocess.run([CERTIFICATES, directory], check=True)
    server = RedisServer(directory, tls=True)
    yield server
    server.end()


def test_it_leads(server, name):
    authority = server.directory / "ca.pem"
    plain_url = server.tls_url.replace("rediss:", "redis:")
    with Election(name, url=server.tls_url, tls_ca=authority) as election, election.lead():
        assert interrex.versions["openssl"].startswith("3.")
        with Election(name, url=plain_url, tls=True, tls_ca=authority.read_bytes()) as other:
            assert other.connected


def test_pythons_own_tls_goes_on_beside_it(server, name):
    context = ssl.create_default_context(cafile=server.directory / "ca.pem")
    with Election(name, url=server.tls_url, tls_ca=server.directory / "ca.pem") as election:
        for _ in range(50):
            with (
                socket.create_connection(("localhost", server.tls_port)) as plain,
                context.wrap_socket(plain, server_hostname="localhost") as sealed,
            ):
                sealed.sendall(b"PING\r\n")
                assert sealed.recv(16) == b"+PONG\r\n"
        assert election.connected


def test_a_server_that_nobody_vouches_for_is_refused(server, name):
    election = Election(name, url=server.tls_url, start_timeout=2)
    with pytest.raises(ElectionTimeout, match="an unknown authority"):
        election.start()


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"tls_ca": 7}, "option tls_ca is 7: it must be PEM text, or the path"),
        ({"tls_ca": "/no/such.pem"}, "option tls_ca is '/no/such.pem'"),
        ({"tls": "yes"}, "option tls is 'yes': it must be True or False"),
        ({"url": "memory:", "tls_verify": False}, "option tls_verify .*does not apply to"),
    ],
)
def test_a_mistake_is_named(name, options, words):
    with pytest.raises(ConfigError, match=words):
        Election(name, **{"url": "rediss://localhost", **options})
