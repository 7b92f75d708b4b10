"""What it means for a stored election to open whole."""

import json

from .processes import Member, leader_of
from .releases import HERE, ROOT


def fixture(release, name):
    return json.loads((HERE / f"stored/{release}/{name}.json").read_text())


def rows_of(data, name):
    """The member rows in a dump of Redis, without their sessions and order."""
    table = data[f"interrex:{{{name}}}:members"]
    return sorted(row.split(" ", 2)[2] for key, row in table.items() if key[0] != "#")


def check_reading(store, old):
    # A long timeout keeps the observer from giving the crashed leader up before it is asked.
    observer = Member(store, ROOT, "observer", hidden=True, candidate=False, timeout=600)
    state = observer.expect(**{key: old[key] for key in ("leader", "members", "value", "version")})
    assert "FOREIGN" not in state["errors"]
    observer.kill()


def check_succession(store, old):
    members = [Member(store, ROOT, label) for label in ("a" if store.has_server else "abc")]
    leader = leader_of(members)
    leader.until(lambda state: state["first_token"])  # the event may come after the token
    state = leader.expect(value=old["value"], version=old["version"])
    assert state["first_token"][0] > old["token"][0]
    assert "FOREIGN" not in state["errors"]
    if store.has_value:
        leader.call("publish", "next")
        leader.until(lambda state: state["value"] == "next" and state["version"] > old["version"])
