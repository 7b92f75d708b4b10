"""Tells an add that failed for its server or connection from one that had a bad job."""

from __future__ import annotations

import asyncio
import re

from interrex._errors import ConfigError, FencedError

# The SQLSTATEs of bad data, a violated constraint, an exceeded limit and BullMQ's own checks.
_OF_THE_JOB = ("22", "23", "54", "BM")
# What Redis replies if a script trips over a job's option, such as a delay of NaN. Node.js has the
# same list.
_OF_A_BAD_VALUE = re.compile(
    r"user_script:\d+: (Cannot serialise|Bad data format|attempt to (compare|perform|concatenate))"
    r"|must be strings or integers|value is not (an integer|a valid float)"
)


def is_server_fault(error: BaseException) -> bool:
    """Whether it is a lost connection, a refusal by the server, or the fence's."""
    # A caller's timeout cancels an add that hangs.
    if isinstance(error, FencedError | ConfigError | OSError | asyncio.CancelledError):
        return True
    if isinstance(state := getattr(error, "sqlstate", None), str):
        return not state.startswith(_OF_THE_JOB)
    # By name, because either client may be missing.
    classes = {(it.__module__.partition(".")[0], it.__name__) for it in type(error).__mro__}
    if ("redis", "ResponseError") in classes and _OF_A_BAD_VALUE.search(str(error)):
        return False
    return ("redis", "DataError") not in classes and not classes.isdisjoint(
        {
            ("redis", "RedisError"),
            ("redis", "RedisClusterException"),
            ("psycopg", "OperationalError"),
            ("psycopg", "InterfaceError"),
            ("bullmq", "UnsupportedPostgresVersionError"),
        }
    )
