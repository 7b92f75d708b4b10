"""Servers of the tests' own, each on a free port and in a private directory, for pytest."""

import contextlib
import http.client
import inspect
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable

LIMIT = 20.0  # seconds; for what takes milliseconds: a hang fails, a slow machine does not


def free_port() -> int:
    return int(subprocess.check_output(pathlib.Path(__file__).parent / "free-port"))


def _text_of(look: Callable[[], object]) -> str:
    try:
        return inspect.getsource(look).strip()
    except TypeError:  # a method of the extension
        return repr(look)


def eventually(look: Callable[[], object], within: float = LIMIT) -> None:
    """Looks less often as the wait gets longer, since some looks start a process."""
    began = time.monotonic()
    while not look():
        waited = time.monotonic() - began
        assert waited < within, f"it did not happen: {_text_of(look)}"
        time.sleep(min(max(waited / 20, 0.005), 0.1))


def suspend(process: subprocess.Popen) -> None:
    """Returns once all threads have stopped: they serve on until one of them takes the signal."""
    process.send_signal(signal.SIGSTOP)
    if sys.platform == "linux":
        with contextlib.suppress(ChildProcessError):  # it has ended, or is the launcher's child
            os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


class RedisServer:
    """A redis-server in a private directory."""

    def __init__(self, directory: pathlib.Path, tls: bool = False, cluster: bool = False) -> None:
        self.directory = directory
        self.port = free_port()
        self.url = f"redis://127.0.0.1:{self.port}"
        self._command = ["redis-server", "--port", str(self.port), "--bind", "127.0.0.1"]
        self._command += ["--save", "", "--dir", str(directory), "--logfile", "log"]
        if tls:  # tests/support/certificates was here
            self.tls_port = free_port()
            self.tls_url = f"rediss://localhost:{self.tls_port}"
            self._command += ["--tls-port", str(self.tls_port), "--tls-auth-clients", "no"]
            self._command += ["--tls-cert-file", "server.pem", "--tls-key-file", "key.pem"]
            self._command += ["--tls-ca-cert-file", "ca.pem"]
        if cluster:  # of this one node
            self.url = f"redis+cluster://127.0.0.1:{self.port}"
            self._command += ["--cluster-enabled", "yes"]
        self.restart()
        if cluster:
            self.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
            eventually(lambda: self.call("SET", "ready", "1") == "+OK")

    def restart(self) -> None:
        """Again on the same port, and empty."""
        self._process = subprocess.Popen(self._command)
        eventually(lambda: self.call("PING") == "+PONG")

    def keep_writes(self) -> None:
        """Restarts it empty. From then on, a restart keeps what it has confirmed."""
        self.kill()
        self._command += ["--appendonly", "yes", "--appendfsync", "always"]
        self.restart()

    def call(self, *words: str) -> str | None:
        """The first line of the answer; None where nobody answers."""
        request = "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words)
        try:
            with socket.create_connection(("127.0.0.1", self.port), timeout=5) as connection:
                connection.sendall(f"*{len(words)}\r\n{request}".encode())
                return connection.makefile("r", newline="\r\n").readline().rstrip()
        except OSError:
            return None

    def freeze(self) -> None:
        suspend(self._process)

    def thaw(self) -> None:
        self._process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def end(self) -> None:
        self.thaw()
        self.kill()


class EtcdServer:
    """An etcd of one member in a private directory."""

    def __init__(
        self, directory: pathlib.Path, *flags: str, tls: bool = False, plain: bool = True
    ) -> None:
        self.directory = directory
        self.port = free_port()
        self.url = f"etcd://127.0.0.1:{self.port}"
        self.peer_port = free_port()
        clients, peers = f"http://127.0.0.1:{self.port}", f"http://127.0.0.1:{self.peer_port}"
        # It ends with whoever started it, and elects itself without waiting for others.
        self._command = [
            "setpriv",
            "--pdeathsig=KILL",
            "etcd",
            "--data-dir",
            str(directory / "data"),
        ]
        self._command += ["--unsafe-no-fsync", "--heartbeat-interval=10", "--election-timeout=100"]
        if tls:  # at a second port, for clients with a certificate
            subprocess.run([pathlib.Path(__file__).parent / "certificates", directory], check=True)
            self.tls_url = f"etcds://127.0.0.1:{free_port()}"
            clients += self.tls_url.replace("etcds:", ",https:")
            self._command += ["--client-cert-auth", "--bcrypt-cost=4"]
            for option, file in (("cert", "server"), ("key", "key"), ("trusted-ca", "ca")):
                self._command.append(f"--{option}-file={directory / file}.pem")
        if not plain:  # the first port answers only /health and /metrics
            health, clients = clients.split(",")
            self._command += ["--listen-metrics-urls", health]
        self._command += ["--listen-client-urls", clients, "--advertise-client-urls", clients]
        self._command += ["--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers]
        self._command += ["--initial-cluster", f"default={peers}", *flags]
        self.restart()

    def restart(self) -> None:
        """Again on the same port, with its data."""
        with (self.directory / "log").open("ab") as log:
            self._process = subprocess.Popen(self._command, stdout=log, stderr=log)
        eventually(self._is_healthy)

    def _is_healthy(self) -> bool:
        assert self._process.poll() is None, (self.directory / "log").read_text()[-8192:]
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=5)
        with (
            contextlib.suppress(OSError, http.client.HTTPException),
            contextlib.closing(connection),
        ):
            connection.request("GET", "/health")
            return connection.getresponse().status == 200
        return False

    def say(self, *words: str) -> str:
        """What etcdctl answers."""
        command = ["etcdctl", f"--endpoints=127.0.0.1:{self.port}", *words]
        said = subprocess.run(command, capture_output=True, text=True)
        assert said.returncode == 0, said.stderr
        return said.stdout.rstrip("\n")

    def add_users(self, *users: str) -> None:
        """From now on it asks who is there: root, or one of these, all by the password "secret"."""
        self.say("role", "add", "elections")
        self.say("role", "grant-permission", "elections", "readwrite", "--prefix=true", "interrex/")
        for user in users:
            self.say("user", "add", user, "--new-user-password", "secret")
            self.say("user", "grant-role", user, "elections")
        self.say("user", "add", "root:secret")
        self.say("auth", "enable")

    def freeze(self) -> None:
        suspend(self._process)

    def thaw(self) -> None:
        self._process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    end = kill


class PostgresServer:
    """A PostgreSQL server in a private directory, by the program that all languages share."""

    program = pathlib.Path(__file__).parent / "private_postgres.py"

    def __init__(self, *arguments: str) -> None:
        # It ends its server when this pipe closes, so also when this process is killed.
        self._process = subprocess.Popen(
            [sys.executable, str(self.program), *arguments],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        where = json.loads(self._line())
        self.port: int = where["port"]
        self.directory: str = where["directory"]
        self.url: str = where["url"]
        self.socket_url: str = where["socketUrl"]
        self.pooler_url: str | None = where["poolerUrl"]
        self._psql: str = where["psql"]

    def _line(self) -> str:
        assert self._process.stdout is not None
        line = self._process.stdout.readline()
        assert line, f"it ended, {self._process.wait()}"
        return line

    def _obey(self, word: str) -> None:
        assert self._process.stdin is not None
        self._process.stdin.write(f"{word}\n")
        self._process.stdin.flush()
        self._line()

    def say(self, sql: str) -> str:
        """What psql answers: columns separated by |, rows by a line feed."""
        command = [self._psql, "-XAtq", "-v", "ON_ERROR_STOP=1", "-h", self.directory]
        command += ["-p", str(self.port), "-U", "postgres", "-c", sql, "postgres"]
        said = subprocess.run(command, capture_output=True, text=True)
        assert said.returncode == 0, said.stderr
        return said.stdout.rstrip("\n")

    def kill(self) -> None:
        """SIGKILL to all of its processes; `restart` brings it back, port and data the same."""
        self._obey("kill")

    def shutdown(self) -> None:
        self._obey("shutdown")

    def restart(self) -> None:
        self._obey("restart")

    def freeze(self) -> None:
        self._obey("freeze")

    def thaw(self) -> None:
        self._obey("thaw")

    def end(self) -> None:
        assert self._process.stdin is not None
        self._process.stdin.close()
        self._process.wait()
        assert self._process.stdout is not None
        self._process.stdout.close()
