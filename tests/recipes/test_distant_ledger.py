"""A member that is 50 ms from the store writes to the job ledger while the leader records ticks."""

import concurrent.futures
import contextlib

import pytest
from relay import Relay
from stores import STORES

from interrex import Election


@pytest.mark.parametrize("kind", STORES, ids=lambda kind: kind.name)
def test_pausing_one_job_erases_no_tick_of_another(kind, tmp_path):
    with contextlib.ExitStack() as stack:
        server = kind(tmp_path).server
        stack.callback(server.end)
        relay = Relay(server.port)
        stack.callback(relay.end)
        relay.delay_s = 0.025
        distant = server.url.replace(f":{server.port}", f":{relay.port}")
        leader = stack.enter_context(Election("billing", url=server.url, timeout=30))
        assert leader.run_once("paused", 1, lambda _: None)
        other = stack.enter_context(Election("billing", url=distant, timeout=30, candidate=False))

        def steer():
            for _ in range(4):
                other.pause_job("paused")
                other.resume_job("paused")

        steering = stack.enter_context(concurrent.futures.ThreadPoolExecutor()).submit(steer)
        tick, doubled = 0, []
        while not steering.done():
            tick += 1
            for job in ("a", "b"):
                assert leader.run_once(job, tick, lambda _: None)
            for job in ("a", "b"):
                leader.run_once(job, tick, lambda run: doubled.append(run.tick))
        steering.result()
        assert tick > 0
        assert doubled == []
