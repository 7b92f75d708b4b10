"""What a debugger, a log or a traceback shows of an election, and never its credentials."""

import asyncio
import re

import pytest
from conftest import LASTING, LIMIT, eventually

from interrex import ConfigError, Election, aio


def test_an_election_says_who_where_and_what(name):
    election = Election(name, url="memory:", **LASTING)
    assert repr(election) == f"<interrex.Election {name!r} at memory: stopped>"
    with election:
        eventually(election.is_leader)
        shown = f"<interrex.Election {name!r} at memory: started, leader, term {election.term}>"
        assert repr(election) == str(election) == shown
        with Election(name, url="memory:", **LASTING) as other:
            eventually(lambda: other.leader is not None)
            shown = f"<interrex.Election {name!r} at memory: started, follower, term {other.term}>"
            assert re.sub("candidate", "follower", repr(other)) == shown
    assert repr(election) == f"<interrex.Election {name!r} at memory: stopped>"
    election._handle.close()
    assert repr(election) == f"<interrex.Election {name!r} at memory: closed>"


async def test_an_asyncio_election_too(name):
    async with aio.Election(name, url="memory:", **LASTING) as election:
        leadership = await election.wait_leader(LIMIT)
        shown = f"<interrex.aio.Election {name!r} at memory: started, leader, term "
        assert repr(election) == f"{shown}{leadership.term}>"
        stopping = asyncio.create_task(election.stop())
        await asyncio.sleep(0)
        assert "stop" in repr(election)
        await stopping


@pytest.mark.parametrize("kind", [Election, aio.Election])
@pytest.mark.parametrize(
    ("url", "shown"),
    [
        ("redis://ann:secret@localhost:7000/3", "redis://***@localhost:7000/3"),
        ("redis://:se@cret@localhost", "redis://***@localhost"),
        ("postgres://ann:secret@localhost/app", "postgres://***@localhost/app"),
        (
            "postgres://localhost/app?password=secret&sslmode=require",
            "postgres://localhost/app?password=***&sslmode=require",
        ),
    ],
)
def test_credentials_are_never_shown(kind, name, url, shown):
    text = repr(kind(name, url=url))
    assert "secret" not in text
    assert "cret" not in text
    assert f" at {shown} stopped>" in text


def test_where_the_environment_says(name, monkeypatch, tmp_path):
    monkeypatch.setenv("INTERREX_URL", f"local://{tmp_path}/here")
    assert f"at local://{tmp_path}/here " in repr(Election(name))


def test_one_that_could_not_be_made_shows_itself_too():
    election = Election.__new__(Election)
    with pytest.raises(ConfigError):
        election.__init__("x", url="nowhere:")
    assert "Election" in repr(election)
    assert "Election" in repr(Election.__new__(Election))


def test_a_leadership_says_whose_it_is_and_whether_it_holds(name):
    with Election(name, url="memory:", drain_limit=60, **LASTING) as election:
        with election.lead(timeout=LIMIT) as leadership:
            about = f"<Leadership of {name!r}, term {leadership.term}, "
            assert repr(leadership) == str(leadership) == f"{about}in force>"
            election.resign()
            assert repr(leadership) == f"{about}in force, draining>"
        assert repr(leadership) == f"{about}over>"
