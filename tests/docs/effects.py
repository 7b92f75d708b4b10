"""What each program of the pages and of examples/ has to get done. One without a row fails."""

import dataclasses
import pathlib
import re
import subprocess
import urllib.request
from collections.abc import Callable

from pages import ROOT, Block, programs
from redis import Redis


@dataclasses.dataclass(frozen=True)
class Effect:
    """A pattern in the output, and what the store or a server has to show besides.

    A group called ``term`` has to be a term that the election's record has reached.
    """

    said: str
    shows: Callable[[Redis, re.Match[str]], object] = lambda *_: True
    repeat: Callable[[Redis], object] = lambda _: None  # gives the program its input again

    def is_there(self, output: str, port: int, term: int) -> bool:
        found = re.search(self.said, output, re.MULTILINE)
        if found is None or int(found.groupdict().get("term", 0)) > term:
            return False
        with Redis(port=port, decode_responses=True) as client:
            return bool(self.shows(client, found))


def published(client: Redis, election: str) -> str:
    return client.hget(f"interrex:{{{election}}}", "value") or ""


def has_job(job: str, election: str) -> Callable[[Redis, re.Match[str]], bool]:
    return lambda client, _: f'"{job}"' in published(client, f"{election}.cron")


def has_checkpoint(client: Redis, found: re.Match[str]) -> bool:
    return int(published(client, f"imports/{found[1]}") or 0) >= 1


def serves_page(client: Redis, found: re.Match[str]) -> bool:
    """The page also lists a job that has failed in another process."""
    url = "redis://{host}:{port}".format(**client.connection_pool.connection_kwargs)
    tick = ["run", "--name", "billing", "--url", url, "--job", "export", "--tick", "1", "false"]
    subprocess.run(["interrex", *tick], capture_output=True, check=False, timeout=60)
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    page = f"http://127.0.0.1:{found[1]}"
    live = urllib.request.Request(page, headers={"accept": "text/event-stream"})
    with direct.open(page) as answer, direct.open(live) as states:
        shows = b"<title>" in answer.read() and any(b'"job-failed"' in line for line in states)
    client.delete("interrex:{billing}")  # so that this leadership does not pass for the program's
    return shows


LEADS = Effect(r"^leading, term (?P<term>\d+)$")
ORDER_HAS_JOB = Effect(
    r"^the order has its job$",
    lambda client, _: client.hget("bull:invoices:1", "data") == '{"order":"4711"}',
)
ONE_LEADS = Effect(r"\A\S+ leads, term \d+\n\Z")
STEP = Effect(r"^a step of leader-only work, with token Token\(term=(?P<term>\d+)")
QUEUED = Effect(
    r"^added (remind-1042-\d+)$",
    lambda client, found: (
        found[1] in client.lrange("bull:emails:wait", 0, -1) and not client.exists("due")
    ),
    repeat=lambda client: client.zadd("due", {"1042": 0}),
)
CONSUMED = Effect(
    r"(?:^handling .*\n){3}", lambda client, _: published(client, "orders") == '{"next":3}'
)
MIGRATED = Effect(r"\Awhat your migration tool does\nnow the application begins\n\Z")
COUNTED = Effect(r"^counted to 1$", lambda client, _: client.get("{stock}:count") == "1")
EXPORTED = Effect(r"^exported in term \d+$", lambda client, _: not client.keys("*.lock.*"))
MEASURED = Effect(r'^interrex_(is_)?leader\{.*"billing".*\} 1(\.0)?$')
CLEANED = Effect(r"^cleaning up to \d+000$", has_job("cleanup", "cleanup"))
# print() writes its line break separately, so two threads can share a line.
IMPORTED = Effect(r"^partition (\w+) imports batch 0(?:$|partition )", has_checkpoint)

# By page and language, in the order of the page; or by file.
EFFECTS: dict[str, list[Effect]] = {
    "README.md js": [LEADS],
    "README.md python": [Effect(r"^sending invoices for \d+000$", has_job("send", "invoices"))],
    "bindings/python/README.md python": [LEADS, LEADS],
    "docs/guides/sources.md js": [ORDER_HAS_JOB],
    "docs/guides/feeds.md js": [
        Effect(
            r"^read order 2$",
            lambda client, _: client.hget("bull:invoices:1", "data") == '{"order":1}',
        )
    ],
    "docs/guides/bull-recipes.md js": [QUEUED],
    "docs/languages/c.md c": [LEADS],
    "docs/guides/calls.md js": [Effect(r"\Arefreshed eu\n\Z")],
    "docs/guides/calls.md python": [Effect(r"\Arefreshed eu\n\Z")],
    "docs/guides/leader-work.md js": [CONSUMED],
    "docs/guides/leader-work.md python": [CONSUMED],
    "docs/guides/feeds.md python": [
        Effect(
            r"^read order 2$",
            lambda client, _: client.hget("bull:invoices:2", "data") == '{"order":2}',
        ),
    ],
    "docs/guides/fencing.md js": [COUNTED],
    "docs/guides/fencing.md python": [COUNTED],
    "docs/stores/host.md js": [ONE_LEADS],
    "docs/guides/schedules.md js": [
        CLEANED,
        Effect(r"^sending invoices$", has_job("invoices", "cron-tasks")),
        Effect(r"^report for .* attempt 1\nran here$", has_job("report", "reports")),
    ],
    "docs/guides/schedules.md python": [
        CLEANED,
        Effect(r"^invoices for \d+\nran here$", has_job("invoices", "hourly")),
    ],
    "docs/guides/locks.md js": [EXPORTED, MIGRATED],
    "docs/guides/locks.md python": [EXPORTED, MIGRATED],
    "docs/operating/monitoring.md js": [MEASURED],
    "docs/operating/monitoring.md python": [MEASURED],
    "docs/languages/node.md js": [Effect(r"^leading, term (?P<term>\d+)\nleader-only work$")],
    "docs/guides/keys.md js": [
        Effect(r"\A(?=(.*\n){3}\Z)(hello\n)?acme true\n(hello\n)?other false\n(hello\n)?\Z")
    ],
    "docs/guides/keys.md python": [Effect(r"\Aacme got hello on \S+\n\Z")],
    "docs/guides/partitions.md js": [IMPORTED],
    "docs/stores/peers.md js": [ONE_LEADS],
    "docs/languages/python.md python": [STEP, STEP, IMPORTED],
    "docs/start/quick-start.md js": [Effect(r"^process \d+ leads, term (?P<term>\d+)$")],
    "docs/operating/status.md js": [Effect(r"^status page on port (\d+)$", serves_page)],
    "docs/guides/testing.md js": [Effect(r"pass 1$")],
    "docs/guides/testing.md python": [Effect(r"^1 passed")],
    "examples/node/lead.mjs": [Effect(r"^the sum is 55$")],
    "examples/node/leader.js": [Effect(r"^the singular work$")],
    "examples/python/aio_lead.py": [Effect(r"^term (?P<term>\d+): done as \w{32}$")],
    "examples/python/events.py": [Effect(r"^elected Token(?s:.*)^\S+ leader$")],
    "examples/python/lead.py": [Effect(r"^term (?P<term>\d+): the sum is 55$")],
    "examples/python/leader_only.py": [
        Effect(r"^written under the fencing token Token\(term=(?P<term>\d+)")
    ],
    "examples/python/messages.py": [
        Effect(r"^south: 120 pages done$", lambda client, _: ":5}" in published(client, "crawl"))
    ],
}


def row_of(program: Block | pathlib.Path) -> str:
    if isinstance(program, Block):
        return f"{program.page} {program.language}"
    return program.relative_to(ROOT).as_posix()


def effect_of(program: Block | pathlib.Path) -> Effect:
    row, index = row_of(program), 0
    if isinstance(program, Block):
        alike = [each for each in programs(program.language) if row_of(each) == row]
        index = [each for each in alike if not each.file].index(program)
    assert index < len(EFFECTS.get(row, [])), f"{program}: add its effect to tests/docs/effects.py"
    return EFFECTS[row][index]
