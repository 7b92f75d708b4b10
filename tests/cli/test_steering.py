"""`jobs --pause`, `--resume` and `--run`."""

import json
import time

import pytest

from .command import Place


@pytest.fixture
def place(redis):
    return Place(redis.url)


def record(place):
    return json.loads(place.ask("jobs", "--json").stdout)


def tick(place, number):
    done = place.ask("run", "--job", "report", "--tick", str(number), "echo", "ran")
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout


def test_a_pause_needs_no_leader_and_holds_for_a_crontab(place):
    assert tick(place, 1) == "ran\n"
    assert place.ask("jobs", "--pause", "report").returncode == 0
    assert place.ask("jobs").stdout.split("\t")[4] == "paused"
    assert tick(place, 2) == ""
    assert place.ask("jobs", "--resume", "report").returncode == 0
    assert (tick(place, 2), tick(place, 3)) == ("", "ran\n")


def test_the_end_of_a_pause_is_a_duration_or_a_time(place):
    tick(place, 1)
    pause = ["jobs", "--pause", "report", "--until"]
    before = time.time()
    assert place.ask(*pause, "2h").returncode == 0
    assert before - 1 < record(place)["pausedUntil"] / 1000 - 7200 < time.time()
    for given, shown in {
        "2104-02-29T23:30:15.25-02:00": "2104-03-01T01:30:15.250Z",
        "2100-03-01 06:00Z": "2100-03-01T06:00:00Z",
    }.items():
        assert place.ask(*pause, given).returncode == 0
        assert place.ask("jobs").stdout.split("\t")[4] == f"paused until {shown}"
    for bad in ("60", "2100-02-29T00:00Z", "2100-01-01T06:00", "2100-01-01T06:00Zz", "soon"):
        refused = place.ask(*pause, bad)
        assert (refused.returncode, "a time with its zone" in refused.stderr) == (64, True)
    assert "in the future" in place.ask(*pause, "2020-01-01T00:00Z").stderr
    assert "needs --pause" in place.ask("jobs", "--until", "1h").stderr
    assert "combined" in place.ask("jobs", "--pause", "a", "--resume", "a").stderr
    assert place.ask("jobs", "--pause", "another").returncode == 1
