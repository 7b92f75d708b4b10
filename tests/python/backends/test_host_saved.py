"""``host:`` with the option ``voters`` and a persister of the application's."""

import asyncio

import pytest
from conftest import eventually

from interrex import ConfigError, Election, InterrexError, aio

ALONE = {"url": "host:", "voters": ["a"], "label": "a", "heartbeat": 0.1, "timeout": 1}


class Memory:
    """Fails once, and saves from then on."""

    state = None
    has_failed = False

    def send(self, to, data):
        pass

    def persist(self, state):
        if not self.has_failed:
            self.has_failed = True
            raise OSError("on strike")
        self.state = state

    def restore(self):
        return self.state


class AwaitedMemory(Memory):
    async def persist(self, state):
        await asyncio.sleep(0.002)
        super().persist(state)

    async def restore(self):
        return await asyncio.sleep(0.002, self.state)


def test_a_value_outlives_its_voter(caplog):
    memory = Memory()
    with Election("saved", transport=memory, **ALONE) as election, election.lead(30):
        election.publish("kept")
    assert "on strike" in caplog.text
    with Election("saved", transport=memory, protocol="quorum", **ALONE) as election:
        eventually(lambda: election.value == "kept")
    with pytest.raises(InterrexError, match="another voter or election"):
        Election("other", transport=memory, **ALONE).start()


def test_a_persister_may_be_awaited(caplog):
    async def main():
        memory = AwaitedMemory()
        async with aio.Election("saved", transport=memory, **ALONE) as election, election.lead(30):
            await election.publish("kept")
        election = aio.Election("saved", transport=memory, **ALONE)
        with pytest.raises(InterrexError, match="stopped"):
            await asyncio.gather(election.start(), election.stop())
        async with election:
            assert election.value == "kept"

    asyncio.run(main())
    assert "on strike" in caplog.text


def test_a_stop_during_restore_ends_the_start():
    memory = Memory()
    memory.restore = lambda: election.stop()  # as a signal handler does
    election = Election("saved", transport=memory, **ALONE)
    with pytest.raises(InterrexError, match="stopped"):
        election.start()


def test_voters_are_checked():
    election = Election("x", transport=print, **ALONE)
    election.add_voter("b")
    election.remove_voter("a")
    with pytest.raises(ConfigError, match="1 to 7"):
        election.remove_voter("b")
    for names in ("abc", ["a,b"], [1]):
        with pytest.raises(TypeError, match="a list of names"):
            election.set_voters(names)
    for wrong in ({"url": "host:a?self=a"}, {"voters": "ab"}, {"label": None}):
        with pytest.raises(ConfigError, match="option voters"):
            Election("x", transport=print, **ALONE | wrong)
