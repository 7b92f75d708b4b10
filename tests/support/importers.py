"""Processes of importer.py in one group, judged by the work that their journals show."""

import contextlib
import ctypes
import json
import os
import pathlib
import signal
import subprocess
import sys
import time

# As text, in which tests/windows/wine_hook.py can replace the signals.
PROGRAM = pathlib.Path(__file__).with_name("importer.py").read_text()
# `takeover` selects the fast profile, in older releases too.
PACE = {"takeover": "fast", "heartbeat": 0.2, "timeout": 1}
LIMIT = 60  # seconds: only a hang takes this long


def lock_exclusively(file):
    """Waits for the lock that core/os takes. Closing the file releases it."""
    if sys.platform == "win32":
        import msvcrt

        handle = ctypes.c_void_p(msvcrt.get_osfhandle(file.fileno()))
        exclusive, overlapped = 2, (ctypes.c_uint64 * 4)(0, 0, 1 << 62, 0)
        assert ctypes.windll.kernel32.LockFileEx(handle, exclusive, 0, 1, 0, overlapped)
    else:
        import fcntl

        fcntl.flock(file, fcntl.LOCK_EX)


class Importers:
    def __init__(self, stack, directory, url, partitions):
        self.url, self.count, self.pace = url, partitions, PACE
        self._stack, self._directory = stack, directory
        self._processes = {}

    def add(self, label, quirk="", environment=None, **more):
        options = {"label": label, "url": self.url, "partitions": self.count}
        options |= self.pace | more
        journal = self._directory / f"{label}.journal"  # appends are not atomic on Windows
        command = [sys.executable, "-c", PROGRAM, json.dumps(options), journal, quirk]
        with (self._directory / f"{label}.log").open("w") as log:
            process = subprocess.Popen(command, stdin=subprocess.PIPE, stderr=log, env=environment)
        self._stack.enter_context(process)
        self._stack.callback(process.kill)
        self._processes[label] = process

    def signal(self, number, *labels):
        for label in labels:
            self._processes[label].send_signal(number)

    def freeze(self, *labels):
        self.signal(signal.SIGSTOP, *labels)

    @contextlib.contextmanager
    def frozen_with_lock(self, label, lock):
        """Freezes a member on `local:`, and holds the write lock in its place during the block."""
        with lock.open() as file:
            lock_exclusively(file)
            self.freeze(label)
            if sys.platform != "win32":
                os.waitpid(self._processes[label].pid, os.WUNTRACED)
            yield

    def unblock(self, label):
        """Ends the quirk `blocks`."""
        self._processes[label].stdin.write(b"x")
        self._processes[label].stdin.flush()

    def lines(self, kind, who=None, since=0):
        journals = self._directory.glob("*.journal")
        whole = [line for file in journals for line in file.read_text().split("\n")[:-1]]
        return [
            line
            for line in sorted(map(json.loads, whole), key=lambda line: line["at"])
            if line["kind"] == kind and who in (None, line["who"]) and line["at"] >= since
        ]

    def until(self, look):
        deadline = time.monotonic() + LIMIT
        while not (found := look()):
            assert time.monotonic() < deadline, f"at work: {self.workers(deadline - LIMIT)}"
            time.sleep(0.1)
        return found

    def said(self, who, kind):
        return self.until(lambda: self.lines(kind, who))[-1]

    def workers(self, since):
        """Who last worked on each partition, of those that were worked on since then."""
        return {line["partition"]: line["who"] for line in self.lines("work", since=since)}

    def expect(self, **counts):
        """Waits until every partition is at work, in these shares."""
        since = time.monotonic()
        wanted = sorted(label for label, count in counts.items() for _ in range(count))
        assert len(wanted) == self.count
        self.until(lambda: sorted(self.workers(since).values()) == wanted)

    def expect_among(self, *labels):
        """The same, in any shares."""
        since = time.monotonic()
        self.until(lambda: sum(who in labels for who in self.workers(since).values()) == self.count)

    def assert_no_checkpoint_went_back(self):
        """Each leadership begins at or after the last checkpoint that an earlier one confirmed."""
        work = self.lines("work")
        for begin in self.lines("begin"):
            earlier = [
                line["offset"]
                for line in work
                if line["partition"] == begin["partition"] and line["term"] < begin["term"]
            ]
            assert begin["offset"] >= max(earlier, default=0), begin
