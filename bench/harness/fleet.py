"""What it costs a server when all members of one election start, reconnect or stop at once."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Protocol

from harness.member import Cluster
from harness.results import NEVER, text

PROCESSES = 10
CAP_S = 30


class Server(Protocol):
    def cpu_seconds(self) -> float: ...


def measure(server: Server, fleet: Cluster, is_over: Callable[[], bool]) -> list[str]:
    """Seconds until it is over, the server's CPU seconds, and leaderships lost."""
    begun, cpu = time.monotonic(), server.cpu_seconds()
    took = 0.0
    while took != NEVER and not is_over():
        fleet.listen(0.1)
        took = time.monotonic() - begun
        took = took if took < CAP_S else NEVER
    lost = sum(
        count
        for member in fleet.members
        for why, count in member.defeats.items()
        if why != "stopped"
    )
    fleet.forget()
    return [text(took), text(server.cpu_seconds() - cpu), str(lost)]
