"""Calls when a key's task or the listing hangs, or the task has not started before a drain."""

import asyncio
import contextlib
import threading

import pytest
from conftest import LIMIT, eventually, refused
from key_sites import Site

from interrex import _key_listing


@pytest.fixture(params=["threads", "asyncio"])
def site(request, name):
    with contextlib.closing(Site(request.param, name)) as made:
        yield made


def test_a_call_is_refused_while_its_task_ignores_an_abort(site, clock):
    released = threading.Event()
    site.keys, site.linger = ["k"], lambda _: released.is_set
    a = site.join("a", progress_timeout=10)
    assert site.do(a.ask("k", "command")) == ["a", "k", "a"]
    clock.let_pass(11)
    eventually(lambda: site.problems(a))
    clock.let_pass(11)
    refused("UNREACHABLE", lambda: site.do(a.ask("k", "command")), "'k' has not returned")
    for site.keys in ([], ["k"]):
        site.do(a.refresh_keys())
    refused("UNREACHABLE", lambda: site.do(a.ask("k", "command")), "'k' has not returned")
    released.set()
    eventually(lambda: len(site.starts) == 2 and site.running)
    site.running["k"][1].progress()
    assert site.do(a.ask("k", "command")) == ["a", "k", "a"]


def test_a_stall_and_the_error_that_follows_it_are_one_failed_start(site, clock):
    starts = []

    def blocking(_, leadership):
        starts.append(leadership)
        leadership.draining.wait()
        raise OSError("socket closed")

    async def awaiting(_, leadership):
        starts.append(leadership)
        with contextlib.suppress(asyncio.CancelledError):
            await leadership.draining.wait()
        raise OSError("socket closed")

    a, task = site.join("a"), awaiting if site.is_aio else blocking
    ended = site.begin(a.run_keys, task, keys=lambda: ["k"], progress_timeout=10, start_limit=600)
    for count in (1, 2):
        eventually(lambda count=count: len(starts) == count)
        clock.let_pass(11)
    eventually(lambda: len(starts) == 3)
    refused("TIMEOUT", lambda: site.do(a.ask("k", "command", timeout=0.1)))
    site.do(a.stop())
    ended()


def test_a_call_waits_for_no_further_listing_after_one_has_timed_out(site, monkeypatch):
    monkeypatch.setattr(_key_listing, "_LIMIT_S", 0.5)
    entered = threading.Event()
    site.keys = ["k"]
    a = site.join("a")
    site.settle()
    listing = a._group.keys.runners[0].listing
    site.before_list = lambda: entered.set() or bool  # it hangs
    listing.refresh()
    assert entered.wait(LIMIT)
    listing._limit = 600  # for the next one
    listing.refresh()
    for key in ("waiting", "later"):
        assert site.do(a.ask(key, "command")) == ["a", key, None]
