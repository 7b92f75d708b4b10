"""A machine's shifted clock must leave alone what goes by the monotonic one."""

import os
import pathlib
import subprocess
import sys
import time

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("python", "support")]

from fleet import shifted_clock
from pages import ROOT

HOUR_S = 3600


def test_a_slow_machine_renews_its_lease(tmp_path):
    command = [ROOT / "build/interrex", "run", "--name", "x", "--url", "memory:"]
    command += ["--heartbeat", "100ms", "--timeout", "2s", "sh", "-c", "sleep 2.5; date +%s"]
    environment = {**os.environ, **shifted_clock(-HOUR_S, tmp_path)}
    ran = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
    assert (ran.returncode, ran.stderr) == (0, "interrex: x: leading\n")
    assert int(ran.stdout) <= time.time() - HOUR_S
