"""Errors are values too: what was raised in a worker process reaches the one that waits for it."""

import copy
import pickle

import pytest

from interrex import (
    ConfigError,
    Election,
    ElectionTimeout,
    InterrexError,
    Leader,
    LeadershipLost,
    Token,
)


def refused():
    with pytest.raises(ConfigError) as caught:
        Election("errors", url="memory:", heartbeat=300)
    return caught.value


ERRORS = [
    InterrexError("stopped", "STOPPED"),
    ElectionTimeout("too late", "TIMEOUT"),
    LeadershipLost("billing", Token(3, "ab"), "expired", Leader("cd", "host:1", 4, {"a": 1})),
    refused(),
]


@pytest.mark.parametrize("error", ERRORS, ids=lambda error: type(error).__name__)
@pytest.mark.parametrize(
    "of", [copy.copy, copy.deepcopy, lambda it: pickle.loads(pickle.dumps(it))]
)
def test_a_copy_says_the_same(error, of):
    again = of(error)
    assert type(again) is type(error)
    assert str(again) == str(error)
    assert vars(again) == vars(error)
