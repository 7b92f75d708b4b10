"""Elections that a unit test decides, as the code under test sees them."""

import asyncio
import threading

import pytest

from interrex import Election, ElectionTimeout, LeadershipLost, NotLeaderError, aio
from interrex.testing import AioTestElection, TestElection


def test_it_leads_and_loses_by_command() -> None:
    with TestElection("billing", label="me") as election:
        assert isinstance(election, Election)
        assert not election.is_leader()
        assert election.leader is not None
        assert election.leader.label == "another"
        events = election.events(timeout=0.0)
        terms = []
        for reason in ("superseded", "cut-off"):
            election.elect()
            assert election.is_leader()
            with pytest.raises(LeadershipLost) as lost, election.lead() as leadership:
                terms.append(leadership.term)
                election.depose(reason)
                assert not leadership.check()
                assert election.leader.label == "another"
            assert lost.value.reason == reason
        assert terms[0] < terms[1]
        told = [(e.kind, e.reason, e.role) for e in events if e.kind in ("defeated", "draining")]
        assert told == [("defeated", "superseded", None), ("defeated", "cut-off", None)]
        election.depose()
        with pytest.raises(ValueError, match="cut-off"):
            election.depose("resigned")  # type: ignore[arg-type]


def test_a_leadership_that_is_given_up_is_drained() -> None:
    with TestElection() as election:
        election.elect()
        begun, finish = threading.Event(), threading.Event()

        @election.leader_only()
        def work() -> None:
            begun.set()
            finish.wait()

        worker = threading.Thread(target=work)
        worker.start()
        begun.wait()
        resigning = threading.Thread(target=election.resign)
        resigning.start()
        while election.is_leader():
            pass
        assert election.role == "draining"
        finish.set()
        for thread in (worker, resigning):
            thread.join()
        assert election.role == "follower"
        with pytest.raises(NotLeaderError):
            election.resign()
        election.stop()
        election.elect()
        assert election.is_leader()


def test_asyncio_has_it_too() -> None:
    async def main() -> None:
        async with AioTestElection("billing") as election:
            assert isinstance(election, aio.Election)
            leadership = await election.elect()
            assert leadership.check()
            deposing = None
            with pytest.raises(LeadershipLost) as lost:
                async with election.lead():
                    deposing = asyncio.create_task(election.depose("cut-off"))
                    await asyncio.Event().wait()  # cancelled by the loss
            assert lost.value.reason == "cut-off"
            assert deposing is not None
            await deposing
            assert not election.is_leader()

    asyncio.run(main())


def test_it_stores_one_meta_after_another_within_the_usual_limit_of_a_unit_test() -> None:
    with TestElection(label="me") as election:
        election.elect()
        election.set_meta({"step": 1}, timeout=10.0)
        election.set_meta({"step": 2}, timeout=10.0)
        assert [m.meta for m in election.members() if m.label == "me"] == [{"step": 2}]


def test_a_tick_of_a_standby_outlasts_its_grace() -> None:
    with TestElection() as election, pytest.raises(ElectionTimeout):
        election.run_once("job", 1, id, grace=0.001)
