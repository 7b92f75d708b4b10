"""The calls and the option that an election has for the application's own network, ``host:``."""

from __future__ import annotations

import re
from collections.abc import Iterable

from interrex._common import option_values
from interrex._interrex import HandleOwner
from interrex._member.life import Life


def _fits_url(name: object) -> bool:
    return isinstance(name, str) and re.fullmatch("[^,?&#]+", name) is not None


def with_voters(place: str | None, voters: object, label: object) -> str | None:
    """Return the URL with ``voters`` written into it; the label stands in for its ``self``."""
    if voters is None:
        return place
    url = option_values.inherited_url() if place is None else place
    scheme, _, query = url.partition("?")
    if scheme.lower() != "host:":
        rule = "it requires a host: URL that lists no voters, as in host:?self=a"
        raise option_values.refusal("voters", voters, rule)
    if not isinstance(voters, list | tuple) or not all(map(_fits_url, voters)):
        raise option_values.refusal(
            "voters", voters, "it must be a list of names without any of , ? & #"
        )
    parts = query.split("&") if query else []
    if not any(part.startswith("self=") for part in parts):
        if not _fits_url(label):
            rule = "this process needs a name, too: give a label, or host:?self=a"
            raise option_values.refusal("voters", voters, rule)
        parts.append(f"self={label}")
    return f"host:{','.join(voters)}?{'&'.join(parts)}"


class HostCalls(HandleOwner):
    """A part of `BaseElection`."""

    _life: Life

    def receive(self, sender: str, data: bytes) -> None:
        """Deliver a packet that another member sent through its ``transport``.

        Parameters
        ----------
        sender : str
            That member's name in its URL: its ``self``.
        data : bytes
            Anything that is not a packet of this election is ignored.
        """
        if self._life.unrestored() is None:  # else this voter would answer without its state
            self._handle.receive(sender, data)

    def set_voters(self, names: Iterable[str]) -> None:
        """Replace the URL's voters; the leader keeps its leadership.

        Make the same calls in the same order in every process; `wait_caught_up` waits until they
        are complete.

        Parameters
        ----------
        names : iterable of str
            1 to 7 names.

        Raises
        ------
        ConfigError
            The number of names is wrong, or a name is invalid.
        TypeError
            A single string, or a name with a comma.
        """
        listed = list(names)
        if isinstance(names, str) or not all(isinstance(n, str) and "," not in n for n in listed):
            raise TypeError(f"set_voters() takes a list of names, not {names!r}")
        self._handle.set_voters(",".join(listed))

    def add_voter(self, name: str) -> None:
        """Add a voter to this member's list, as `set_voters` does; call it in every process.

        Parameters
        ----------
        name : str
            That voter's ``self``.
        """
        self._handle.add_voter(name)

    def remove_voter(self, name: str) -> None:
        """Remove a voter from this member's list, as `set_voters` does; call it in every process.

        Parameters
        ----------
        name : str
            That voter's ``self``.
        """
        self._handle.remove_voter(name)
