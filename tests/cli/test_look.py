"""The verbs that look at an election, and speak to its members: they never join it."""

import contextlib
import json
import re
import subprocess
import time

import pytest
from acquaintance import together
from private_servers import LIMIT, eventually, free_port

from interrex import Election, Partitions

from .command import Place

LASTING = {"heartbeat": 0.05, "timeout": 5}


@pytest.fixture
def place(redis):
    return Place(redis.url)


@pytest.fixture
def members(redis):
    """One leads, two follows, and three observes."""
    with together(
        Election("x", url=redis.url, label="one", meta={"zone": "a"}, **LASTING),
        Election("x", url=redis.url, label="two", **LASTING),
        Election("x", url=redis.url, label="three", candidate=False, **LASTING),
    ) as everybody:
        yield everybody


def lines(place, *words):
    return [json.loads(line) for line in place.ask(*words, "--json").stdout.splitlines()]


def test_status_says_who_leads(place, members):
    one = members[0]
    asked = place.ask("status")
    assert asked.returncode == 0
    [first] = one.successions()
    since = time.strftime("%Y-%m-%dT%H:%M:%S%z", time.localtime(first.since))
    assert asked.stdout == (
        f"one leads, term {one.token.term}, 3 members\n"
        f"since {since}, when it became the first leader\n"
    )
    leader = {"id": one.id, "label": "one", "term": one.token.term}
    began = {"since": round(first.since * 1000), "reason": "first", "text": first.text}
    succession = leader | began | {"predecessorId": None, "predecessor": None}
    assert lines(place, "status") == [
        {"leader": leader, "memberCount": 3, "guarantee": "term", "succession": succession}
    ]
    assert len(one.members()) == 3  # nobody has joined


def test_status_lists_priorities(place, redis):
    with (
        Election("x", url=redis.url, label="one", **LASTING) as one,
        Election("x", url=redis.url, label="two", priority=-3, **LASTING),
    ):
        eventually(lambda: one.token)
        assert place.ask("status").stdout.splitlines()[2:] == ["two\tpriority -3"]
        (told,) = lines(place, "status")
        assert [(it["label"], it["priority"]) for it in told["priorities"]] == [("two", -3)]


def test_status_says_who_owns_which_partitions(place, redis):
    options = {"url": redis.url, "partitions": ["eu", "us", "asia"], **LASTING}
    with Partitions("x", label="one", weight=2, **options) as one:
        eventually(lambda: len(one.owned()) == 3)
        with Partitions("x", label="two", **options) as two:
            eventually(lambda: two.owned())
            shared = [
                "3 partitions, 2 members, 0 unowned",
                "one\tweight 2\towns 2: eu, us",
                "two\tweight 1\towns 1: asia",
            ]
            eventually(lambda: place.ask("status").stdout.splitlines() == shared)
            asked = place.ask("status", "--json")
            owned = [it["owned"] for it in json.loads(asked.stdout)["partitions"]["members"]]
            assert (asked.returncode, owned) == (0, [["eu", "us"], ["asia"]])
        one.set_eligible(False)
        unowned = "3 partitions, 1 member, 3 unowned: eu, us, asia\none\tweight 0\towns 0\n"
        eventually(lambda: place.ask("status").stdout.startswith(unowned))
        assert place.ask("status").returncode == 1


def test_status_tells_scripts_that_nobody_leads(place):
    asked = place.ask("status")
    assert (asked.returncode, asked.stdout) == (1, "no leader, 0 members\n")


def test_peers_that_differ_for_a_moment_still_show_who_leads():
    """A new leader has two of three at once, and the third a heartbeat later."""
    hosts = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    url = f"peers://{','.join(hosts)}"
    place = Place(url)
    with contextlib.ExitStack() as members:
        for label, host in zip("abc", hosts, strict=True):
            member = Place(f"{url}?self={host}")
            members.enter_context(member.running("--label", label, "sleep", "1000"))
        eventually(lambda: re.search("leads, term .*, 3 members", place.ask("status").stdout))
        for label in "abc" * 6:
            assert place.ask("transfer", label).returncode == 0
            assert place.ask("status").returncode == 0


def test_who_looks_is_no_peer_whatever_the_url_says(tmp_path):
    hosts = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    one, two, absent = (f"peers://{','.join(hosts)}?self={host}&secret=s" for host in hosts)
    with Place(one).running("sleep", "1000"), Place(two).running("sleep", "1000"):
        place = Place(f"{absent}&dir={tmp_path}/state")
        eventually(lambda: place.ask("members").returncode == 0)
    assert not (tmp_path / "state").exists()


def test_the_first_host_of_a_url_may_be_down(etcd):
    url = f"etcd://127.0.0.1:1,127.0.0.1:1,127.0.0.1:{etcd.port}"
    place = Place(url)
    place.arguments += ["--namespace", "first-down"]
    assert place.ask("run", "-n", "echo", "ran").stdout == "ran\n"
    assert place.ask("status").returncode == 1  # nobody leads
    nowhere = Place("etcd://127.0.0.1:1,127.0.0.1:2")
    assert nowhere.ask("run", "-n", "true").returncode == nowhere.ask("status").returncode == 69


def test_a_leader_that_died_does_not_lead(place, tmp_path):
    """Its record is there still."""
    with place.running("--timeout", "3s", "--heartbeat", "1s", "echo", "runs") as process:
        process.stdout.readline()
    with place.running("sleep", "1000") as process:
        eventually(lambda: place.ask("status").returncode == 0)
        process.kill()
    assert place.ask("status").returncode == 1


def test_members(place, members):
    listed = [line.split("\t") for line in place.ask("members").stdout.splitlines()]
    assert [(label, role) for label, role, _, _ in listed] == [
        ("one", "leader"),
        ("two", "follower"),
        ("three", "observer"),
    ]
    assert listed[0][2:] == [members[0].id[:8], '{"zone":"a"}']
    assert [member["id"] for member in lines(place, "members")] == [m.id for m in members]


def test_transfer_and_resign(place, members):
    one, two, _ = members
    assert place.ask("resign").stdout.startswith("two leads, term ")
    eventually(two.is_leader)  # the record says so before its own process has heard of it
    assert place.ask("transfer", one.id[:8]).stdout.startswith("one leads, term ")
    assert place.ask("transfer", "one").stdout == "one is already the leader\n"
    assert place.ask("transfer", "two").stdout.startswith("two leads, term ")


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["transfer", "nobody"], "no member is named nobody"),
        (["transfer", "three"], "three is an observer"),
        (["value"], "no value was published"),
    ],
)
def test_what_can_not_be_is_refused(place, members, words, said):
    asked = place.ask(*words)
    assert asked.returncode == 1
    assert said in asked.stderr


def test_send_and_value(place, members):
    one = members[0]
    heard = [member.events(LIMIT) for member in members]
    assert place.ask("send", "good\nday").returncode == 0
    assert place.ask("send", "--json", "--to", "two", '{"a": 1}').returncode == 0
    assert place.ask("send", "--to", "all", "all").returncode == 0
    for events, expected in zip(
        heard, [["good\nday", "all"], [{"a": 1}, "all"], ["all"]], strict=True
    ):
        messages = (event.data for event in events if event.kind == "message")
        assert [next(messages) for _ in expected] == expected
    one.publish({"shards": 4})
    assert place.ask("value").stdout == '{"shards":4}\n'


def test_watch_tells_each_change(place, members):
    with subprocess.Popen(place.command("watch"), stdout=subprocess.PIPE, text=True) as process:
        try:
            assert " one leads, term " in process.stdout.readline()
            members[0].transfer(members[1].id)
            while " two leads, term " not in (line := process.stdout.readline()):
                assert "no leader" in line
        finally:
            process.terminate()
            process.wait(LIMIT)


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["problems"], "unknown command problems; did you mean check?"),
        (["stats"], "unknown command stats; did you mean status?"),
        (["status", "--url", "local:"], "--name is missing"),
        (["status", "--nmae", "x"], "did you mean --name?"),
        (["status", "--name", "x", "--name", "y"], "--name is given twice"),
        (["status", "--url", "local:", "-u", "memory:"], "--url is given twice"),
        (["status", "--name"], "--name needs a value"),
        (["status", "-x", "--name", "x"], "status has no option -x"),
        (["run", "-nx", "--name", "x", "true"], "run has no option -x"),
        (["transfer", "one", "--nmae", "x"], "did you mean --name?"),
        (["status", "--name", "a\nb"], "--name"),
        (["status", "--name", "x", "y"], 'does not take "y"'),
        (["run", "--name", "x"], "COMMAND"),
        (["run", "--name", "x", "--timeout", "5ms", "true"], '--timeout is "5" ms: it must be'),
        (
            ["run", "--name", "x", "--wait", "soon", "true"],
            '--wait is "soon": it must be a duration',
        ),
        (["run", "--name", "x", "-E", "no", "true"], 'code is "no": it must be a number'),
        (["status", "--name", "x", "--url", "redsi://h"], "redis"),
    ],
)
def test_a_mistake_is_named_with_what_to_do(words, said):
    asked = subprocess.run(
        [Place("").command("")[0], *words], capture_output=True, text=True, timeout=LIMIT
    )
    assert asked.returncode == 64
    assert said in asked.stderr
    assert asked.stderr.startswith("interrex: ")
    assert asked.stderr.count("\n") == 1


def test_a_store_that_is_not_there(place, redis):
    redis.kill()
    asked = place.ask("status")
    assert asked.returncode == 69
    assert "refused" in asked.stderr
