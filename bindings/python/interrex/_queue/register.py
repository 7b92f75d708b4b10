"""Names a queue's register.

Terms of different elections cannot be compared, so no two of them may share one. The names are
stored data: Node's are the same, and they must never change.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Callable
from urllib.parse import quote

_DEFAULT_NAMESPACE = "interrex"
_HASH_TAG = re.compile(r"[^{}]*\{[^{}]+\}")
_KEYS_MAX = 1000  # a flow producer can reach any number of queues


def encoded(text: str) -> str:
    """Return what JavaScript's encodeURIComponent does."""
    return quote(text, safe="!*'()")


def register_names(
    prefix: str, name: str, namespace: str | None, *, is_redis: bool
) -> Callable[..., str]:
    """Return a function that names the register for a key of the queue.

    There is one for all queues of a prefix, or of a hash tag, as Redis Cluster needs it. A job of a
    flow may have a prefix of its own, which is the second argument.
    """
    # Encoding leaves no brace, colon or slash. A colon between the two would read as part of a
    # longer prefix.
    parts = [name] if namespace is None or namespace == _DEFAULT_NAMESPACE else [namespace, name]
    election = "/".join(map(encoded, parts))

    @functools.lru_cache(_KEYS_MAX)
    def name_for(key: str, home: str = prefix) -> str:
        tagged = is_redis and _HASH_TAG.match(key)
        return f"{tagged[0] if tagged else home}:{election}"

    return name_for
