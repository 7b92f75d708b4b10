"""A standby that has missed a dead leader's last renewals does not wait a whole lease more."""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import time

from fleet import shifted_clock
from private_servers import RedisServer

LEASE_S = 4
MEMBER = f"""
import sys
from interrex import Election

options = {{"profile": "steady", "links": "off", "heartbeat": 0.2, "timeout": {LEASE_S}}}
with Election("late", url=sys.argv[1], **options) as election:
    print("started", flush=True)
    with election.lead():
        print(repr(election.history()), flush=True)
        sys.stdin.read()
"""


def test_a_standby_whose_clock_is_an_hour_behind_goes_by_the_advance_of_the_beat(tmp_path):
    with contextlib.ExitStack() as stack:
        server = RedisServer(tmp_path)
        stack.callback(server.end)

        def start(offset_s):
            member = subprocess.Popen(
                [sys.executable, "-c", MEMBER, server.url],
                cwd=pathlib.Path(__file__).with_name("probes"),
                env={**os.environ, **shifted_clock(offset_s, tmp_path)},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                text=True,
            )
            stack.enter_context(member)
            stack.callback(member.kill)
            assert member.stdout.readline() == "started\n"
            return member

        leader = start(0)
        assert "leads term" in leader.stdout.readline()
        standby = start(-3600)
        standby.send_signal(signal.SIGSTOP)
        time.sleep(1.5)  # renewals that the standby misses
        leader.kill()
        time.sleep(LEASE_S)
        standby.send_signal(signal.SIGCONT)
        assert "claims: its lease has run out" in standby.stdout.readline()
