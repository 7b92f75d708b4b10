"""Names a queue's register.

Terms of different elections cannot be compared, so no two of them may share one. The names are
stored data: Node's are the same, and they must never change.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Callable
from urllib.parse import quote

from interrex._errors import ConfigError
from interrex._member.base import BaseElection

_DEFAULT_PREFIXES = ("bull", "{bull}")
_DEFAULT_NAMESPACE = "interrex"
_HASH_TAG = re.compile(r"[^{}]*\{[^{}]+\}")
_KEYS_MAX = 1000  # a flow producer can reach any number of queues


def encoded(text: str) -> str:
    """Return what JavaScript's encodeURIComponent does."""
    return quote(text, safe="!*'()")


def register_suffix(election: BaseElection) -> str:
    """A developer's election has higher terms than the servers', and would fence them for good."""
    scheme = election._where.partition(":")[0].lower()
    return f"@{scheme}" if scheme in ("local", "memory") else ""


def check_prefix(prefix: str, election: BaseElection) -> None:
    """Environments that differ only in their prefix would elect one leader between them."""
    is_apart = election._namespace is not None or register_suffix(election) == "@memory"
    if not is_apart and prefix not in _DEFAULT_PREFIXES:
        raise ConfigError(
            f"the queue's prefix is {prefix!r:.60}, which does not apply to the election, so "
            "environments that share its store would have one leader between them. Give each its "
            "own namespace, by that option or by INTERREX_NAMESPACE. The namespace 'interrex' "
            "keeps an existing election, and only one environment may have it",
            "CONFIG",
        )


def register_names(prefix: str, owner: BaseElection, *, is_redis: bool) -> Callable[..., str]:
    """Return a function that names the register for a key of the queue.

    There is one for all queues of a prefix, or of a hash tag, as Redis Cluster needs it. A job of a
    flow may have a prefix of its own, which is the second argument.
    """
    name, namespace = owner.name, owner._namespace
    # Encoding leaves no brace, colon, slash or @. A colon between the two would read as part of a
    # longer prefix.
    parts = [name] if namespace is None or namespace == _DEFAULT_NAMESPACE else [namespace, name]
    election = "/".join(map(encoded, parts)) + register_suffix(owner)

    @functools.lru_cache(_KEYS_MAX)
    def name_for(key: str, home: str = prefix) -> str:
        tagged = is_redis and _HASH_TAG.match(key)
        return f"{tagged[0] if tagged else home}:{election}"

    return name_for
