"""A shifted clock leaves the monotonic one alone, and a frozen machine writes nothing."""

import os
import pathlib
import select
import signal
import subprocess
import sys
import time

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("python", "support")]

from fleet import has_stopped, shifted_clock
from pages import ROOT

HOUR_S = 3600


def test_a_slow_machine_renews_its_lease(tmp_path):
    command = [ROOT / "build/interrex", "run", "--name", "x", "--url", "memory:"]
    command += ["--heartbeat", "100ms", "--timeout", "2s", "sh", "-c", "sleep 2.5; date +%s"]
    environment = {**os.environ, **shifted_clock(-HOUR_S, tmp_path)}
    ran = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
    assert (ran.returncode, ran.stderr) == (0, "interrex: x: leading\n")
    assert int(ran.stdout) <= time.time() - HOUR_S


WRITERS = """
import os, threading
def write():
    while True:
        os.write(1, b"x")
for _ in range(4):
    threading.Thread(target=write).start()
"""


def test_no_thread_writes_once_a_group_has_stopped():
    command = [sys.executable, "-c", WRITERS]
    with subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True) as process:
        pipe = process.stdout
        try:
            for _ in range(10):
                os.read(pipe.fileno(), 1 << 20)
                assert not has_stopped(process.pid)
                process.send_signal(signal.SIGSTOP)
                while not has_stopped(process.pid):
                    time.sleep(0.001)
                if select.select([pipe], [], [], 0)[0]:
                    os.read(pipe.fileno(), 1 << 20)
                assert not select.select([pipe], [], [], 0.02)[0]
                process.send_signal(signal.SIGCONT)
        finally:
            process.kill()
