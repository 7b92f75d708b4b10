"""Elections that nobody takes part in leave the store, and others don't."""

import json

import pytest
from private_servers import RedisServer, eventually

from interrex import Election

from .command import Place, interrex


@pytest.fixture(params=["redis", "postgres", "etcd"])
def url(request):
    server = request.getfixturevalue(request.param)
    yield server.url
    if request.param == "postgres":
        server.say("DROP TABLE interrex_ledger")
    elif request.param == "etcd":
        server.say("del", "--prefix", "interrex/")


def hold(url, *names):
    for name in names:
        assert Place(url, name).ask("run", "--", "true").returncode == 0


def purge(url, *words):
    asked = interrex("purge", "--url", url, *words)
    while "55P03" in asked.stderr:  # a crowded machine's PostgreSQL, which held a lock for too long
        asked = interrex("purge", "--url", url, *words)
    assert (asked.returncode, asked.stderr) == (0, "")
    return asked.stdout.splitlines()


def states(url, *words):
    return {line["name"]: line["state"] for line in map(json.loads, purge(url, "--json", *words))}


def test_names_and_patterns_say_which_ones(url):
    hold(url, "job-1", "job-2", "job 3*", "other")
    assert purge(url, "other") == ["other\tforgotten"]
    assert states(url, "--name", "job-2", "--dry-run") == {"job-2": "unused"}
    assert states(url, "job-?") == {"job-1": "forgotten", "job-2": "forgotten"}
    assert states(url, "*") == {"job 3*": "forgotten"}
    assert states(url, "*") == {}


def test_what_is_no_election_is_left_alone(redis):
    for key in ("interrex:{a\nb}", "interrex:{}", "interrex:{x}:y", "interrexes:{x}"):
        redis.call("SET", key, "theirs")
    assert purge(redis.url, "*") == []
    assert redis.call("DBSIZE") == ":5"


def test_where_somebody_takes_part_it_stays(url):
    with Election("led", url=url, label="web-1") as led:
        eventually(led.is_leader)
        token = led.token
        assert purge(url, "led") == ["led\tkept, led by web-1"]
        assert led.token == token
        with Election("seen", url=url, candidate=False):
            assert states(url, "*") == {"led": "kept", "seen": "kept"}
            assert states(url, "--dry-run", "seen") == {"seen": "perhaps unused"}
        eventually(lambda: len(led.members()) == 1)  # a row is left only where the store stalled


def test_a_leader_with_other_settings_is_no_trouble(url):
    hold(url, "job")
    with Election("a", url=url, label="web-1", heartbeat=0.05, timeout=0.5, takeover="safe") as led:
        eventually(led.is_leader)
        assert purge(url, "*") == ["a\tkept, led by web-1", "job\tforgotten"]


def test_a_leader_that_died_is_no_one(url):
    place = Place(url, "job")
    with place.running("--profile", "swift", "--", "sleep", "60") as run:
        eventually(lambda: place.ask("status").returncode == 0)
        run.kill()
    if url.startswith("etcd"):  # there a presence outlives its process by two seconds
        eventually(lambda: purge(url, "*") == ["job\tforgotten"])
    else:
        assert purge(url, "*") == ["job\tforgotten"]


def test_a_dry_run_only_looks(url):
    hold(url, "job")
    with Election("led", url=url) as led:
        eventually(led.is_leader)
        for _ in range(2):
            assert states(url, "--dry-run", "*") == {"job": "unused", "led": "in use"}


def test_an_age_is_the_time_since_somebody_led(url):
    hold(url, "job")
    if url.startswith("etcd"):
        asked = interrex("purge", "--url", url, "--older-than", "1h", "job")
        assert (asked.returncode, asked.stdout) == (64, "")
        assert "stores no timestamps" in asked.stderr
        return
    assert states(url, "--older-than", "1h", "job") == {}
    eventually(lambda: states(url, "--older-than", "1s", "--dry-run", "job"))
    assert states(url, "--older-than", "1s", "job") == {"job": "forgotten"}


def test_a_long_leadership_counts_until_its_end(redis):
    with Election("job", url=redis.url) as job:
        eventually(job.is_leader)
        redis.call("HSET", "interrex:{job}", "used", "1")
    assert states(redis.url, "--older-than", "1h", "job") == {}


def test_a_name_that_is_not_there_is_told(url):
    hold(url, "job")
    asked = interrex("purge", "--url", url, "jbo", "job")
    assert (asked.returncode, asked.stdout) == (1, "job\tforgotten\n")
    assert asked.stderr == "interrex: there is no election jbo\n"


def test_whole_names_need_no_list(redis):
    hold(redis.url, "job")
    redis.call("ACL", "SETUSER", "default", "-scan")
    assert purge(redis.url, "job") == ["job\tforgotten"]
    asked = interrex("purge", "--url", redis.url, "*")
    assert (asked.returncode, asked.stdout) == (69, "")
    assert "give full names" in asked.stderr


def test_a_cluster_takes_whole_names(tmp_path):
    node = RedisServer(tmp_path, cluster=True)
    try:
        hold(node.url, "job", "other")
        assert purge(node.url, "job", "other") == ["job\tforgotten", "other\tforgotten"]
        assert interrex("purge", "--url", node.url, "*").returncode == 69
        hold(node.url, r"a[*]?\b")
        assert states(node.url, r"a\[\*]\?\\b") == {r"a[*]?\b": "forgotten"}
        assert "name has at most" in interrex("purge", "--url", node.url, "a" * 1000).stderr
    finally:
        node.end()


def test_the_next_leader_of_a_forgotten_election_has_a_later_term(url):
    terms = []
    for _ in range(3):
        with Election("job", url=url, ephemeral=True) as job:
            eventually(job.is_leader)
            terms.append(job.token.term)
        assert states(url, "--dry-run", "*") == {}
    assert terms == sorted(set(terms))


def test_nothing_of_an_ephemeral_election_stays(redis):
    for number in range(50):
        with Election(f"job-{number}", url=redis.url, ephemeral=True) as job:
            eventually(job.is_leader)
            job.publish(number)
    assert redis.call("DBSIZE") == ":1"  # the store's own identity


@pytest.mark.parametrize(
    ("words", "told"),
    [
        ([], "purge needs names or patterns"),
        (["y", "--name", "x"], "either --name NAME, or interrex purge NAME..."),
        (["--url", "memory:", "x"], "purge is not supported on memory:"),
        (["--older-than", "long", "x"], '--older-than is "long": it must be a duration'),
    ],
)
def test_what_it_can_not_do_is_refused(words, told):
    asked = interrex("purge", *words, INTERREX_URL="local:")
    assert (asked.returncode, asked.stdout) == (64, "")
    assert told in asked.stderr
