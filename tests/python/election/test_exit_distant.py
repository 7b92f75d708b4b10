"""The end of a process hands all of its elections over, also if the store is far away."""

import contextlib
import signal
import time

import pytest
from conftest import eventually
from relay import Relay

from interrex import Election

# Within a test's time, only a release can end a leadership.
PATIENT = {"links": "off", "timeout": 600}

LEADERS = f"""
import sys, time
from interrex import Election
url, name, count, heartbeat = sys.argv[1:]
options = dict({PATIENT}, url=url, heartbeat=float(heartbeat))
elections = [Election(f"{{name}}-{{i}}", **options) for i in range(int(count))]
for election in elections:
    election.start(wait=False)
while not all(election.is_leader() for election in elections):
    time.sleep(0.01)
elections[-1].publish("ready")  # it waits behind what the start has left to send
print("ready")
input()
"""


@pytest.fixture
def leaders(programs, shared_postgres, name):
    """Start leaders behind a relay, and expect successors for all of them at the end."""

    @contextlib.contextmanager
    def start(count, delay_s, heartbeat=5):
        with contextlib.ExitStack() as stack:
            relay = Relay(shared_postgres.port)
            stack.callback(relay.end)
            url = shared_postgres.url.replace(f":{shared_postgres.port}", f":{relay.port}")
            program = programs(LEADERS, url, name, str(count), str(heartbeat))
            assert program.line() == "ready"
            relay.delay_s = delay_s
            yield program
            for i in range(count):
                heir = Election(f"{name}-{i}", url=shared_postgres.url, **PATIENT)
                eventually(stack.enter_context(heir).is_leader)

    return start


@pytest.mark.parametrize(("count", "heartbeat"), [(1, 0.02), (100, 5)])
def test_sigterm_waits_for_a_release_behind_another_request(leaders, count, heartbeat):
    with leaders(count, 0.05, heartbeat) as program:
        time.sleep(0.2)  # for a renewal to be under way
        program.signal(signal.SIGTERM)
        program.finish(-signal.SIGTERM)


def test_an_exit_does_not_wait_for_each_release_in_turn(leaders):
    with leaders(250, 0.05) as program:  # in turn, they would outlast the limit of `finish`
        program.tell("exit")
        program.finish()
