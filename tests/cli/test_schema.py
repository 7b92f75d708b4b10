"""`interrex schema` prints the table of any election, for an owner to create."""

import os
import subprocess

import pytest
from pods import ROOT

from interrex import Election, schema


def printed(*words, status=0, **variables):
    command = [ROOT / "build/interrex", "schema", *words]
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True)
    assert done.returncode == status, done.stderr
    return done.stderr if status else done.stdout


def test_without_flags_the_environment_does_not_count():
    assert printed(INTERREX_URL="postgres://db/app?schema=other") == schema()
    assert printed(INTERREX_URL="redis://db") == schema()


@pytest.mark.parametrize(
    ("query", "namespace", "table"),
    [
        ("", "production", "app.production_ledger"),
        ("?schema=interrex", "interrex", "interrex.interrex_ledger"),
        ("?schema=Ops", "eu-1", '"Ops"."eu-1_ledger"'),
    ],
)
def test_a_minimal_role_elects_on_that_table(postgres, query, namespace, table):
    role = f"role_{namespace.replace('-', '_')}"
    sql = printed("--url", f"postgres://127.0.0.1:1/unreachable{query}", "--namespace", namespace)
    postgres.say(f"""{sql}; CREATE ROLE {role} LOGIN;
        GRANT USAGE ON SCHEMA {table.partition(".")[0]} TO {role};
        GRANT SELECT, INSERT, UPDATE, DELETE ON {table} TO {role}""")
    url = f"postgres://{role}@{postgres.url.partition('@')[2]}{query}"
    with Election("billing", url=url, namespace=namespace, create_table=False) as election:
        assert election.run_once("bill", 1, lambda _: "done").value == "done"


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        (["--url", "redis://me:hunter2@db"], "is not a PostgreSQL URL"),
        (["--namespace", "n" * 57], "up to 56 bytes"),
        (["postgres://db/app"], "pass a URL with --url"),
    ],
)
def test_what_has_no_table_is_refused(words, reason):
    said = printed(*words, status=64)
    assert reason in said
    assert "hunter2" not in said
