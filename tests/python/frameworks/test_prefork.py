"""Servers that fork their workers: what the parent made and never started serves each of them."""

import logging
import multiprocessing
import os

import pytest
from conftest import LASTING, LIMIT, eventually
from election.test_processes import forked, in_child

from interrex import Election, ForkedError, _interrex, aio


def started(election):
    """Begins in the child, and leads there at once."""
    assert not election.is_leader()
    assert election.role == "stopped"
    with election, election.lead(timeout=LIMIT) as leadership:
        assert leadership.check()
        assert f":{os.getpid()}" in election.leader.label
        election.set_meta({"pid": os.getpid()}, timeout=LIMIT)
    assert election.role == "stopped"


def test_an_election_that_never_started_begins_in_each_child(url, name):
    election = Election(name, url=url, **LASTING)
    with Election(f"{name}-other", url=url, **LASTING):  # a thread and connections of the parent's
        for _ in range(3):
            assert in_child(lambda: started(election)) == 0
    started(election)


def test_what_was_decorated_before_the_fork_runs_where_the_child_leads(shared_url, name):
    election = Election(name, url=shared_url, **LASTING)

    @election.leader_only(otherwise="elsewhere")
    def job():
        return os.getpid()

    def serve():
        assert job() == "elsewhere"
        with election:
            eventually(election.is_leader)
            assert job() == os.getpid()

    def never_start():
        assert job() == "elsewhere"

    assert job() == "elsewhere"
    assert in_child(serve) == 0
    assert in_child(never_start) == 0
    serve()


def test_it_is_used_before_the_fork_but_not_started(name, shared_url):
    election = Election(name, url=shared_url, meta="option", **LASTING)
    assert (election.members(), election.leader, election.term) == ([], None, 0)
    assert election.metrics()["elected"] == 0
    election.set_meta("told", timeout=LIMIT)
    before = election.events()
    assert list(election.events(timeout=0.01)) == []

    def look():
        assert election.meta == "told"
        started(election)
        assert [event.kind for event in before][-1] == "stopped"

    assert in_child(look) == 0


def test_one_that_was_started_and_stopped_stays_the_parents(name):
    election = Election(name, url="memory:", **LASTING)
    with election:
        pass
    assert in_child(lambda: forked(election.start)) == 0
    started(election)


def test_it_is_no_longer_the_childrens_once_a_child_started_it(name):
    election = Election(name, url="memory:", **LASTING)

    def look():
        with election:
            assert in_child(lambda: forked(election.stop)) == 0
        assert "stopped" in repr(election)

    assert in_child(look) == 0


def test_a_thread_of_the_parents_that_waits_is_none_of_the_childs(name):
    import threading

    election = Election(name, url="memory:", **LASTING)
    waiting = threading.Thread(target=list, args=[election.events()])
    waiting.start()
    for _ in range(5):
        assert in_child(lambda: (started(election), election._handle.close())) == 0
    with election:
        pass
    waiting.join(LIMIT)
    assert not waiting.is_alive()


def test_a_warning_about_its_options_reaches_the_child(name, tmp_path, caplog):
    election = Election(f"{name} ", url=f"local://{tmp_path}")

    def look():
        with caplog.at_level(logging.WARNING, "interrex"):
            started(election)
        assert "is used as it is" in caplog.text

    assert in_child(look) == 0


def test_an_asyncio_election_too(shared_url, name):
    import asyncio

    election = aio.Election(name, url=shared_url, **LASTING)

    @election.leader_only(otherwise="elsewhere")
    async def job():
        return os.getpid()

    async def serve():
        assert await job() == "elsewhere"
        async with election:
            await election.wait_leader(LIMIT)
            assert await job() == os.getpid()

    assert in_child(lambda: asyncio.run(serve())) == 0
    asyncio.run(serve())
    assert in_child(lambda: asyncio.run(forked_start(election))) == 0


async def forked_start(election):
    with pytest.raises(ForkedError):
        await election.start()


def worker(election, number, answers):
    with election, election.lead(timeout=LIMIT) as leadership:
        answers.put((number, leadership.term))


def test_workers_that_are_forked_before_anything_began_take_turns(shared_url, name):
    """As under gunicorn --preload or a prefork pool: one module, one election, four workers."""
    context = multiprocessing.get_context("fork")
    election = Election(name, url=shared_url, **LASTING)
    answers = context.Queue()
    workers = [
        context.Process(target=worker, args=(election, number, answers)) for number in range(4)
    ]
    for process in workers:
        process.start()
    told = [answers.get(timeout=LIMIT) for _ in workers]
    for process in workers:
        process.join(LIMIT)
        assert process.exitcode == 0
    assert sorted(number for number, _ in told) == [0, 1, 2, 3]
    assert len({term for _, term in told}) == 4


def test_forked_has_one_text(name):
    """From whatever call: the core's."""
    election = Election(name, url="memory:", **LASTING)
    with election:

        def look():
            for call in (election.start, election.lead, election.events, election.members):
                with pytest.raises(ForkedError) as caught:
                    call()
                assert str(caught.value) == _interrex.FORKED
            for call in (election.resign, lambda: election.role, lambda: election.publish(1)):
                with pytest.raises(ForkedError) as caught:
                    call()
                assert str(caught.value) == _interrex.FORKED

        assert in_child(look) == 0


def test_a_fork_without_pythons_hooks_as_under_uwsgi(programs, shared_redis, name):
    code = """
        import ctypes, os, sys
        from interrex import Election

        def in_child(work):
            if (pid := ctypes.PyDLL(None).fork()) == 0:
                work()
                os._exit(0)
            os.waitpid(pid, 0)

        def lead():
            with election:
                print(election.run(lambda _: "led"))
                in_child(lambda: print(repr(election).split()[-1]))

        election = Election(sys.argv[1], url=sys.argv[2], links="off")
        in_child(lead)
    """
    assert programs(code, name, shared_redis.url).finish().split() == ["led", "forked>"]
