"""examples/mqtt-gateway under churn and faults: one connection per tenant, one run per command.

INTERREX_TESTS=all applies 100 faults to 200 tenants, and INTERREX_SEED picks another sequence.
"""

import collections
import contextlib
import os
import pathlib
import random
import re
import signal
import subprocess
import time

import pytest
from gateway_audit import Connections, Request, audit
from gateway_site import EXAMPLE, TIMEOUT_S, Site, is_listening
from private_servers import eventually
from tenant_site import IN_FULL

SEED = int(os.environ.get("INTERREX_SEED", "1"))


def join(site, _):
    site.start()


def kill(site, dice):
    site.kill(dice.choice(site.instances))


def stays_frozen(site, dice):
    site.freeze(dice.choice(site.instances))


def freeze(site, dice):
    """It lasts until the others have connected all of its tenants."""
    victim = dice.choice(site.instances)
    site.freeze(victim)
    site.heal()
    site.resume(victim)


def freeze_until_takeover(site, dice):
    """It resumes between the end of its lease and the end of the takeover."""
    victim = dice.choice(site.instances)
    site.freeze(victim)
    time.sleep(TIMEOUT_S * dice.uniform(1, 2.2))
    site.resume(victim)


def freeze_within_lease(site, dice):
    """It excuses nothing."""
    victim = dice.choice(site.instances)
    victim.process.send_signal(signal.SIGSTOP)
    time.sleep(TIMEOUT_S / 5)
    victim.process.send_signal(signal.SIGCONT)


def deploy(site, _):
    site.heal()  # from here on no failure is excused
    before = len(site.requests)
    for old in list(site.instances):
        site.start()
        site.stop(old)
    assert len(site.requests) > before


def schedule(dice):
    """Shuffled rounds, which keep two to four instances at work."""
    if not IN_FULL:
        yield from (freeze, kill, deploy)
        return
    for _ in range(10):
        hand = [join, join, join, kill, kill, stays_frozen, deploy]
        hand += [freeze, freeze_until_takeover, freeze_within_lease]
        alive = 3
        while hand:
            fault = dice.choice(hand)
            after = alive + (fault is join) - (fault in (kill, stays_frozen))
            if 2 <= after <= 4:
                hand.remove(fault)
                alive = after
                yield fault


@pytest.mark.timeout(800)
def test_each_tenant_has_one_connection_and_each_command_one_run(tmp_path):
    subprocess.run(["tsc", "-p", EXAMPLE], check=True)
    dice, applied = random.Random(SEED), collections.Counter()
    with contextlib.closing(Site(tmp_path, 200 if IN_FULL else 24, SEED)) as site:
        site.open(3 if IN_FULL else 2)
        for fault in schedule(dice):
            if dice.random() < 0.65 or not IN_FULL:
                site.heal()
            else:  # it meets the recovery from the previous fault
                time.sleep(dice.uniform(0, 0.1))
                applied["stacked"] += fault is not deploy
            fault(site, dice)
            applied[fault.__name__] += 1
        violations = site.finish()
        print(f"seed {SEED}: {dict(applied)}, {site.summary()}")
        assert violations == {}
        assert site.connections.counts["taken from a frozen instance"] > 0


LOG_LINES = {
    "connects": "New client connected from 127.0.0.1:4000 as a (p2, c0, k10, u'gateway-{}').",
    "replaced": "Client a already connected, closing old connection.",
    "leaves": "Client a disconnected.",
    "breaks": "Client a closed its connection.",
    "expires": "Client a has exceeded timeout, disconnecting.",
    **{state: f"trial: {state} {{}}" for state in ("killed", "frozen", "resumed")},
}


def judged(log="connects 1", listed="a", status=204, is_disturbed=False, runs=1, terms=(1,)):
    connections = Connections()
    for word, *pid in map(str.split, log.split(", ")):
        connections.read("1700000000: " + LOG_LINES[word].format(*pid))
    request = Request("a", "hello", (204,), status, is_disturbed=is_disturbed)
    data = {"tenant": "a", "body": "hello"}
    jobs = [(data, {"election": "tenants/3", "term": term}) for term in terms]
    return list(audit(connections, set(listed), [request], [("a", "hello")] * runs, jobs))


@pytest.mark.parametrize(
    ("story", "violations"),
    [
        ({"log": "connects 1, leaves, connects 2, breaks, connects 1"}, []),
        ({"log": "connects 1, replaced, connects 2"}, ["connected twice"]),
        ({"log": "connects 1, connects 2"}, ["connected twice"]),
        ({"log": "connects 1, replaced, connects 1"}, ["connected twice"]),
        ({"log": "connects 1, killed 1, replaced, connects 2"}, []),
        ({"log": "connects 1, frozen 1, replaced, connects 2, resumed 1"}, []),
        ({"log": "connects 1, frozen 3, killed 4, replaced, connects 2"}, ["connected twice"]),
        ({"log": "connects 1, frozen 1, resumed 1, replaced, connects 2"}, ["connected twice"]),
        ({"log": "frozen 1, connects 2, resumed 1, replaced, connects 1"}, ["connected twice"]),
        ({"log": "connects 1, expires"}, ["listed but not connected"]),
        ({"listed": ""}, ["removed but connected"]),
        ({"runs": 2}, ["ran twice"]),
        ({"runs": 0, "terms": ()}, ["answered without a run"]),
        ({"status": 504}, ["failed needlessly"]),
        ({"status": 504, "is_disturbed": True}, []),
        ({"status": 503, "is_disturbed": True}, ["refused but ran"]),
        ({"terms": ()}, ["message without a job"]),
        ({"terms": (2, 1)}, ["job from a wrong owner"]),
    ],
)
def test_the_audit_notices_each_way_of_going_wrong(story, violations):
    assert judged(**story) == violations


def test_the_demo_does_what_it_prints_and_ctrl_c_leaves_nothing(tmp_path):
    output = tmp_path / "output"
    with output.open("wb") as file:
        demo = subprocess.Popen(
            # A shell cannot trap a signal that the test runner was started ignoring.
            ["setpriv", "--pdeathsig=KILL", "env", "--default-signal=INT", EXAMPLE / "demo"],
            stdout=file,
            start_new_session=True,
        )
    try:
        eventually(lambda: "Ctrl-C" in output.read_text() or demo.poll() is not None, 90)
        said = output.read_text()
        add, owners, publish, event, jobs, history, remove = re.findall(r"(?m)^  (.*)", said)

        def run(command):
            return subprocess.check_output(command, shell=True, text=True, stderr=subprocess.PIPE)

        assert run(add) + run(publish) + run(event) == ""
        eventually(lambda: run(jobs) == "1\n")
        owner = None

        def is_connected_by_its_owner():
            """Partitions still move just after a start, so the owner may be unknown or change."""
            nonlocal owner
            found = re.fullmatch(r'\{"acme":".*:(\d+)"\}', run(owners))
            owner = found and found[1]
            return owner and f"gateway-{owner}" in run(history).splitlines()[-1]

        eventually(is_connected_by_its_owner)
        assert f"has pid {owner} " in said
        run(remove)
        eventually(lambda: run(history).endswith("Client acme disconnected.\n"))
        assert "already connected" not in run(history)
        os.kill(int(owner), signal.SIGSTOP)
    finally:
        os.killpg(demo.pid, signal.SIGINT)
        demo.wait(60)
    ports = set(map(int, re.findall(r"(?:127\.0\.0\.1:|-p )(\d+)", said)))
    assert [is_listening(port) for port in ports] == [False] * 5
    assert not pathlib.Path(history.split()[-1]).parent.exists()
