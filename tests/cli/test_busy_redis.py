"""A Redis that runs a script accepts connections, in the kernel, but reads nothing from them."""

import socket
import subprocess

from .command import PROGRAM


def test_a_server_that_reads_nothing_is_not_suspected_of_using_tls():
    with socket.socket() as server:
        server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)  # less than the greeting
        server.bind(("127.0.0.1", 0))
        server.listen()
        url = f"redis://127.0.0.1:{server.getsockname()[1]}"
        words = ["run", "--url", url, "--name", "busy", "--heartbeat", "100ms", "--", "true"]
        with subprocess.Popen(["timeout", "30", PROGRAM, *words], stderr=subprocess.PIPE) as member:
            said = next((line for line in member.stderr if b"timed out" in line), b"")
            member.terminate()
    assert said.endswith(b"timed out; the server may be busy with a script or a slow command\n")
