"""The table is not created in `public`, where migration tools drop it, unless the URL says so."""

import subprocess
import uuid

import psycopg
import pytest
from private_postgres import program
from private_servers import PostgresServer, eventually

from interrex import Election, schema

from .command import interrex as command

TABLES = "SELECT schemaname FROM pg_tables WHERE tablename = 'interrex_ledger' ORDER BY 1"


@pytest.fixture(scope="module")
def server():
    made = PostgresServer("--stock", "--no-fsync")
    yield made
    made.end()


@pytest.fixture
def url(server):
    """A new database."""
    name = f"shop_{uuid.uuid4().hex}"
    server.say(f"CREATE DATABASE {name}")
    return f"{server.url.rpartition('/')[0]}/{name}"


def execute(url, sql):
    with psycopg.connect(url, autocommit=True) as database:
        cursor = database.execute(sql)
        return [row[0] for row in cursor] if cursor.description else None


def member(url, **options):
    return Election("billing", url=url, links="off", profile="steady", **options)


def publish(url):
    with member(url) as election, election.lead():
        election.publish("kept")


def published(url):
    with member(url) as election, election.lead():
        return election.value


def refusal(url, **options):
    election = member(url, **options)
    election.start(wait=False)
    try:
        error = next(it.error for it in election.events(timeout=60) if it.kind == "error")
    finally:
        election.stop()
    assert error.code == "FOREIGN"
    return str(error)


@pytest.mark.parametrize("query", ["", "?default_schema=public"])
@pytest.mark.parametrize("create_table", [True, False])
def test_a_new_database_needs_a_schema(url, query, create_table):
    assert "add schema=interrex" in refusal(url + query, create_table=create_table)
    assert execute(url, TABLES) == []


@pytest.mark.parametrize(
    ("query", "place"),
    [
        ("schema=interrex", "interrex"),
        ("schema=public", "public"),
        ("default_schema=other", "other"),
        ("schema=public&default_schema=other", "public"),
        ("default_schema=other&schema=public", "public"),
    ],
)
def test_the_named_schema_gets_the_table(url, query, place):
    publish(f"{url}?{query}")
    assert execute(url, TABLES) == [place]


def test_a_table_in_public_is_used_and_gets_no_rival(url):
    publish(f"{url}?schema=public")
    assert published(url) == "kept"
    assert "write schema=public" in refusal(f"{url}?schema=interrex")
    assert execute(url, TABLES) == ["public"]


def test_a_member_without_a_schema_is_sent_to_the_existing_table(url):
    publish(f"{url}?schema=interrex")
    message = refusal(url)
    assert "the table is in the schema interrex" in message
    assert "schema=public" not in message
    assert execute(url, TABLES) == ["interrex"]


def test_a_dropped_table_is_not_replaced_by_an_empty_one(url):
    publish(f"{url}?schema=public")
    execute(url, "DROP TABLE interrex_ledger")
    assert "was dropped" in refusal(url)
    assert execute(url, TABLES) == []


def test_a_member_that_has_used_the_table_creates_it_again(url):
    execute(url, schema("public"))
    with member(url, timeout=3) as election:
        eventually(election.is_leader)
        execute(url, "DROP TABLE interrex_ledger")
        eventually(lambda: execute(url, TABLES) == ["public"])


def test_a_moved_table_keeps_its_contents(url):
    publish(f"{url}?schema=public")
    execute(url, "CREATE SCHEMA interrex; ALTER TABLE interrex_ledger SET SCHEMA interrex")
    assert "add schema=interrex" in refusal(url)
    assert published(f"{url}?schema=interrex") == "kept"


def test_check_names_the_parameter(url):
    checked = command("check", "--name", "billing", "--url", url)
    assert checked.returncode != 0
    assert "add schema=interrex" in checked.stdout + checked.stderr


def test_the_printed_sql_follows_the_rule_although_psql_continues_after_an_error(url):
    def complaint(query):
        sql = command("schema", "--url", url + query).stdout
        psql = [program("psql"), "-Xq", url]
        return subprocess.run(psql, input=sql, capture_output=True, text=True).stderr

    assert "add schema=interrex" in complaint("")
    assert execute(url, TABLES) == []
    assert "ERROR" not in complaint("?schema=public") + complaint("")
    assert "write schema=public" in complaint("?schema=interrex")
    assert execute(url, TABLES) == ["public"]


def test_the_migration_of_an_existing_installation_can_be_replayed(url):
    psql = [program("psql"), "-Xq", "-v", "ON_ERROR_STOP=1", url]
    done = subprocess.run(psql, input=schema(), capture_output=True, text=True, check=True)
    assert "add schema=interrex" in done.stderr
    assert execute(url, TABLES) == ["public"]
