"""The previous release's examples compile and run on this checkout."""

import json
import re
import signal
import sys

import pytest
from private_servers import free_port

from .processes import LIMIT, Program, until
from .releases import ROOT, compile_c, environment, extract, run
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
LASTING = {"node/leader.js": "the singular work"}
NETWORKED = [
    "http/leader.mjs",
    "streams/leader.py",
    "udp/leader.c",
    "udp/leader.mjs",
    "udp/leader.py",
]
TENANTS = ["tenant-events/worker.mjs", "tenant-events/worker.py"]
NEST = ["bull-producer", "mqtt-gateway"]
MANIFEST = "statefulset/peers.yaml"  # it needs a cluster
# The examples that need a step from the changelog, as {example: {pattern: replacement}}.
UPGRADE_STEPS = {}
# In Node.js and Python, the library drains on SIGTERM, and then lets the signal end the process.
# The changelog's step for a Nest application without a server.
AS_WORKER = {"INTERREX_CANDIDATE": "true"}
DRAINED = -signal.SIGTERM


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    """The examples, laid out so that they use this checkout's packages."""
    directory = tmp_path_factory.mktemp("release")
    (directory / "node_modules").symlink_to(ROOT / "node_modules")
    extract(directory, "examples")
    for example, steps in UPGRADE_STEPS.items():
        file = directory / "examples" / example
        for pattern, replacement in steps.items():
            text, count = re.subn(pattern, replacement, file.read_text())
            assert count, f"{example} has no {pattern}"
            file.write_text(text)
    return directory / "examples"


def command(old, example):
    file = old / example
    if file.suffix == ".c":
        return [compile_c(file, file.with_suffix(""))]
    return [sys.executable, "-W", "error", file] if file.suffix == ".py" else ["node", file]


@pytest.fixture(scope="module")
def demo(old):
    """Type-checks both Nest examples in one run, since Nest's types take most of tsc's time."""
    project = {
        "extends": "./bull-producer/tsconfig.json",
        "compilerOptions": {"rootDir": ".", "outDir": "."},
        "include": [f"{name}/src" for name in NEST],
        "exclude": [],
    }
    (old / "tsconfig.json").write_text(json.dumps(project))
    run("tsc", "-p", old)
    return old / "bull-producer"


def test_every_example_is_covered(old):
    files = old.glob("*/*")
    programs = (f for f in files if f.parent.name not in NEST and f.suffix not in ("", ".md"))
    found = {f"{f.parent.name}/{f.name}" for f in programs}
    assert found == {*ENDING, *LASTING, *NETWORKED, *TENANTS, MANIFEST}


@pytest.mark.parametrize("example", ENDING)
def test_an_example_that_ends(old, example, tmp_path):
    variables = environment(ROOT, INTERREX_URL=f"local://{tmp_path}")
    assert ENDING[example] in run(*command(old, example), env=variables, timeout=LIMIT)


@pytest.mark.parametrize("example", LASTING)
def test_an_example_that_runs_until_a_signal(old, example, stack, tmp_path):
    program = Program(stack, command(old, example), INTERREX_URL=f"local://{tmp_path}")
    program.expect(LASTING[example])
    assert program.stop() == DRAINED
    program.expect("no longer the leader")


@pytest.mark.parametrize("example", NETWORKED)
def test_an_example_with_its_own_network(old, example, stack, tmp_path):
    """With two voters, neither leads unless packets travel both ways."""
    words, ports = command(old, example), set()
    while len(ports) < 2:
        ports.add(str(free_port()))
    voters = [Program(stack, [*words, port, ",".join(ports), tmp_path]) for port in ports]
    until(lambda: any("leads, term" in voter.output for voter in voters))
    status = 0 if example.endswith(".c") else DRAINED
    assert [voter.stop() for voter in voters] == [status, status]


@pytest.mark.parametrize("example", TENANTS)
def test_a_group_turns_an_event_into_a_job(old, example, stack, tmp_path):
    store = Redis(stack, tmp_path)
    store.client.sadd("tenants", "acme")
    event = store.client.xadd("events:acme", {"body": "hello"})
    program = Program(stack, command(old, example), REDIS_URL=store.url)
    data = until(lambda: store.client.hget(f"bull:events:acme-{event}", "data"))
    assert json.loads(data) == {"tenant": "acme", "id": event, "body": "hello"}
    assert program.stop() == DRAINED


def test_the_nest_demo_turns_an_event_into_a_job(demo, stack):
    store, report = Redis(stack, demo / "redis"), demo / "report"
    report.touch()
    store.client.xadd("demo:events", {"n": 1})
    commands = {
        "producer": ["node", demo / "src/producer.js"],
        "worker": ["node", demo / "src/worker.js"],
        "reporter": [sys.executable, demo / "reporter.py"],
    }
    shared = {"DEMO_PORT": store.server.port, "DEMO_REPORT": report, "DEMO_FEED": "events"}
    shared |= AS_WORKER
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
    until(lambda: " reporter 1\n" in report.read_text())
    assert [job for _, job in store.client.xrange("demo:finished")] == [{"n": "1", "by": "worker"}]
    for program in programs:
        program.stop()


@pytest.mark.long
def test_the_nest_demo_runs_to_its_end(demo):
    variables = environment(ROOT, DEMO_PYTHON=sys.executable, **AS_WORKER)
    output = run("node", demo / "src/demo.js", env=variables)
    assert "duplicates=0 lost=0" in output
