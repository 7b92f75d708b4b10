"""Requests to `interrex run --http` that llhttp's defaults would answer differently."""

from private_servers import eventually

from .command import Place
from .test_http import sidecar

STATUSES = {
    "GET /leader?who=é HTTP/1.1": 200,
    "GET /é HTTP/1.1": 404,
    "GET /leader HTTP/1.1\r\nConnection: upgrade\r\nUpgrade: h2c": 200,
    "GET /leader HTTP/1.1\r\nTransfer-Encoding: chunked\r\nContent-Length: 0": 200,
    "GET /leader HTTP/1.1\r\nHost: localhost\r\nHost: localhost": 400,
    "GET /leader HTTP/1.1\r\nContent-Length: none": 400,
    "GET /leader RTSP/1.0": 400,
    "GET /leader HTTP/0.9": 400,
    "GET  /leader HTTP/1.1": 400,
    "GET http://localhost/leader HTTP/1.1": 400,
    "BREW /leader HTTP/1.1": 405,
    "OPTIONS * HTTP/1.1": 405,
    "CONNECT localhost:1 HTTP/1.1": 405,
    "HELLO": 400,
}


def test_each_request_gets_its_status(tmp_path):
    with sidecar(Place(f"local://{tmp_path}")) as one:
        eventually(one.leads)
        answered = {}
        for head in STATUSES:
            with one.connect() as client, client.makefile("rb") as answer:
                client.sendall(f"{head}\r\n\r\n".encode())
                answered[head] = int(answer.readline().split()[1])
    assert answered == STATUSES
