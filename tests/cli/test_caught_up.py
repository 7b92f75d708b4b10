"""`/caught-up` of `interrex run --http`, among three real peers."""

import contextlib

from private_servers import LIMIT, eventually, free_port

from interrex import Election

from .command import Place
from .test_http import sidecar


def test_a_cold_start_and_a_roll_gated_on_the_route_keep_the_value():
    peers = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    url = f"peers://{','.join(peers)}"
    with contextlib.ExitStack() as stack:

        def start(peer):
            place = Place(f"{url}?self={peer}")
            return stack.enter_context(sidecar(place, "--heartbeat", "50ms", "--timeout", "2s"))

        def wait(pod):
            eventually(lambda: pod.ask("/caught-up") == (200, "caught up\n"))

        def member(**options):
            return Election("x", url=url, heartbeat=0.05, timeout=2, **options)

        pods = [start(peers[0])]
        assert pods[0].ask("/caught-up") == (503, "not caught up\n")
        assert "no majority" in pods[0].process.stderr.readline()
        pods += map(start, peers[1:])
        for pod in pods:
            wait(pod)

        with member() as publisher:  # no voter, and the command has no way to publish

            def is_in_charge():
                Place(url).ask("transfer", publisher.id)
                return publisher.is_leader()

            eventually(is_in_charge)
            publisher.publish("kept")
        for ordinal in (2, 1, 0):
            pods[ordinal].process.terminate()
            pods[ordinal].process.wait()
            pods[ordinal] = start(peers[ordinal])
            wait(pods[ordinal])

        with member(hidden=True) as observer:
            observer.wait_caught_up(LIMIT)
            assert observer.value == "kept"
