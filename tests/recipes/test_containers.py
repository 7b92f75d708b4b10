"""Every kind of work through faults, with each replica in a network namespace of its own.

As between containers, only a replica's own sidecar can prove its death. The namespaces have no
route to anything but each other. INTERREX_TESTS=all uses the full lease of 15 s, and adds a freeze
and a crash loop.
"""

import contextlib
import itertools
import json
import os
import signal
import subprocess
import time

import pytest
from namespaces import HOST, SWITCH, permitted_way
from pods import sidecar_command
from private_servers import eventually
from work_journal import REPLICA, WorkJournal

IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
TIMING = {} if IN_FULL else {"heartbeat": 200, "timeout": 3000}
LEASE_S = 15 if IN_FULL else 3
STORE = "10.0.0.254"


class Site:
    def __init__(self, folder, stack, has_sidecars):
        self.has_sidecars, self.sidecars = has_sidecars, {}
        self._stack, self._numbers = stack, itertools.count(1)
        self.journal, self.replicas = WorkJournal(folder / "journal"), {}
        unshare, enter = permitted_way()
        self._switch = self._spawn("unshare", *unshare, "sh", "-ec", SWITCH)
        assert self._switch.stdout.readline() == b"up\n"
        self._enter = ["nsenter", "--target", str(self._switch.pid), *enter]
        # Without a fixed hardware address, a bridge takes that of a port, which may vanish.
        self.at_switch("ip link set switch address 02:00:00:00:00:01")
        self.at_switch(f"ip address add {STORE}/24 dev switch")
        self.at_switch("ip link set lo up")
        settings = ["--bind", STORE, "--protected-mode", "no", "--dir", folder, "--logfile", "log"]
        self._spawn(*self._enter, "redis-server", *settings)

    def _spawn(self, *command):
        command = ["setpriv", "--pdeathsig=KILL", *command]
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._stack.enter_context(process)
        self._stack.callback(process.kill)
        return process

    def at_switch(self, line):
        subprocess.run([*self._enter, *line.split()], check=True, stdout=subprocess.DEVNULL)

    def fed_positions(self):
        script = """
            local found = {}
            for id = 1, redis.call('GET', 'bull:exact:id') do
                found[id] = redis.call('HGET', 'bull:exact:' .. id, 'data')
            end
            return found"""
        command = [*self._enter, "redis-cli", "-h", STORE, "EVAL", script, "0"]
        return list(map(int, subprocess.check_output(command).split()))

    def expect_exact_feed(self):
        fed = len(self.fed_positions())
        eventually(lambda: len(self.fed_positions()) > fed, 2 * LEASE_S)
        positions = self.fed_positions()
        assert positions == list(range(1, len(positions) + 1))

    def start(self):
        label = str(next(self._numbers))
        options = json.dumps({"url": f"redis://{STORE}", "label": label, **TIMING})
        place = ["unshare", "--net", "sh", "-ec", HOST, "sh", label, str(self._switch.pid)]
        program = ["sh", "-c", 'echo up; exec "$@"', "sh", "node", REPLICA, self.journal.path]
        self.replicas[label] = self._spawn(*self._enter, *place, *program, options)
        assert self.replicas[label].stdout.readline() == b"up\n"
        self.at_switch(f"ip link set port{label} master switch up")
        if self.has_sidecars:
            beside = ["nsenter", "--target", str(self.replicas[label].pid), *self._enter[3:]]
            self.sidecars[label] = self._spawn(
                *beside, *sidecar_command("shop", f"redis://{STORE}")
            )
        return label

    def await_work(self):
        """Until all work goes on, and is spread over just the healthy replicas."""
        since_s = time.monotonic()

        def is_spread():
            time.sleep(0.2)
            return set(self.journal.workers(since_s).values()) == set(self.replicas)

        eventually(is_spread, 120)


def crash_and_reset(site, label):
    site.replicas.pop(label).kill()
    time.sleep(LEASE_S * 0.8)
    for kind in ("pubsub", "normal"):
        site.at_switch(f"redis-cli -h {STORE} CLIENT KILL TYPE {kind}")


def lost_network(site, label):
    del site.replicas[label]
    site.at_switch(f"ip link set port{label} nomaster")


def freeze(site, label):
    site.replicas.pop(label).send_signal(signal.SIGSTOP)


def crash_loop(site, label):
    for _ in range(4):
        site.replicas.pop(label).kill()
        label = site.start()
        time.sleep(LEASE_S * 2 / 3)
    site.replicas.pop(label).kill()


def crash_with_its_sidecar(site, label):
    site.sidecars[label].kill()
    site.replicas.pop(label).kill()


def crash_beside_a_frozen_sidecar(site, label):
    site.sidecars[label].send_signal(signal.SIGSTOP)
    site.replicas.pop(label).kill()
    site.await_work()
    site.sidecars[label].send_signal(signal.SIGCONT)  # its report comes a lease late


@pytest.mark.timeout(800)
@pytest.mark.parametrize("has_sidecars", [False, True], ids=["alone", "with sidecars"])
def test_all_work_resumes_and_none_overlaps(has_sidecars, tmp_path):
    faults = [crash_with_its_sidecar, crash_beside_a_frozen_sidecar] * has_sidecars
    faults += [crash_and_reset, lost_network, *[freeze, crash_loop] * IN_FULL]
    with contextlib.ExitStack() as stack:
        site = Site(tmp_path, stack, has_sidecars)
        site.start()
        site.await_work()
        for fault in faults:
            (oldest,) = site.replicas  # it has everything but the keys that it now hands over
            site.start()
            site.await_work()
            since_s = time.monotonic()
            fault(site, oldest)
            site.await_work()
            site.expect_exact_feed()
            pauses = site.journal.longest_pauses(since_s)
            said = ", ".join(f"{kind} {seconds:.1f} s" for kind, seconds in pauses.items())
            print(f"{fault.__name__}, lease of {LEASE_S} s, longest without work: {said}")
        assert site.journal.overlaps() == []
