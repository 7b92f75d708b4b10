"""A fencing token as one text, `<term>-<incarnation>`: what resources keep and compare.

Also what a driver's error means, when it was a fence that refused.
"""

from __future__ import annotations

import functools
import re

from interrex._errors import ConfigError, FencedError, NotLeaderError
from interrex._member.job_abort import RunToken
from interrex._member.work import running_here
from interrex._types import Token

_TEXT = re.compile(r"([1-9][0-9]{0,15})-([0-9a-f]{32})", re.ASCII)
_TERM_MAX = 2**53 - 1


def parse(text: str) -> Token | None:
    """Parse a printed token; return None if the string is not one."""
    found = _TEXT.fullmatch(text)
    return Token(int(found[1]), found[2]) if found and int(found[1]) <= _TERM_MAX else None


@functools.lru_cache(16)  # a leader prints the same one for each write
def _is_token(text: str) -> bool:
    return parse(text) is not None


def print(token: Token | None) -> str:
    """Format a token as a resource stores it.

    Raises
    ------
    NotLeaderError
        It is None, because the member is not the leader.
    ConfigError
        It is not a token.
    FencedError
        It is the token of a job's run that was abandoned.
    """
    if token is None:
        raise NotLeaderError(
            "there is no fencing token: this member is not the leader", "NOT_LEADER"
        )
    text = f"{token[0]}-{token[1]}" if isinstance(token, tuple) and len(token) == 2 else ""
    if not _is_token(text):
        raise ConfigError(
            f"the token is {token!r:.60}: it must be the token of a leadership", "CONFIG"
        )
    # The resource cannot tell such a run from the other work of its leadership.
    for it in [token, *[work.leadership._token for work in running_here() if work.leadership]]:
        if isinstance(it, RunToken) and it == token and it.abort and it.abort.is_abandoned():
            raise FencedError("the run was aborted, and abandoned after drain_limit")
    return text


def refusal(error: BaseException) -> BaseException:
    """Return a FencedError, if a driver's error is a fence's rejection; else the error itself.

    For ``raise fence.refusal(error) from error``. SQLAlchemy's and Django's errors repeat what the
    driver said, so they are understood as well.
    """
    if isinstance(error, FencedError):
        return error
    told = re.search(r"\bFENCED:? (.+)", str(error))  # Valkey GLIDE adds the colon
    return FencedError(told[1]) if told else error
