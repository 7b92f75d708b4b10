"""Every option is taken, and a bad one is named with its value and the rule."""

import inspect
import pickle
import typing

import pytest

from interrex import ConfigError, Election, ElectionTimeout, InterrexError, aio
from interrex._common.option_values import TABLE


@pytest.mark.parametrize("kind", [Election, aio.Election])
def test_every_option_is_taken(kind, name):
    kind(
        name,
        url="memory:",
        namespace="tests",
        protocol="lease",
        profile="swift",
        heartbeat=0.1,
        timeout=0.5,
        takeover="safe",
        probe=0.05,
        links="tcp",
        links_port=7300,
        label="somebody",
        candidate=False,
        hidden=True,
        ephemeral=True,
        stall_limit=10,
        drain_limit=1.5,
        start_timeout=3,
        drift=0.01,
        max_members=8,
        create_table=False,
    )


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"url": None}, ["url", "None"]),
        ({"url": ""}, ["url"]),
        ({"url": 6379}, ["url", "6379"]),
        ({"url": "redsi://localhost"}, ["redsi"]),
        ({"url": "redis+quorum://localhost"}, ["3 to 7 independent servers"]),
        ({"url": "memory:\0"}, ["url", "zero"]),
        ({"heartbeat": 0.001}, ["heartbeat", "0.001 s", "0.01"]),
        ({"heartbeat": 0.0001}, ["heartbeat", "0.0001"]),
        ({"heartbeat": "fast"}, ["heartbeat", "fast", "seconds"]),
        ({"heartbeat": float("nan")}, ["heartbeat", "nan"]),
        ({"heartbeat": True}, ["heartbeat", "True"]),
        ({"heartbeat": float("inf")}, ["heartbeat", "inf", "seconds"]),
        ({"heartbeat": -1}, ["heartbeat", "-1 s"]),
        ({"heartbeat": 1.0, "timeout": 2.0}, ["timeout", "2.0 s", "three heartbeats"]),
        ({"profile": "slow"}, ["profile", "slow"]),
        ({"takeover": "slow"}, ["takeover", "slow"]),
        ({"protocol": "paxos"}, ["protocol", "paxos"]),
        ({"namespace": "x" * 100}, ["namespace"]),
        ({"label": 3}, ["label", "3"]),
        ({"candidate": "no"}, ["candidate", "no", "False"]),
        ({"drift": 0.5}, ["drift", "0.5"]),
        ({"drift": "much"}, ["drift", "much"]),
        ({"max_members": 0}, ["max_members", "0"]),
        ({"max_members": 2.5}, ["max_members", "2.5"]),
        ({"probe": 0.001}, ["probe"]),
        ({"stall_limit": 0.01}, ["stall_limit"]),
        ({"drain_limit": -0.5}, ["drain_limit"]),
        ({"start_timeout": -1}, ["start_timeout"]),
    ],
)
def test_a_bad_option_is_named(name, options, words):
    with pytest.raises(ConfigError) as caught:
        Election(name, **{"url": "memory:", **options})
    for word in words:
        assert word in str(caught.value)
    assert caught.value.code in ("CONFIG", "UNSUPPORTED")
    assert isinstance(caught.value, InterrexError)


@pytest.mark.parametrize(
    ("options", "text"),
    [
        ({"heartbeat": 300}, "heartbeat is 300 s: it must be from 0.01 to 60 s"),
        ({"heartbeat": 0.0094}, "heartbeat is 0.0094 s: it must be from 0.01 to 60 s"),
        ({"heartbeat": "300ms"}, "heartbeat is '300ms': it must be a number of seconds"),
        ({"heartbeat": False}, "heartbeat is False: it must be a number of seconds"),
        ({"heartbeat": 0.0004}, "heartbeat is 0.0004: it must be 0 or at least a millisecond"),
        ({"timeout": 1e300}, "timeout is 1e+300 s: it must be from 0.03 to 600 s"),
        ({"timeout": -0.5}, "timeout is -0.5 s: it must be from 0.03 to 600 s"),
        (
            {"heartbeat": 1, "timeout": 2.0},
            "timeout is 2.0 s: it is unsafe: it must be at least three heartbeats",
        ),
        ({"heartbeat": 1}, "timeout is 1.5 s: it is unsafe: it must be at least three heartbeats"),
        ({"probe": 0.001}, "probe is 0.001 s: it must be from 0.005 to 60 s"),
        ({"stall_limit": 1e6}, "stall_limit is 1000000.0 s: it must be from 0 to 86400 s"),
        (
            {"stall_limit": 0.01},
            "stall_limit is 0.01 s: it must be 0 (never) or at least one heartbeat",
        ),
        ({"drain_limit": 4000}, "drain_limit is 4000 s: it must be from 0 to 3600 s"),
        ({"start_timeout": -1}, "start_timeout is -1 s: it must be from 0 to 86400 s"),
        (
            {"drift": 0.5},
            "drift is 0.5: it must be a fraction from 0 to 0.1, with at most 6 decimals",
        ),
        (
            {"drift": 1e-9},
            "drift is 1e-09: it must be a fraction from 0 to 0.1, with at most 6 decimals",
        ),
        ({"max_members": 2.5}, "max_members is 2.5: it must be a whole number from 1 to 65536"),
        ({"max_members": 0}, "max_members is 0: it must be a whole number from 1 to 65536"),
        ({"max_members": "nine"}, "max_members is 'nine': it must be a number"),
        ({"profile": "slow"}, "profile is 'slow': it must be default, swift, wide, steady or fast"),
        ({"candidate": 0}, "candidate is 0: it must be True or False"),
        ({"namespace": "x" * 65}, "namespace has 65 bytes: it must have 1 to 64"),
        (
            {"label": "a\0b"},
            "label is 'a\\x00b': it must be a str in UTF-8 without zero characters",
        ),
    ],
)
@pytest.mark.parametrize("kind", [Election, aio.Election])
def test_a_value_is_told_as_it_was_written_with_its_rule_in_seconds(kind, name, options, text):
    with pytest.raises(ConfigError) as caught:
        kind(name, **{"url": "memory:", **options})
    assert str(caught.value) == f"option {text}"
    assert caught.value.option == text.split()[0]
    assert caught.value.code == "CONFIG"
    assert caught.value.__cause__ is None


def test_a_start_that_takes_too_long_tells_its_limit(name):
    with pytest.raises(ElectionTimeout, match="start timeout of 200 ms") as caught:
        Election(name, url="redis://127.0.0.1:1", start_timeout=0.2).start()
    assert caught.value.option == "start_timeout"


def test_the_signature_has_the_options_of_the_core():
    hints = typing.get_type_hints(Election.__init__)
    parameters = {name: hints[name] for name in inspect.signature(Election).parameters}
    assert parameters.keys() - {"url", "transport", "voters", "on_error", "handle_signals"} == {
        option.name for option in TABLE
    } - {"pulse_on_call"}
    for option in TABLE:
        if option.words:
            word_type, none = typing.get_args(parameters[option.name])
            assert list(typing.get_args(word_type)) == option.words


@pytest.mark.parametrize("bad", ["", "x" * 129, "line\nbreak", "\ud800", None, 7])
def test_a_bad_name_is_named(bad):
    with pytest.raises(ConfigError, match="name"):
        Election(bad, url="memory:")


def test_credentials_are_never_shown(name):
    with pytest.raises(ConfigError) as caught:
        Election(name, url="redis://ann:secret@localhost:99999")
    assert "secret" not in str(caught.value)
    assert "***" in str(caught.value)


@pytest.mark.parametrize("of", [str.encode, "{}\0".format, "{}\udc80".format, lambda url: [url]])
def test_credentials_are_not_shown_where_the_url_is_no_text(name, of):
    with pytest.raises(ConfigError, match="option url is <class .*: it must be a") as caught:
        Election(name, url=of("redis://ann:secret@localhost"))
    assert "secret" not in str(caught.value)


def test_a_misspelt_option_is_named(name):
    with pytest.raises(TypeError, match="heartbaet"):
        Election(name, url="memory:", heartbaet=0.3)


def test_the_environment_names_the_url(name, monkeypatch, tmp_path):
    monkeypatch.setenv("INTERREX_URL", f"local://{tmp_path}/here")
    with Election(name) as election:
        assert election.guarantee == "kernel"
    assert (tmp_path / "here").is_dir()


def test_an_empty_environment_is_an_error(name, monkeypatch):
    monkeypatch.setenv("INTERREX_URL", "")
    with pytest.raises(ConfigError, match="INTERREX_URL|url"):
        Election(name)


def test_it_is_made_once(name):
    election = Election(name, url="memory:")
    with pytest.raises(RuntimeError, match="initialized twice"):
        election.__init__(name, url="memory:")


def test_it_cannot_be_pickled(name):
    with pytest.raises(TypeError, match="pickle"):
        pickle.dumps(Election(name, url="memory:"))


@pytest.mark.parametrize("need", [-1, float("nan")])
def test_a_need_is_a_number_of_seconds(name, need):
    with pytest.raises(ValueError, match="need"):
        Election(name, url="memory:").is_leader(need)


def test_is_leader_has_one_argument(name):
    election = Election(name, url="memory:")
    assert election.is_leader(need=1) is election.is_leader(1.0) is election.is_leader() is False
    for call in (
        lambda: election.is_leader(1, 2),
        lambda: election.is_leader(1, need=1),
        lambda: election.is_leader(ned=1),
        lambda: election.is_leader("1"),
        lambda: election.is_leader(None),
    ):
        with pytest.raises(TypeError):
            call()
