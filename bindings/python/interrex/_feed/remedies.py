"""The commands that a feed's errors print. They suit a POSIX shell, and hold no credentials."""

from __future__ import annotations

import os
import re
from shlex import quote
from typing import Any

from interrex._common.option_values import url_text
from interrex._feed.position import decode

_GUARD = " --if-needed "  # so that a seek does nothing if it is pasted after a recovery


def url_of(options: dict[str, Any]) -> str:
    return str(url_text(options["url"]))


def _url_word(url: str) -> str:
    """Name a URL that may hold a secret by the variable that has it."""
    without_user = re.sub(r"^postgres(ql)?://[\w.-]+@", "", url)
    if not re.search(r"(?i)@|(pass|pwd|secret|token|key|auth|%)[^=&?/]*=", without_user):
        return quote(url)
    names = (name for name, value in os.environ.items() if value == url and name.isidentifier())
    if name := next((name for name in names if name != "INTERREX_URL"), None):
        return f'"${{{name}:-$INTERREX_URL}}"'  # an operator's shell may lack the first
    return '"${INTERREX_URL:?set it to the URL of the election}"'


def _words_of(options: dict[str, Any]) -> str:
    """Return "" if no command can reach the election."""
    if url_of(options).startswith("memory:"):
        return ""
    words = ["--name", quote(str(options["name"])), "--url", _url_word(url_of(options))]
    for key, value in options.items():
        if (key == "namespace" or key.startswith("tls")) and "-----" not in str(value):
            text = str(value).lower() if isinstance(value, bool) else str(value)
            words.append(f"--{key.replace('_', '-')}={quote(text)}")
    return " ".join(words)


class Remedies:
    def __init__(self, options: dict[str, Any], feed: str) -> None:
        """Take the parent election's options."""
        self._place = _words_of(options)
        self._feed = feed

    def seek(self, target: str, stored: str = "") -> str:
        """Take both in stored form. The command keeps the type of the ``stored`` position."""
        position, flag = decode(target), ""
        if position is None:
            flag = "--reset"
        elif isinstance(position, int):
            if not isinstance(decode(stored), str):
                flag = f"--seek {position}{'n' if target.startswith('{') else ''}"
        elif re.fullmatch(r"[^\x00-\x1f\x7f-\x9f\ud800-\udfff]+", position):
            needs_quotes = not stored and re.fullmatch(r'-?(0|[1-9][0-9]*)n?|".*"', position)
            flag = "--seek " + quote(f'"{position}"' if needs_quotes else position)
        return self._command(flag, repr(position))

    def seeks_to(self, remedy: str, target: str) -> bool:
        """Whether that remedy, of any instance, seeks there."""
        spellings = {self.seek(target, stored).partition(_GUARD)[2] for stored in ("", target)}
        return remedy.partition(_GUARD)[2] in spellings - {""}

    def unfence(self) -> str:
        return self._command("--unfence", "await feed.position()", " ")

    def _command(self, flag: str, argument: str, guard: str = _GUARD) -> str:
        """Where the command cannot do it, the application has to."""
        if not self._place or not flag:
            return f"await feed.seek({argument})"
        feed = quote(self._feed)
        rest = f"{flag} -- {feed}" if self._feed.startswith("-") else f"{feed} {flag}"
        return f"interrex feeds {self._place}{guard}{rest}"
