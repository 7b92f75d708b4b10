"""Checks that other packages still have the private members that the adapters use.

Only a missing member is refused, never a version number.
"""

from __future__ import annotations

import sys

from interrex._errors import InterrexError

_TESTED = {
    "APScheduler": "3.10 to 3.11",
    "Celery": "5.3 to 5.7",
    "Django": "5.2 to 6.1",
    "django-celery-beat": "2.9",
    "Python": "3.15",
}


def _version_of(package: str) -> str:
    if package == "Python":
        return sys.version.split()[0]
    module = sys.modules.get(package.lower().replace("-", "_"))
    return str(getattr(module, "__version__", "of an unknown version"))


def missing(package: str, member: str) -> InterrexError:
    return InterrexError(
        f"{package} {_version_of(package)} lacks {member}, which Interrex relies on: upgrade "
        f"Interrex, or use a tested version ({package} {_TESTED[package]})",
        "UNSUPPORTED",
    )


def require(package: str, owner: object, *members: str) -> None:
    """Raise unless that class or object has these members."""
    for member in members:
        if not hasattr(owner, member):
            kind = owner if isinstance(owner, type) else type(owner)
            raise missing(package, f"{kind.__name__}.{member}")
