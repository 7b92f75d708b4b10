"""Judges a trial of examples/mqtt-gateway by the broker's log, a subscriber and HTTP answers.

The trial appends its own lines to the broker's log, so that one file orders faults and connections.
"""

import collections
import dataclasses
import re
import zlib

PARTITIONS = 64
CONNECTED = re.compile(r"New client connected from \S+ as (\S+) \(.* u'gateway-(\d+)'\)")
REPLACED = re.compile(r"Client (\S+) already connected")
CLOSED = re.compile(r"(?:Client|on client) ([\w-]+)\b.*(?:disconnect|closed its connection)")
NOTE = re.compile(r"trial: (killed|frozen|resumed) (\d+)")


def partition_of(tenant: str) -> int:
    return zlib.crc32(tenant.encode()) % PARTITIONS


class Connections:
    """Follows the broker's log. An instance is its process id."""

    def __init__(self) -> None:
        self.holders: dict[str, int] = {}
        self.twice: list[str] = []
        self.counts: collections.Counter[str] = collections.Counter()
        self._states: dict[int, str] = {}
        self._replaced: dict[str, int] = {}

    def read(self, line: str) -> None:
        if found := NOTE.search(line):
            self._states[int(found[2])] = found[1]
        elif found := REPLACED.search(line):
            self._replaced[found[1]] = self.holders.pop(found[1], 0)
        elif found := CONNECTED.search(line):
            self._connected(found[1], int(found[2]))
        elif found := CLOSED.search(line):
            self.holders.pop(found[1], None)

    def _connected(self, tenant: str, new: int) -> None:
        old = self._replaced.pop(tenant, self.holders.get(tenant))
        self.holders[tenant] = new
        self.counts["connections"] += 1
        if old is None:
            return
        if self._states.get(old) == "frozen":
            self.counts["taken from a frozen instance"] += 1
        elif self._states.get(new) == "frozen":  # it was connecting when it froze
            self.counts["completed by a frozen instance"] += 1
        elif "killed" in (self._states.get(old), self._states.get(new)):
            # The kernel closes a dead process's sockets one by one, and they may hold unread data.
            self.counts["met a dead instance's socket"] += 1
        else:
            self.twice.append(f"{tenant} by {old} and {new}")


@dataclasses.dataclass
class Request:
    tenant: str
    text: str  # of a command, and unique
    expected: tuple[int, ...]  # the statuses that are right unless a kill or a freeze interferes
    status: int = 0  # none came
    answer: str = ""
    is_disturbed: bool = False


def audit(
    connections: Connections,
    listed: set[str],
    requests: list[Request],
    received: list[tuple[str, str]],
    jobs: list[tuple[dict, dict]],
) -> dict[str, list]:
    """The violations. `jobs` are the data and the origin of each job, in the order of the queue."""
    found = collections.defaultdict(list)
    found["connected twice"] = connections.twice
    found["listed but not connected"] = sorted(listed - connections.holders.keys())
    found["removed but connected"] = sorted(connections.holders.keys() - listed)

    runs = collections.Counter(received)
    found["ran twice"] = [command for command, count in runs.items() if count > 1]
    found["never sent"] = sorted(runs.keys() - {(it.tenant, it.text) for it in requests})
    for it in requests:
        has_run = (it.tenant, it.text) in runs
        if it.text and it.status == 204 and not has_run:
            found["answered without a run"].append(it)
        if it.status in (404, 503) and has_run:
            found["refused but ran"].append(it)
        if it.status not in it.expected and not it.is_disturbed:
            found["failed needlessly"].append(it)

    queued = {(data["tenant"], data["body"]) for data, _ in jobs}
    found["message without a job"] = [it for it in runs if it[0] in listed and it not in queued]
    found["job without a message"] = sorted(queued - runs.keys())
    terms: dict[str, int] = {}
    for data, origin in jobs:
        election, term = f"tenants/{partition_of(data['tenant'])}", int(origin["term"])
        if origin["election"] != election or term < terms.setdefault(election, term):
            found["job from a wrong owner"].append((data, origin))
        terms[election] = max(term, terms.get(election, 0))
    return {kind: cases for kind, cases in found.items() if cases}
