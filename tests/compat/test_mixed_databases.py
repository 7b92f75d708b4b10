"""Old and new members share an election in a Redis database other than 0."""

import pytest

from .processes import Member, leader_of
from .releases import ROOT
from .stores import Redis, RedisVotes
from .test_mixed import lead


@pytest.mark.parametrize("kind", [Redis, RedisVotes])
def test_an_upgrade_in_one_database_stays_out_of_another(old_tree, kind, stack, tmp_path):
    store = kind(stack, tmp_path)
    elsewhere = store.url
    stranger = Member(store, ROOT, "s")
    leader_of([stranger])
    store.url += "/2"
    old = Member(store, old_tree, "a")
    leader_of([old])
    new = Member(store, ROOT, "b")
    table = new.until(lambda state: len(state["members"]) == 2)["members"]
    old.expect(members=table)

    new.call("send", "all", "from the new member")
    old.expect(messages=["from the new member"])
    stranger.call("send", "all", "from another database")
    neighbour = Member(store, ROOT, "n", url=elsewhere, candidate=False)
    neighbour.until(lambda state: state["leader"] and len(state["members"]) == 2)
    neighbour.call("send", "leader", "from its own database")
    stranger.expect(messages=["from its own database"])
    old.call("send", "all", "from the old member")
    new.expect(messages=["from the old member"])

    for leader, successor in ((old, new), (new, old)):
        leader.call("transfer", table[successor.label][0])
        lead(store, successor, [old, new], f"handed to {successor.label}")
