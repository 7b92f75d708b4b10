"""Starts servers and tools on Linux for a test that runs under Wine.

A Windows process can start a Linux program, but gets no pipes, process id or exit status of it. So
the hooks (hook.js, wine_hook.py) ask over a loopback connection instead. A request is one line of
JSON with the token, and so is its answer:

    {"start": argv, "cwd", "log"}   {"pid"}; the connection is its input, with "pipe" its output
    {"run": argv, "cwd", "input"}   {"status", "stdout", "stderr"}
    {"pid", "signal": "SIGSTOP"}    {}
    {"mark", "signal": name|null}   {"pid"} on Linux of the program with that argument, or null
    {"pid", "wait": seconds|null}   {"status"}, which is null while it runs
"""

import contextlib
import json
import os
import pathlib
import re
import secrets
import signal
import socketserver
import subprocess
import sys
import threading

from freeze import freeze

PROGRAMS = ["redis-server", "setpriv", "etcdctl", "psql", "openssl", "promtool", "base64"]
PROGRAMS += ["git", "free-port", "certificates", "private_postgres.py"]
PROGRAMS += ["mariadbd", "mariadb-install-db", "redis-cli", "pg_dump", "pg_restore"]


def process_with(mark: str) -> int:
    """Wine does not tell a Windows process its Linux process id."""
    assert re.fullmatch("mark-[0-9a-f]{32}", mark), mark
    for file in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if mark.encode() in file.read_bytes().split(b"\0"):
                return int(file.parent.name)
    raise ProcessLookupError(mark)


class Launcher(socketserver.ThreadingTCPServer):
    """Serves one test file; whatever that left running ends with the block."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, prefix: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.token = secrets.token_hex(16)
        self.prefix = prefix
        self.children: dict[int, subprocess.Popen] = {}
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_) -> None:
        self.shutdown()
        self.server_close()
        for child in self.children.values():
            if child.args[0] != sys.executable:  # private_postgres.py ends with its input
                child.kill()
            child.wait()

    def setting(self) -> dict:
        return {"port": self.server_address[1], "token": self.token, "programs": PROGRAMS}

    def on_linux(self, word: str) -> str:
        """Translate the Windows path that a word ends in, as in --file=C:\\name."""
        found = re.fullmatch(r"(|.*=)([A-Za-z]:)\\(.*)", word)
        if not found:
            return word
        drive = (self.prefix / "dosdevices" / found[2].lower()).resolve()
        return found[1] + str(drive / found[3].replace("\\", "/"))


class Request(socketserver.StreamRequestHandler):
    rbufsize = 0  # what follows the request is the program's

    def handle(self) -> None:
        asked = json.loads(self.rfile.readline())
        if not secrets.compare_digest(asked["token"], self.server.token):
            return
        if "start" in asked:
            self.start(asked)
        elif "run" in asked:
            how = {"input": asked.get("input") or "", "capture_output": True, "text": True}
            done = subprocess.run(**self.command(asked["run"], asked), **how)
            self.answer(status=done.returncode, stdout=done.stdout, stderr=done.stderr)
        elif "mark" in asked:
            pid = None
            with contextlib.suppress(ProcessLookupError):
                pid = process_with(asked["mark"])
                if asked["signal"] == "SIGSTOP":
                    freeze(pid, self.server.prefix)
                elif asked["signal"]:
                    os.kill(pid, signal.Signals[asked["signal"]])
            self.answer(pid=pid)
        elif "signal" in asked:
            self.server.children[asked["pid"]].send_signal(signal.Signals[asked["signal"]])
            if asked["signal"] == "SIGSTOP":  # its threads serve on until one takes the signal
                with contextlib.suppress(ChildProcessError):
                    os.waitid(os.P_PID, asked["pid"], os.WSTOPPED | os.WEXITED | os.WNOWAIT)
            self.answer()
        else:
            child = self.server.children[asked["pid"]]
            with contextlib.suppress(subprocess.TimeoutExpired):
                child.wait(asked["wait"])
            self.answer(status=child.returncode)

    def command(self, words: list[str], asked: dict) -> dict:
        words = [self.server.on_linux(word) for word in words]
        if os.path.basename(words[0]) not in PROGRAMS:
            raise ValueError(f"{words[0]} is no program of the tests")
        if words[0].endswith(".py"):
            words.insert(0, sys.executable)
        return {"args": words, "cwd": asked.get("cwd") and self.server.on_linux(asked["cwd"])}

    def start(self, asked: dict) -> None:
        command = self.command(asked["start"], asked)
        with open(self.server.on_linux(asked.get("log") or os.devnull), "ab") as log:
            child = subprocess.Popen(
                **command,
                stdin=self.connection,
                stdout=subprocess.PIPE if asked.get("pipe") else log,
                stderr=None if asked.get("pipe") else log,
            )
        self.server.children[child.pid] = child
        self.answer(pid=child.pid)
        with contextlib.suppress(OSError):
            for line in child.stdout or ():
                self.wfile.write(line)
        child.wait()  # setpriv --pdeathsig ends the program with this thread

    def answer(self, **fields) -> None:
        with contextlib.suppress(OSError):  # the test has ended
            self.wfile.write(json.dumps(fields).encode() + b"\n")
