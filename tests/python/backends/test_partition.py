"""``peers://`` over a network that parts: three hosts at a switch, each a network namespace."""

import json
import subprocess
import time
from collections import namedtuple
from itertools import pairwise

import pytest
from conftest import eventually
from namespaces import HOST, SWITCH, permitted_way

TIMEOUT = 1.0
HOSTS = (1, 2, 3)
Leadership = namedtuple("Leadership", "term begin end host")

# For each line that it reads it tells the term of the leader that it knows, and of each of its own
# terms the first and the last moment at which it led for certain, by the clock that all share.
MEMBER = f"""
    import json, sys, threading, time
    from interrex import Election

    led = {{}}

    def work(leadership):
        while (asked := time.monotonic()) and leadership.check():
            led.setdefault(leadership.term, [time.monotonic(), asked])[1] = asked
            time.sleep(0.001)

    def take_part():
        election.start()  # returns once a majority is there
        election.run(work)

    times = {{"heartbeat": {TIMEOUT / 5}, "timeout": {TIMEOUT}}}
    election = Election("billing", url=sys.argv[1], takeover="safe", **times)
    threading.Thread(target=take_part, daemon=True).start()
    for _ in sys.stdin:
        own = [(term, *moments) for term, moments in list(led.items())]
        print(json.dumps([election.term, own, election.history()]))
"""


class Network:
    """Its hosts are running, each with a member, and none is plugged in yet."""

    def __init__(self, programs, switch, enter):
        self.enter = ["nsenter", "--target", str(switch), *enter]
        peers = ",".join(f"10.0.0.{host}:7000" for host in HOSTS)
        self.members = {}
        for host in HOSTS:
            url = f"peers://{peers}?self=10.0.0.{host}:7000&secret=among-us"
            place = ["unshare", "--net", "sh", "-ec", HOST, "sh", str(host), str(switch)]
            self.members[host] = programs(MEMBER, url, within=[*self.enter, *place])
        self.ask()  # who answers has its port

    def _set(self, hosts, words):
        for host in hosts:
            command = ["ip", "link", "set", f"port{host}", *words.split()]
            subprocess.run([*self.enter, *command], check=True)

    def plug(self, *hosts):
        self.unplug(*hosts)  # a port that was deaf is not when it is added anew
        self._set(hosts, "master switch up")

    def unplug(self, *hosts):
        """The link stays up, so nobody is told that whatever is sent from now on gets lost."""
        self._set(hosts, "nomaster")

    def deafen(self, *hosts):
        """They are still heard: the switch forgets where they are, and may not try their ports."""
        self._set(hosts, "type bridge_slave learning off flood off bcast_flood off fdb_flush")

    def ask(self):
        for member in self.members.values():
            member.tell("")
        said = {host: one.line() or one.finish() for host, one in self.members.items()}
        return {host: json.loads(line) for host, line in said.items()}

    def leaderships(self):
        """All there have been: never two at an instant."""
        answers = self.ask().items()
        all_led = sorted(Leadership(*one, host) for host, (_, led, _) in answers for one in led)
        for one, following in pairwise(all_led):
            assert one.term < following.term
            assert one.end < following.begin
        return all_led

    def elected(self, *hosts):
        """The last leadership, once it is of one of these hosts, and all of them know."""

        def known():
            last = self.leaderships()[-1:]
            terms = {self.ask()[host][0] for host in hosts}
            return last and last[0].host in hosts and terms == {last[0].term}

        eventually(known)
        return self.leaderships()[-1]


@pytest.fixture
def network(programs):
    unshare, enter = permitted_way()
    command = ["unshare", *unshare, "sh", "-ec", SWITCH]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as switch:
        assert switch.stdout.readline() == b"up\n"
        network = Network(programs, switch.pid, enter)
        yield network
        for host, (_, _, history) in network.ask().items():
            print(f"host {host}:\n{history}")  # shown where the test failed


def test_a_leader_that_is_cut_off_ends_before_the_next_one_begins(network):
    network.plug(*HOSTS)
    old = network.elected(*HOSTS)
    for cut in (network.unplug, network.deafen):
        cut(old.host)
        deadline = time.monotonic() + TIMEOUT
        new = network.elected(*set(HOSTS) - {old.host})
        ended = network.leaderships()[-2]
        assert ended.term == old.term
        assert ended.end < deadline
        network.plug(old.host)
        assert network.elected(*HOSTS).term == new.term
        old = new


def test_only_a_majority_elects(network):
    network.plug(1, 2)
    first = network.elected(1, 2)
    network.plug(3)
    assert network.elected(*HOSTS).term == first.term
    network.unplug(*HOSTS)
    eventually(lambda: not any(term for term, _, _ in network.ask().values()))
    time.sleep(TIMEOUT)
    assert len(network.leaderships()) == 1
    network.plug(*HOSTS)
    assert network.elected(*HOSTS).term > first.term
