"""Old members share a PostgreSQL election with a process that joins and leaves in batches."""

import json
import re
import sys
from pathlib import Path

from .processes import PROGRAMS, Member, leader_of, start, until
from .releases import BUILDS, RELEASES, ROOT, environment
from .stores import Postgres

CROWD = 40


def test_old_members_agree_with_a_crowd(stack, tmp_path):
    store = Postgres(stack, tmp_path)
    store.server.say("ALTER SYSTEM SET log_statement = 'all'")
    store.server.say("SELECT pg_reload_conf()")
    command = [sys.executable, PROGRAMS / "crowd.py", store.url, CROWD]
    crowd = start(stack, command, env=environment(ROOT))

    def tell(word):
        print(word, file=crowd.stdin, flush=True)
        return json.loads(crowd.stdout.readline())

    def agree(old, labels):
        """All see these members, in this order of succession."""
        table = old[0].until(lambda state: list(state["members"]) == labels)["members"]
        for member in old:
            assert not member.expect(members=table)["errors"]
        rows = [list(row) for row in table.items()]
        until(lambda: tell("look")["tables"] == [rows] * CROWD, lambda: tell("look"))

    def was_batched(pattern):
        return re.search(pattern, Path(store.server.directory, "log").read_text())

    first = Member(store, BUILDS / RELEASES[1], "first")
    token = leader_of([first]).state()["token"]
    tell("start")
    assert was_batched(r"execute \w+: -- JOIN of many")
    joined = list(first.until(lambda state: len(state["members"]) == CROWD + 1)["members"])
    assert sorted(joined[1:]) == sorted(f"c{n}" for n in range(CROWD))
    last = Member(store, BUILDS / RELEASES[1], "last")
    agree([first, last], [*joined, "last"])
    assert last.state()["members"]["c7"][2] == {"zone": '"Zürich", \\ 7'}
    assert first.state()["token"] == token

    first.kill()
    last.until(lambda state: state["leader"] and state["leader"][1] == joined[1])
    agree([last], [*joined[1:], "last"])
    (crowd_token,) = until(lambda: tell("look")["tokens"])
    assert crowd_token > token

    tell("stop")
    assert was_batched(r"\$5 = '\{[0-9a-f]{32},[0-9a-f]{32}")  # the sessions of one LEAVE
    state = last.until(lambda state: state["token"] and list(state["members"]) == ["last"])
    assert state["token"] > crowd_token
    assert not state["errors"]
