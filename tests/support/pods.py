"""Pods as Kubernetes builds them, without a container engine.

A pod's containers share one network namespace and /dev/shm. Each has its own process and mount
namespaces, and a new root. The network has only loopback, on which relays offer the test's stores.
"""

import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile

from namespaces import permitted_way
from private_servers import eventually
from relay import Relay

ROOT = pathlib.Path(__file__).resolve().parents[2]
POD = 'ip link set lo up; mount -t tmpfs shm /dev/shm; exec "$@"'
# It keeps the namespaces, and hands listening sockets in them to the test.
PAUSE = """
import socket, sys
test = socket.socket(fileno=0)
servers = [socket.create_server(("127.0.0.1", int(port))) for port in sys.argv[1:]]
socket.send_fds(test, [b"up"], [server.fileno() for server in servers])
test.recv(1)
"""
CONTAINER = """
    new=$1; mount -t tmpfs root "$new"; mkdir "$new/proc" "$new/run" "$new/tmp" "$new/var"
    for path in /*/; do
        [ -e "$new$path" ] || { mkdir "$new$path"; mount --rbind "$path" "$new$path"; }
    done
    for path in "$2" "$3"; do mkdir -p "$new$path"; mount --bind "$path" "$new$path"; done
    mount -t proc proc "$new/proc"
    shift 3; exec unshare --root "$new" "$@"
"""


def sidecar_command(name, url):
    """That of the manual's manifest, for another election."""
    page = (ROOT / "docs/start/deploying.md").read_text()
    words = json.loads(re.search(r"args: (\[.*\])", page)[1].replace("'", '"'))
    words = [word.replace("=billing", f"={name}") for word in words]
    return ["env", f"INTERREX_URL={url}", ROOT / "build/interrex", *words]


def is_running(pid):
    """Whether a thread of this process or of a descendant runs, or would wake."""
    for thread in pathlib.Path(f"/proc/{pid}/task").glob("*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            state = (thread / "stat").read_text().rpartition(") ")[2][0]
            if state in "RS" or any(map(is_running, (thread / "children").read_text().split())):
                return True
    return False


class Container(subprocess.Popen):
    def send_signal(self, number):
        if self.poll() is None:
            os.killpg(self.pid, number)

    def process_one(self):
        """Its id outside the container, where the runtime sends its signals."""
        return int(pathlib.Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text())

    @contextlib.contextmanager
    def frozen(self):
        """Waits until all threads have stopped: they serve on until each has taken the signal."""
        self.send_signal(signal.SIGSTOP)
        eventually(lambda: not is_running(self.pid))
        yield
        self.send_signal(signal.SIGCONT)


class Pod(contextlib.ExitStack):
    def __init__(self, volume, *ports, way=None):
        super().__init__()
        self._volume = volume
        self._mount_point = self.enter_context(tempfile.TemporaryDirectory(dir="/tmp"))
        unshare, enter = way or permitted_way()
        near, far = socket.socketpair()
        pause = ["sh", "-ec", POD, "sh", sys.executable, "-Sc", PAUSE, *map(str, ports)]
        with far:
            self._pause = self._spawn("unshare", *unshare, "--mount", *pause, stdin=far)
        self._enter = ["nsenter", "--target", str(self._pause.pid), *enter, "--mount"]
        listeners = socket.recv_fds(self.enter_context(near), 2, len(ports))[1]
        self.relays = [
            Relay(port, socket.socket(fileno=fd)) for port, fd in zip(ports, listeners, strict=True)
        ]
        for relay in self.relays:
            self.callback(relay.end)

    def _spawn(self, *command, stdin=subprocess.PIPE):
        process = self.enter_context(Container(command, stdin=stdin, start_new_session=True))
        self.callback(process.kill)
        return process

    def run_runtime(self, *command):
        """Starts a program that makes a container itself."""
        return self._spawn(*self._enter, *command)

    def run(self, *command):
        """Starts a container, with the command as its process 1."""
        apart = ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--pid", "--kill-child"]
        root = ["sh", "-ec", CONTAINER, "sh", self._mount_point, ROOT, self._volume]
        return self._spawn(*self._enter, *apart, *root, *command)

    def exit_files(self):
        return [*pathlib.Path(f"/proc/{self._pause.pid}/root/dev/shm").glob("interrex-exits-*/*")]

    def exit_watchers(self):
        """Counts the connections that can prove an exit. Their sockets have a lock file's name."""
        inside = pathlib.Path(f"/proc/{self._pause.pid}")
        names = [file.suffix[1:] for file in self.exit_files()]
        accepted = re.findall(r" 03 +[1-9]\d* @interrex/(\w+)", (inside / "net/unix").read_text())
        return sum(name in names for name in accepted)
