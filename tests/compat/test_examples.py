"""The releases' examples, taken from the history, compile and run unchanged on this checkout."""

import json
import re
import sys

import pytest
from private_servers import free_port

from . import listings
from .examples import NEST, compile_demos, lay_out, versions
from .processes import LIMIT, Program, until
from .releases import RELEASES, ROOT, WITH_SOURCES, compile_c, environment, run
from .stores import Redis

# Each example, and something that it prints when it works.
ENDING = {
    "c/leader.c": "member 2 leads term",
    "c/messages.c": "do chapter 7",
    "c/once.c": "the report of this minute",
    "node/lead.mjs": "the sum is 55",
    "python/aio_lead.py": "done as",
    "python/events.py": "elected",
    "python/lead.py": "the sum is",
    "python/leader_only.py": "written under the fencing token",
    "python/messages.py": "pages done",
}
LASTING = {"node/leader.js": "the singular work", "node/shards.mjs": "mine: a b c d e f"}
NETWORKED = [
    "http/leader.mjs",
    "streams/leader.py",
    "udp/leader.c",
    "udp/leader.mjs",
    "udp/leader.py",
]
TENANTS = ["tenant-events/worker.mjs", "tenant-events/worker.py"]
MANIFEST = "statefulset/peers.yaml"


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    return lay_out(tmp_path_factory.mktemp("examples"))


def command(old, release, example):
    file = old / release / "examples" / example
    if file.suffix == ".c":
        return [compile_c(file, old / f"{release}-{file.parent.name}-{file.stem}")]
    return [sys.executable, "-W", "error", file] if file.suffix == ".py" else ["node", file]


def only_latest_in_ci(cases):
    latest = {example: release for release, example in cases}
    return [
        pytest.param(release, example, marks=() if release == latest[example] else pytest.mark.long)
        for release, example in cases
    ]


def test_every_example_is_covered(old):
    files = old.glob("???????/examples/*/*")
    programs = (f for f in files if f.parent.name not in NEST and f.suffix != ".md")
    found = {f"{f.parent.name}/{f.name}" for f in programs}
    assert found == {*ENDING, *LASTING, *NETWORKED, *TENANTS, MANIFEST}


@pytest.mark.parametrize(("release", "example"), versions(ENDING))
def test_an_example_that_ends(old, release, example, tmp_path):
    variables = environment(ROOT, INTERREX_URL=f"local://{tmp_path}")
    assert ENDING[example] in run(*command(old, release, example), env=variables, timeout=LIMIT)


@pytest.mark.parametrize(("release", "example"), versions(LASTING))
def test_an_example_that_runs_until_a_signal(old, release, example, stack, tmp_path):
    program = Program(stack, command(old, release, example), INTERREX_URL=f"local://{tmp_path}")
    program.expect(LASTING[example])
    assert program.stop() == 0


@pytest.mark.parametrize(("release", "example"), versions(NETWORKED))
def test_an_example_with_its_own_network(old, release, example, stack, tmp_path):
    """With two voters, neither leads unless packets travel both ways."""
    words, ports = command(old, release, example), set()
    while len(ports) < 2:
        ports.add(str(free_port()))
    voters = [Program(stack, [*words, port, ",".join(ports), tmp_path]) for port in ports]
    until(lambda: any("leads, term" in voter.output for voter in voters))
    assert [voter.stop() for voter in voters] == [0, 0]


@pytest.mark.parametrize(("release", "example"), only_latest_in_ci(versions(TENANTS)))
def test_a_group_turns_an_event_into_a_job(old, release, example, stack, tmp_path):
    store = Redis(stack, tmp_path)
    store.client.sadd("tenants", "acme")
    event = store.client.xadd("events:acme", {"body": "hello"})
    program = Program(stack, command(old, release, example), REDIS_URL=store.url)
    data = until(lambda: store.client.hget(f"bull:events:acme-{event}", "data"))
    assert json.loads(data) == {"tenant": "acme", "id": event, "body": "hello"}
    assert program.stop() == 0


@pytest.mark.parametrize(("release", "example"), versions([MANIFEST]))
def test_a_manifest_uses_only_listed_flags_and_routes(old, release, example):
    """It needs a cluster to run. test_api.py checks that the listing is still true."""
    text = (old / release / "examples" / example).read_text()
    lines = listings.before(release, "command") | listings.additions(release, "command")
    listing = "".join(f"{line}\n" for line in lines)
    flags, routes = re.findall(r" (--[a-z-]+),", text), re.findall(r"path: (/[\w-]+)", text)
    assert flags
    assert routes
    assert [flag for flag in flags if not re.search(rf"run {flag}\s", listing)] == []
    assert [route for route in routes if f"GET {route}: " not in listing] == []


def test_the_nest_demos_turn_an_event_into_a_job(stack, tmp_path):
    """All are compiled. test_mixed.py runs every one to its end."""
    distinct = [one for one in RELEASES if one != WITH_SOURCES]  # the next has the same sources
    first, *_, latest = compile_demos(lay_out(tmp_path), distinct).values()
    for demo in (first, latest):
        store, report = Redis(stack, demo / "redis"), demo / "report"
        report.touch()
        store.client.xadd("demo:events", {"n": 1})
        commands = {
            "producer": ["node", demo / "src/producer.js"],
            "worker": ["node", demo / "src/worker.js"],
            "reporter": [sys.executable, demo / "reporter.py"],
        }
        shared = {"DEMO_PORT": store.server.port, "DEMO_REPORT": report, "DEMO_FEED": "events"}
        programs = [
            Program(
                stack,
                words,
                **shared,
                DEMO_LABEL=name,
                DEMO_ELECTION=name,
                DEMO_BELIEFS=demo / name,
            )
            for name, words in commands.items()
        ]
        for program in programs:
            program.expect('"ready"')
        until(lambda report=report: " reporter 1\n" in report.read_text())
        assert [job for _, job in store.client.xrange("demo:finished")] == [
            {"n": "1", "by": "worker"}
        ]
        for program in programs:
            program.stop()
