"""One tick hangs, throws or kills its process. Its job goes on, and another loses no tick."""

import contextlib
import itertools
import os
import pathlib
import subprocess
import time

import pytest
from stores import STORES

REPLICA = pathlib.Path(__file__).parent / "probes/bad-job.js"
ATTEMPTS = {"hangs": 2, "throws": 3, "kills": 5}
TRIALS = list(itertools.product(STORES, ATTEMPTS))
IS_FULL = os.environ.get("INTERREX_TESTS") == "all"
PERIOD_MS = 500


@pytest.mark.parametrize(("kind", "defect"), TRIALS if IS_FULL else TRIALS[:1])
def test_a_bad_tick_harms_nothing_else(kind, defect, tmp_path):
    def ticks(job):
        path = tmp_path / job
        return [int(line) for line in path.read_text().split()] if path.exists() else []

    def start():
        replica = stack.enter_context(
            subprocess.Popen(["node", REPLICA, server.url, tmp_path, defect])
        )
        stack.callback(replica.kill)
        return replica

    with contextlib.ExitStack() as stack:
        server = kind(tmp_path).server
        stack.callback(server.end)
        replicas, deadline = [start() for _ in range(3)], time.monotonic() + 120
        while len(later := sorted(set(ticks("export")))) < 3 or max(ticks("mail")) < later[2]:
            assert time.monotonic() < deadline
            replicas = [it if it.poll() is None else start() for it in replicas]
            time.sleep(0.05)
    runs, mails = ticks("export"), sorted(set(ticks("mail")))
    assert runs.count(runs[0]) == ATTEMPTS[defect]
    assert mails == list(range(mails[0], mails[-1] + 1, PERIOD_MS))
