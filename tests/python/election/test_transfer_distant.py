"""A handover to a named or preferred member that is farther from the store than another standby."""

import contextlib

import pytest
from conftest import eventually
from relay import Relay

from interrex import Election


@pytest.mark.parametrize("backend", ["redis", "postgres"])
def test_a_distant_successor_wins_over_a_near_standby(request, backend, name):
    store = request.getfixturevalue(f"shared_{backend}")
    with contextlib.ExitStack() as stack:
        relay = Relay(store.port)
        stack.callback(relay.end)
        relay.delay_s = 0.025

        def join(url):
            return stack.enter_context(Election(name, url=url, profile="wide"))

        leader = join(store.url)
        eventually(leader.is_leader)
        near, distant = join(store.url), join(store.url.replace(f":{store.port}", f":{relay.port}"))
        leader.transfer(distant.id)
        eventually(lambda: near.is_leader() or distant.is_leader())
        assert distant.is_leader()


@pytest.mark.parametrize("backend", ["redis", "postgres"])
@pytest.mark.parametrize("preference", [{"successor": "newest"}, {"priority": 1}], ids=str)
@pytest.mark.share("{'priority': 1}-redis", "{'successor': 'newest'}-postgres")
def test_a_distant_preferred_candidate_succeeds_a_leader_that_stops(
    request, backend, preference, name
):
    store = request.getfixturevalue(f"shared_{backend}")
    with contextlib.ExitStack() as stack:
        relay = Relay(store.port)
        stack.callback(relay.end)
        relay.delay_s = 0.025

        def join(url, **options):
            election = Election(name, url=url, profile="wide", **options)
            election.is_leader()  # an idle member would rank last
            return stack.enter_context(election)

        leader = join(store.url)
        eventually(leader.is_leader)
        near = join(store.url)
        distant = join(store.url.replace(f":{store.port}", f":{relay.port}"), **preference)
        leader.stop()
        eventually(lambda: near.is_leader() or distant.is_leader())
        assert distant.is_leader()
