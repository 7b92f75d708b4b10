"""Runs tests/feed/cases.json, whose README explains the steps."""

import asyncio
import json

import pytest
from conftest import ROOT
from feed_steps import run_steps

from interrex._feed.stop import FeedStop

CASES = json.loads((ROOT / "tests/feed/cases.json").read_text())
LONG = [
    title for title, steps in CASES.items() if any(it[0] in ("wait", "ownRedis") for it in steps)
]
DEFAULTS = {"restartDelay": 20, "maxRestartDelay": 200}


def run(title, server, directory):
    return run_steps((title, CASES[title]), server, directory, DEFAULTS, FeedStop)


@pytest.mark.parametrize("title", [it for it in CASES if it not in LONG])
async def test_a_rule(title, shared_redis, tmp_path):
    await run(title, shared_redis, tmp_path)


async def test_the_rules_that_mostly_wait(shared_redis, tmp_path):
    async with asyncio.TaskGroup() as group:
        for title in LONG:
            group.create_task(run(title, shared_redis, tmp_path))
