"""A kubeconfig selects what it selects for kubectl, or is refused with the cause."""

import pytest
from conftest import LIMIT, refused
from kubeconfigs import INVALID, READ, UNSUPPORTED, render
from lease_server import LeaseServer

from interrex import Election


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with LeaseServer(tmp_path_factory.mktemp("kubeconfig")) as server:
        yield server


@pytest.mark.parametrize("case", READ)
def test_it_is_read_as_kubectl_reads_it(server, case):
    text, namespace = READ[case]
    url = server.url(contents=render(text, server.address, server.directory))
    with Election("billing", url=url, start_timeout=LIMIT) as member:
        join = next(it for it in server.requests if f"member-{member.id[:16]}" in it.path)
    assert f"/namespaces/{namespace}/" in join.path
    assert join.token == "mine"


@pytest.mark.parametrize("case", INVALID | UNSUPPORTED)
def test_it_is_refused_with_the_cause(server, case):
    text, words = (INVALID | UNSUPPORTED)[case]
    url = server.url(contents=render(text, server.address, server.directory))
    error = refused("CONFIG", lambda: Election("billing", url=url), words)
    assert "mine" not in str(error)
    assert "20240101" not in str(error)


def test_a_directory_is_no_kubeconfig(tmp_path):
    url = f"kubernetes:?kubeconfig={tmp_path}"
    refused("CONFIG", lambda: Election("billing", url=url), "Is a directory")
