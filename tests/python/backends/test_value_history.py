"""The value that members keep without a store is one register, whoever is cut off or begins anew.

Each reads and publishes for as long as it leads, and writes down when that began and ended.
Versions say in which order it all happened; the history has to agree with the clock.
"""

import random
import threading
import time
from dataclasses import dataclass

from interrex import Election, InterrexError

SECONDS = 12
NAMES = "abc"
Version = tuple[int, int]


@dataclass
class Operation:
    """Begun and ended by one clock, in seconds."""

    is_read: bool
    value: str | None
    begun: float
    ended: float
    version: Version = (0, 0)


class Cluster:
    """Three members in one process, and the network between them."""

    def __init__(self) -> None:
        self.over = False
        self.apart = ""  # who reaches nobody else
        self.restarts = dict.fromkeys(NAMES, 0)  # of each member, so far
        self.elections: dict[str, Election] = {}
        self.operations: list[Operation] = []
        self.versions: dict[str | None, Version] = {None: (0, 0)}

    def live(self, name: str) -> None:
        def send(to: str, data: bytes) -> None:
            if to in self.elections and (to == name or self.apart not in (to, name)):
                self.elections[to].receive(name, data)

        url = f"host:{','.join(NAMES)}?self={name}"
        while not self.over:
            election = Election("register", url=url, transport=send, heartbeat=0.05, timeout=0.25)
            learning = threading.Thread(target=self.learn, args=(election,))
            learning.start()
            self.elections[name] = election
            with election:
                self.work(election, name, self.restarts[name])
            learning.join()

    def learn(self, election: Election) -> None:
        for event in election.events():
            if event.kind == "value":
                self.note(event.value, event.version)

    def note(self, value: str, version: object) -> None:
        version = (version.term, version.index)
        assert self.versions.setdefault(value, version) == version, "one value has two versions"

    def work(self, election: Election, name: str, life: int) -> None:
        number = 0
        while not self.over and self.restarts[name] == life:
            time.sleep(0.002)
            begun, value = time.monotonic(), election.value
            if not election.is_leader():
                continue
            self.operations.append(Operation(True, value, begun, time.monotonic()))
            number += 1
            begun, value = time.monotonic(), f"{name}{life}.{number}"
            try:
                self.note(value, election.publish(value, timeout=1))
            except InterrexError, TimeoutError:
                continue  # perhaps it was published, perhaps not
            self.operations.append(Operation(False, value, begun, time.monotonic()))


def check_register(operations: list[Operation]) -> None:
    """Nothing that was known before an operation is newer than what it read, or than it wrote."""
    ended = sorted(operations, key=lambda one: one.ended)
    known, at = Operation(True, None, 0, 0), 0
    for operation in sorted(operations, key=lambda one: one.begun):
        while ended[at].ended < operation.begun:
            known = max(known, ended[at], key=lambda one: one.version)
            at += 1
        agrees = operation.version > known.version
        agrees = agrees or (operation.is_read and operation.version == known.version)
        assert agrees, f"{operation} comes after {known}"


def test_the_published_value_is_a_register() -> None:
    cluster = Cluster()
    members = [threading.Thread(target=cluster.live, args=(name,)) for name in NAMES]
    for member in members:
        member.start()
    end = time.monotonic() + SECONDS
    # A slow machine needs longer for a history that is worth checking.
    while time.monotonic() < end + (0 if len(cluster.operations) > 100 else 60):
        time.sleep(random.uniform(0.4, 1))  # who began anew counts again
        leads = [name for name, election in cluster.elections.items() if election.is_leader()]
        name = random.choice([*NAMES, *leads * 3])
        if random.random() < 0.3:
            cluster.restarts[name] += 1
        else:
            cluster.apart = name
            time.sleep(random.uniform(0.1, 0.8))
            cluster.apart = ""
    cluster.over = True
    for member in members:
        member.join()
    for operation in cluster.operations:
        operation.version = cluster.versions[operation.value]
    assert len(cluster.operations) > 100
    check_register(cluster.operations)
