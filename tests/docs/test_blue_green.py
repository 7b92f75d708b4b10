"""The manual's recipe moves a job and a feed to the other colour, and back."""

import json
import re
import signal
import time

import pytest
from conftest import LIMIT, eventually
from pages import blocks_of
from private_servers import PostgresServer
from test_production import Deployment, stop

PREEMPTS_AFTER = 45  # seconds, as the page says
PAGE = "docs/start/deploying.md"
(RECIPE,) = (it.text for it in blocks_of(PAGE) if it.section == "Blue/green deploys")
OPTIONS = re.search(r"\{ (.*) \}", RECIPE)[1]
# SIGUSR2 stands for the application's own way to call setEligible.
EDITS = {
    "Node.js": {
        "successor:": f"{OPTIONS}, label: process.env.COLOUR, links: 'off', successor:",
        "0 3 * * *": "* * * * * *",
        "'billed', tick": "'billed', tick, process.env.COLOUR",
        "await election.start": "process.on('SIGUSR2', () => election.setEligible(false));\n"
        "await election.start",
    },
    "FastAPI": {
        "successor=": 'priority=os.environ["PRIORITY"], preempt=True, label=os.environ["COLOUR"], '
        'links="off", successor=',
        "0 3 * * *": "* * * * * *",
        'print("billed", run.tick)': 'print("billed", run.tick, os.environ["COLOUR"])',
        "import logging": "import logging, os, signal",
        "    election.every(": """    asyncio.get_running_loop().add_signal_handler(
        signal.SIGUSR2, lambda: asyncio.ensure_future(election.set_eligible(False))
    )
    election.every(""",
    },
}


def await_work_on(site, colour, seconds):
    before = len(site.output())

    def has_moved():
        site.order()
        time.sleep(0.5)
        feed = json.loads(site.shell("interrex feeds --name billing orders --json").stdout or "{}")
        bills = re.search(rf"billed \d+ {colour}", site.output()[before:])
        return bills and (feed.get("owner") or {}).get("label") == colour

    eventually(has_moved, seconds)
    assert colour in site.shell("interrex status --name billing").stdout


@pytest.mark.timeout(400)
@pytest.mark.parametrize("section", EDITS)
@pytest.mark.share("Node.js")
def test_the_work_follows_the_priority_and_nothing_is_lost(section, own_redis, tmp_path):
    with Deployment(section, own_redis, tmp_path, EDITS[section]) as site:
        blue = [site.start(COLOUR="blue", PRIORITY="1") for _ in range(2)]
        await_work_on(site, "blue", 30 + LIMIT)

        green = [site.start(COLOUR="green", PRIORITY="2") for _ in range(2)]
        await_work_on(site, "green", PREEMPTS_AFTER + 2 * LIMIT)
        for instance in green:
            stop(instance)
        await_work_on(site, "blue", LIMIT)

        for _ in range(2):
            site.start(COLOUR="green", PRIORITY="2")
        site.await_members(4)
        for instance in blue:
            instance.send_signal(signal.SIGUSR2)
        await_work_on(site, "green", LIMIT)

        for instance in blue:
            stop(instance)
            site.start(COLOUR="blue", PRIORITY="3")
        await_work_on(site, "blue", PREEMPTS_AFTER + 2 * LIMIT)

        site.assert_one_job_per_order()
        site.assert_billed_each_second(int(site.printed(r"billed (\d+)")[1]))


@pytest.mark.timeout(200)
def test_behind_a_pooler_a_warning_names_the_limit_and_set_eligible_moves_the_job(tmp_path):
    server = PostgresServer("--pgbouncer")
    with Deployment("Node.js", server, tmp_path, EDITS["Node.js"]) as site:
        site.callback(server.end)
        site.url = f"{server.pooler_url}?schema=interrex"
        blue = site.start(COLOUR="blue", PRIORITY="1")
        first = int(site.printed(r"billed (\d+) blue")[1])
        site.start(COLOUR="green", PRIORITY="2")
        site.await_members(2)
        site.printed("priority is ignored")
        blue.send_signal(signal.SIGUSR2)
        site.printed(r"billed \d+ green")
        site.assert_billed_each_second(first)
