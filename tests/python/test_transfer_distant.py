"""`transfer()` to a member that is farther from the store than another standby."""

import contextlib

from conftest import eventually
from relay import Relay

from interrex import Election


def test_a_distant_successor_wins_over_a_near_standby(own_redis, name):
    with contextlib.ExitStack() as stack:
        relay = Relay(own_redis.port)
        stack.callback(relay.end)
        relay.delay_s = 0.025

        def join(url):
            return stack.enter_context(Election(name, url=url, profile="wide"))

        leader = join(own_redis.url)
        eventually(leader.is_leader)
        near, distant = join(own_redis.url), join(f"redis://127.0.0.1:{relay.port}")
        leader.transfer(distant.id)
        eventually(lambda: near.is_leader() or distant.is_leader())
        assert distant.is_leader()
