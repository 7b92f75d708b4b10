"""A leader's own work goes on while it removes a silent member's row."""

import contextlib
import queue
import threading
import time

from conftest import eventually

from interrex import Election

ONE_WAY = 0.025


class Network:
    """Delivers the packets of ``host:`` members in order, with a round trip of 50 ms."""

    def __init__(self):
        self.members, self.packets = {}, queue.SimpleQueue()
        threading.Thread(target=self.deliver, daemon=True).start()

    def deliver(self):
        for due, sender, to, data in iter(self.packets.get, None):
            time.sleep(max(0, due - time.monotonic()))
            if sender in self.members and (member := self.members.get(to)):
                member.receive(sender, data)


class Transport:
    def __init__(self, network, voter):
        self.network, self.voter = network, voter

    def send(self, to, data):
        self.network.packets.put((time.monotonic() + ONE_WAY, self.voter, to, data))


def test_publishes_succeed_while_a_new_leader_evicts_the_former_one(name):
    network = Network()
    with contextlib.ExitStack() as stack:
        stack.callback(network.packets.put, None)
        for voter in "abc":
            url, transport = f"host:a,b,c?self={voter}", Transport(network, voter)
            network.members[voter] = Election(name, url=url, transport=transport, timeout=5)
        members = dict(network.members)
        for member in members.values():
            member.start(wait=False)
            stack.callback(member.stop)
        stack.callback(network.members.update, members)

        def leaders():
            return [voter for voter, member in network.members.items() if member.is_leader()]

        eventually(lambda: leaders() and all(one.is_caught_up() for one in members.values()))
        eventually(lambda: all(len(one.members()) == 3 for one in members.values()))
        del network.members[leaders()[0]]
        eventually(leaders)
        leader = members[leaders()[0]]
        # One publish after another, for longer than the eviction takes.
        for count in range(20):
            leader.publish(count)
        eventually(lambda: len(leader.members()) == 2)
        eventually(lambda: [one.value for one in network.members.values()] == [19, 19])
