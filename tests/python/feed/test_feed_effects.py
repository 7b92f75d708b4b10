"""Runs tests/effects/feeds.json through feed_queue, with public API only."""

import asyncio
import inspect
import json

import pytest
from conftest import ROOT
from feed_steps import run_steps, snake

from interrex import ConfigError, Election
from interrex.bullmq import feed_queue

ROWS = json.loads((ROOT / "tests/effects/feeds.json").read_text())


@pytest.fixture(scope="module")
def failures(request, shared_redis, tmp_path_factory):
    """The selected rows run at once, because they mostly wait."""
    selected = [it for it in request.session.items if it.function is test_an_effect]
    titles = [it.callspec.params["title"] for it in selected]
    directory = tmp_path_factory.mktemp("effects")

    async def run_all():
        runs = (run_steps((title, ROWS[title]), shared_redis, directory) for title in titles)
        return await asyncio.gather(*runs, return_exceptions=True)

    return dict(zip(titles, asyncio.run(run_all()), strict=True))


@pytest.mark.parametrize("title", ROWS)
def test_an_effect(title, failures):
    if failures[title] is not None:
        raise failures[title]


def test_every_option_has_a_row():
    parameters = inspect.signature(feed_queue).parameters.values()
    options = {it.name for it in parameters if it.kind is it.KEYWORD_ONLY}
    starts = [step[2] for row in ROWS.values() for step in row if step[0] == "start" and step[2:]]
    assert "name" in options
    assert options - {snake(key) for given in starts for key in given} == set()


def test_threads_have_no_feeds_for_the_table_to_run():
    with pytest.raises(ConfigError, match=r"a feed needs an interrex\.aio\.Election"):
        feed_queue(object(), Election("billing", url="memory:"), lambda _: [], name="orders")
