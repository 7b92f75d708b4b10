"""Requests to launcher.py, from pytest and from the programs that its tests start."""

import json
import os
import socket

SETTING = json.loads(os.environ["INTERREX_TEST_LAUNCHER"])


def send(**request) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", SETTING["port"]))
    line = json.dumps({"token": SETTING["token"], **request}, default=os.fspath)
    connection.sendall(line.encode() + b"\n")
    return connection


def ask(**request) -> dict:
    with send(**request) as connection, connection.makefile() as answer:
        return json.loads(answer.readline())
