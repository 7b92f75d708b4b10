"""Python's page and the sidecar show no error message, lock key, label or metadata by default."""

import asyncio
import contextlib
import json
import re
import subprocess
import sys
import urllib.error
import urllib.request

import pytest
from namespaces import permitted_way
from private_servers import LIMIT, eventually

from interrex import Election, status

from .command import Place
from .test_http import Sidecar, sidecar

SECRETS = ["secret-error", "secret-key", "secret-label", "secret-meta"]
PATHS = ["/", "/leader", "/healthz", "/readyz", "/caught-up", "/metrics", "/events"]
URLS = ["amqp://app:hunter2@mq", "?next=amqp%3A%2F%2Fapp%3Ahunter2%40mq", r"a:\/\/b:hunter2@c"]
POD = "192.0.2.1"


def fail(_):
    raise ValueError("secret-error at postgres://app:hunter2@db/app")


@pytest.fixture
def member(redis):
    """It leads with a failed job, a failing feed's report and a lock."""
    options = {"url": redis.url, "label": "secret-label"}
    election = Election("x", meta={"secret-meta": URLS}, **options)
    election.every("report", 1, fail, retry=False)
    with election, Election("x.feed.orders", **options) as feed, election.lock("secret-key"):
        eventually(feed.is_leader)
        error = {"message": "secret-error", "cause": "secret-error", "at": 1, "position": "secret"}
        failing = {"isFailing": True, "isStopped": True, "lastError": error}
        feed.publish({"feed": 1, "position": "secret-cursor", **failing})
        eventually(lambda: len(election.problems()) == 2)
        yield election


def first_event(application):
    async def ask():
        sent = asyncio.Queue()
        scope = {"type": "http", "method": "GET", "headers": [(b"accept", b"text/event-stream")]}
        serving = asyncio.create_task(application(scope, sent.get, sent.put))
        *_, event = [await sent.get() for _ in range(3)]
        serving.cancel()
        return event["body"].decode()

    return asyncio.run(ask())


def answer(port, path):
    """The body, or a stream's first event."""
    try:
        response = urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=LIMIT)
    except urllib.error.HTTPError as refusal:
        response = refusal
    with response:
        if path == "/events":
            return next(line for line in response if line.startswith(b"data:")).decode()
        return response.read().decode()


def once_read(look):
    """The first state of a member that has read the jobs and feeds."""
    seen = []
    eventually(lambda: seen.append(look()) or '"isReading":true' not in seen[-1])
    return seen[-1]


@contextlib.contextmanager
def observer(redis, *words):
    with Place(redis.url).running("--candidate=false", *words) as process:
        port = re.search(r":(\d+)$", process.stderr.readline())[1]
        seen = ['"job-failed"', '"feed-stopped"', '"lockCount":1']
        eventually(lambda: all(part in answer(port, "/events") for part in seen))
        yield port


def test_the_page_of_python(member):
    plain = first_event(status.page(member))
    assert not re.search("secret|hunter2", plain)
    assert '"job-failed"' in plain
    assert '"feed-stopped"' in plain
    detailed = first_event(status.page(member, details=True))
    assert [secret for secret in SECRETS if secret in detailed] == SECRETS
    assert "hunter2" not in detailed
    with pytest.raises(TypeError, match="details must be True or False"):
        status.page(member, details="false")


def test_the_page_of_python_says_that_it_has_not_read_the_jobs(redis):
    options = {"url": redis.url, "timeout": 600, "links": "off"}
    with Election("x", **options) as leader, Election("x", candidate=False, **options) as watcher:
        eventually(leader.is_leader)
        with pytest.raises(ValueError, match="secret-error"):
            leader.run_once("report", 1, fail)
        application = status.page(watcher)
        redis.freeze()
        try:
            assert '"isReading":true' in first_event(application)
        finally:
            redis.thaw()
        assert '"job-failed"' in once_read(lambda: first_event(application))


def test_the_page_of_python_reads_the_jobs_of_a_member_that_starts_later(member, redis):
    watcher = Election("x", url=redis.url, candidate=False, links="off")
    states = []

    async def send(message):
        if message.get("body", b"").startswith(b"data:"):
            states.append(json.loads(message["body"].removeprefix(b"data:")))
            if len(states) == 1:
                watcher.start()

    scope = {"type": "http", "method": "GET", "headers": [(b"accept", b"text/event-stream")]}
    try:
        asyncio.run(status.page(watcher)(scope, None, send))
    finally:
        watcher.stop()
    assert all(state["isReading"] or state["jobCount"] == 1 for state in states[1:])


def test_a_sidecar_says_that_it_is_reading_until_it_has_jobs_and_feeds(member, redis):
    with sidecar(Place(redis.url), "--candidate=false") as one:
        assert '"isReading":true' in answer(one.port, "/events")
        state = once_read(lambda: answer(one.port, "/events"))
        assert ('"job-failed"' in state, '"feed-stopped"' in state) == (True, True)


def test_a_sidecar_shows_that_it_cannot_use_the_ledger(redis):
    with Election("x.cron", url=redis.url) as stranger:
        eventually(stranger.is_leader)
        stranger.publish("no ledger")
        with sidecar(Place(redis.url), "--candidate=false") as one:
            assert "not a job ledger" in once_read(lambda: answer(one.port, "/events"))


def test_a_sidecar_beyond_loopback(member, redis):
    with observer(redis, "--http", "0.0.0.0:0") as port:
        assert json.loads(answer(port, "/leader"))["leader"]["id"] == member.id
        for path in PATHS:
            assert not re.search("secret-|hunter2", answer(port, path)), path


@pytest.mark.parametrize("words", [["0"], ["0.0.0.0:0", "--http-details"]])
def test_a_sidecar_on_loopback_or_with_the_flag(member, redis, words):
    with observer(redis, "--http", *words) as port:
        eventually(lambda: all(secret in answer(port, "/events") for secret in SECRETS))
        assert "hunter2" not in answer(port, "/events")


@pytest.mark.parametrize("scheme", ["amqp://", "amqp%3A%2F%2F"])
def test_the_health_route_masks_a_url_in_a_label(redis, scheme):
    place = Place(redis.url)
    preferred = ["--priority=1", "--preempt"]  # so that the worker does not take over
    with place.running("--label", f"{scheme}app:hunter2@mq", "--http=0", *preferred) as process:
        eventually(Sidecar(process).leads)
        with sidecar(place, "--quiet", "sleep", "600") as worker:
            eventually(lambda: "degraded" in worker.ask("/healthz")[1])
            assert f"the leader {scheme}***@mq lacks" in worker.ask("/healthz")[1]


CLIENT = """
import json, sys, time, urllib.request
def token(host):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    while True:
        try:
            return json.load(opener.open(f"http://{host}:8080/leader"))["token"]
        except OSError:
            time.sleep(0.05)
print(json.dumps([bool(token(host)) for host in sys.argv[1:]]))
"""


@pytest.mark.parametrize(("words", "is_given"), [([], False), (["--http-details"], True)])
def test_the_token_goes_only_to_a_loopback_client(tmp_path, words, is_given):
    unshare, _ = permitted_way()
    network = f'ip link set lo up; ip address add {POD}/32 dev lo; exec "$@"'
    run = Place(f"local://{tmp_path}").command("run", "--http", "0.0.0.0:8080", *words, "--")
    client = [sys.executable, "-c", CLIENT, "127.0.0.1", POD]
    command = ["unshare", *unshare, "sh", "-ec", network, "sh", *run, *client]
    printed = subprocess.check_output(command, timeout=LIMIT)
    assert json.loads(printed) == [True, is_given]
