"""The SQL of what a postgres:// election needs, for a migration or an administrator.

The text is the core's; only the names are looked at here.
"""

from __future__ import annotations

from interrex import _interrex
from interrex._common import option_values
from interrex._errors import ConfigError


def schema(schema: str | None = None, namespace: str = "interrex") -> str:
    """Return the SQL that creates the table of `postgres:` elections; running it again is harmless.

    For ``create_table=False``: run by a migration, or by whoever owns the database.

    Parameters
    ----------
    schema : str, optional
        As the URL's ``?schema=``; the first schema of the search path by default. The SQL
        warns if that is ``public``, where migration tools drop tables.
    namespace : str, default "interrex"
        As the option; the table is called ``interrex_ledger`` by default.

    Raises
    ------
    ConfigError
        The names are not valid in PostgreSQL.
    """
    name = None if schema is None else option_values.text("schema", schema)
    text = _interrex.schema(name, option_values.text("namespace", namespace))
    if text is None:
        raise ConfigError(
            f"schema {schema!r} and namespace {namespace!r} do not form a valid PostgreSQL table "
            "name: a schema has up to 63 bytes, a namespace 1 to 56",
            "CONFIG",
        )
    return text
