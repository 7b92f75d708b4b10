"""A URL's keyPrefix keeps no elections apart, so it needs a namespace."""

import pytest

from interrex import ConfigError, Election, Partitions, aio

from .command import interrex

URL = "redis://127.0.0.1:1?keyPrefix=staging:"


@pytest.mark.parametrize("words", ["status", "run true", "list", "purge", "doctor", "check"])
def test_the_command_refuses_it(words):
    verb, *rest = words.split()
    name = [] if verb in ("list", "doctor") else ["--name", "x"]
    asked = interrex(verb, *name, *rest, INTERREX_URL=URL)
    assert asked.returncode != 0
    assert "keyPrefix does not apply" in asked.stderr + asked.stdout


@pytest.mark.parametrize("kind", [Election, aio.Election, Partitions])
def test_python_refuses_it(kind):
    options = {"partitions": 2} if kind is Partitions else {}
    with pytest.raises(ConfigError, match="keyPrefix does not apply"):
        kind("x", url=URL, **options)
    kind("x", url=URL, namespace="staging", **options)
