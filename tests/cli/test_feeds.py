"""What the command, the status page and the metrics make of a feed's reports and answers."""

import contextlib
import json

import pytest
from private_servers import eventually

from interrex import Election
from interrex.metrics import Collector

from .command import Place

AT = 1_900_000_000_000
SECRET = "cannot reach 'esdb://ann:hunter2@db:2113?token=hunter2':\n\x1b[2J password=hunter2"
MASKED = "cannot reach 'esdb://***@db:2113?token=***': ?[2J password=***"


@pytest.fixture
def url(tmp_path):
    return f"local://{tmp_path}"


@contextlib.contextmanager
def owner(url, stored=None, name="x.feed.orders", namespace=None, **report):
    """An owner without a queue; the block gets the positions that it has stored."""
    positions = [stored]
    election = Election(name, url=url, namespace=namespace, label="web-1", timeout=30)
    election.handle("position", lambda *_: positions[-1])
    election.handle("seek", lambda payload, _: positions.append(payload["position"]))
    with election:
        eventually(election.is_leader)
        election.publish({"feed": 1, **report})
        yield positions


def feeds_on_page(url):
    with Election("x", url=url) as parent:
        return json.loads(parent._handle.state(b"", True))["feeds"]


def gauges():
    return {
        sample.name.removeprefix("interrex_feed_"): sample.value
        for family in Collector().collect()
        for sample in family.samples
        if sample.name.startswith("interrex_feed_")
    }


def test_the_position_is_the_owners_or_else_marked_as_reported(redis):
    place, error = Place(redis.url), {"message": SECRET, "at": AT}
    with owner(redis.url, 9, position=7, progressAt=AT, lastError=error, isFailing=True):
        with owner(redis.url, name="xy.feed.other"):
            listed = place.ask("feeds")
        *cells, progress, last_error = listed.stdout.split("\t")
        assert (cells, listed.stderr) == (["orders", "failing", "web-1", "9"], "")
        assert progress.startswith("2030-03-17")
        assert last_error == f"{progress} {MASKED}\n"
    left = json.loads(place.ask("feeds", "orders", "--json").stdout)
    assert (left["owner"], left["position"], left["isExact"]) == (None, 7, False)
    assert "last reported position" in place.ask("feeds").stderr
    refused = place.ask("feeds", "orders", "--reset")
    assert (refused.returncode, "has no owner" in refused.stderr) == (69, True)


def test_a_seek_keeps_the_type_of_the_position(url):
    big = str(2**53)
    with owner(url) as positions:
        for current, typed, expected in [
            (5, "-12", -12),
            ("5-0", "12", "12"),
            ("5", '"12"', "12"),
            ("5-0", '"ü"', '"ü"'),
            ({"bigint": "5"}, "12", {"bigint": "12"}),
            (None, "0", 0),
            (None, "12n", {"bigint": "12"}),
            (None, big, {"bigint": big}),
            (None, '"12"', "12"),
            (None, "007", "007"),
        ]:
            positions.append(current)
            done = Place(url).ask("feeds", "orders", "--seek", typed, "--json")
            assert json.loads(done.stdout)["position"] == positions[-1] == expected
        for current, typed in [(5, "1.5"), (5, big), ({"bigint": "5"}, "x"), ("a", "")]:
            positions.append(current)
            assert Place(url).ask("feeds", "orders", "--seek", typed).returncode == 64
            assert positions[-1] == current
        assert Place(url).ask("feeds", "orders", "--reset").returncode == 0
        assert positions[-1] is None


def test_mistakes_are_named(url):
    for words, status, text in [
        ([], 1, "x has no feed"),
        (["order", "--reset"], 1, "no feed called order"),
        (["--reset"], 64, "need the feed's name"),
        (["a", "--reset", "--seek", "1"], 64, "exclude each other"),
        (["a" * 128], 64, "too long"),
        (["redis://:hunter2@db"], 64, '"redis://***@db": pass a URL with --url'),
    ]:
        asked = Place(url).ask("feeds", *words)
        assert (asked.returncode, text in asked.stderr) == (status, True), asked.stderr


def test_the_page_shows_its_own_feeds_without_credentials(url):
    long = {"message": f"{SECRET} amqp://hunter2{'2' * 2000}@db {'é' * 2000}", "at": AT}
    with (
        owner(url, position="https://api/events?key=hunter2", lastError=long, isFailing=True),
        owner(url, name="x.feed.audit"),
        owner(url, name="x.feed.elsewhere", namespace="other"),
        owner("memory:", name="x.feed.memory"),
        owner(url, name="x.feed.none", feed="no"),
    ):
        orders, audit = feeds_on_page(url)
    assert (audit["name"], audit["owner"]["label"]) == ("audit", "web-1")
    assert orders["position"] == "https://api/events?key=***"
    assert orders["lastError"]["message"].startswith(f"{MASKED} amqp://***@db é")
    assert orders["lastError"]["message"].endswith("...")
    assert feeds_on_page(url) == []


@pytest.mark.parametrize("position", [12, "12", {"bigint": "12"}])
def test_metrics(url, position):
    error = {"message": "", "at": AT + 500}
    with owner(url, position=position, progressAt=AT, lastError=error, isFull=True):
        assert gauges() == {
            "position": 12,
            "last_progress_timestamp_seconds": AT / 1000,
            "last_error_timestamp_seconds": AT / 1000 + 0.5,
            "failing": 0,
            "full": 1,
        }


def test_an_owner_without_a_position_answers_exactly(url):
    with owner(url, None, position=7):
        shown = json.loads(Place(url).ask("feeds", "--json").stdout)
    assert (shown["position"], shown["isExact"]) == (None, True)


@pytest.mark.parametrize("cause", ["no route: db", "no route: " + "db " * 2000])
def test_the_cause_of_a_failure_is_printed_once(url, cause):
    error = {"message": f'feed "orders" failed: {cause}', "at": AT, "cause": cause}
    with owner(url, lastError=error, isFailing=True, events=5):
        cells = Place(url).ask("feeds").stdout.rstrip("\n").split("\t")
    assert (cells[5].split(" ", 1)[1], cells[9]) == ('feed "orders" failed', cause)


def test_a_failure_is_shown_whole_and_its_remedy_only_by_the_command(url):
    position, tail = "A" * 1024, "é" * 7000
    error = {"message": "", "at": AT, "position": position, "cause": f"{SECRET} {tail}"}
    error |= {"advice": "Skip it", "remedy": "interrex feeds --url postgres://app@db"}
    with owner(url, lastError=error, isFailing=True, isStopped=True, events=5, lag=0, completeAt=1):
        shown = json.loads(Place(url).ask("feeds", "--json").stdout)["lastError"]
        cells = Place(url).ask("feeds").stdout.rstrip("\n").split("\t")
        assert shown.pop("remedy") == error["remedy"]
        assert feeds_on_page(url)[0]["lastError"] == shown
        assert (shown["position"], shown["cause"]) == (position, f"{MASKED} {tail}")
        assert cells[7:] == ["5", position, shown["cause"], "Skip it:", error["remedy"]]
        assert (cells[1], gauges()["stopped"]) == ("stopped", 1)
        assert gauges()["lag_seconds"] > 1e9


def test_the_lag_of_a_running_feed_is_as_its_owner_measured_it(url):
    with owner(url, events=5, lag=12_500, completeAt=1):
        flags = dict.fromkeys(["failing", "full", "stopped", "hung"], 0)
        assert gauges() == {**flags, "lag_seconds": 12.5, "events": 5}
        assert Place(url).ask("feeds").stdout == "orders\tbehind\tweb-1\t-\t-\t-\t12.5s\t5\n"


@pytest.mark.parametrize("bad", [[1], 1.5, 2**63, {"bigint": '1"'}, {"bigint": 1, "message": 1}])
def test_a_field_of_the_wrong_type_counts_as_absent(url, bad):
    with owner(url, bad, position=bad, progressAt=bad, lastError=bad, isFailing=bad):
        (shown,) = feeds_on_page(url)
        assert [shown[key] for key in ("position", "progressAt", "lastError")] == [None] * 3
        assert json.loads(Place(url).ask("feeds", "--json").stdout) == shown | {"isExact": False}
        assert gauges() == {"failing": 0, "full": 0}
