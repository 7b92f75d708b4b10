"""PostgreSQL as hosted services offer it, imitated on a private server. No service is contacted."""

import json
import pathlib
import socket
import subprocess
import uuid
from collections.abc import Iterator

import pytest
from private_postgres import stepping_down
from private_servers import LIMIT, PostgresServer, eventually, free_port

import interrex
from interrex import ConfigError, Election, fence

from .command import ROOT
from .command import interrex as command
from .test_lock_release import holding_process, release

PATIENT = {"heartbeat": 10, "timeout": 300}
PASSWORD = "p@ss=w@rd"
OPEN = """SELECT has_table_privilege('anon', '{0}', 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE')
    OR has_table_privilege('authenticated', '{0}', 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE')"""


@pytest.fixture(scope="module")
def server() -> Iterator[PostgresServer]:
    """With TLS and passwords, and with the REST roles and default privileges of Supabase."""
    made = PostgresServer("--secure", "--no-fsync")
    made.say(f"""CREATE ROLE anon; CREATE ROLE authenticated; CREATE ROLE service_role;
        CREATE ROLE "app@server" LOGIN PASSWORD '{PASSWORD}';
        GRANT CREATE ON SCHEMA app TO "app@server";
        ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO anon, authenticated, service_role;
        ALTER DEFAULT PRIVILEGES GRANT ALL ON FUNCTIONS TO anon, authenticated, service_role""")
    yield made
    made.end()


@pytest.fixture(autouse=True)
def _fresh(server: PostgresServer, monkeypatch: pytest.MonkeyPatch, tmp_path: pathlib.Path) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    server.say("""DROP TABLE IF EXISTS interrex_ledger, interrex_fences CASCADE;
        DROP ROUTINE IF EXISTS interrex_fence, interrex_fenced, interrex_run""")


def lead(url: str) -> None:
    with Election(uuid.uuid4().hex, url=url, **PATIENT) as election, election.lead(LIMIT):
        pass


def findings(url: str, **environment: str) -> list[dict[str, str]]:
    """What doctor finds, once the machine is quick enough for its time limit on connecting."""
    found: list[dict[str, str]] = []

    def completes() -> bool:
        said = command("doctor", "--json", "--url", url, **environment).stdout
        found[:] = map(json.loads, said.splitlines())
        checks = {one["check"] for one in found}
        return " within " not in said and ("server" in checks or "fsync" not in checks)

    eventually(completes)
    return found


def exposures(server: PostgresServer) -> list[dict[str, str]]:
    return [one for one in findings(server.socket_url) if one["check"] == "exposure"]


def by_tcp(server: PostgresServer, query: str) -> str:
    return f"postgresql://postgres:secret@localhost:{server.port}/postgres?{query}"


# ---- WAL functions


def epoch_of(server: PostgresServer, identity: str) -> str:
    return server.say(f"""SELECT left(encode(sha256(convert_to(concat_ws('/', {identity},
        (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
        'interrex_ledger'::regclass::oid), 'UTF8')), 'hex'), 32)""")


def test_the_epoch_is_the_one_that_released_versions_compute(server: PostgresServer) -> None:
    lead(server.socket_url)
    released = """(SELECT system_identifier FROM pg_control_system()),
        left(pg_walfile_name(pg_current_wal_insert_lsn()), 8)"""
    assert server.say("SELECT epoch FROM interrex_ledger") == epoch_of(server, released)


@pytest.fixture
def refusing(server: PostgresServer, sqlstate: str) -> Iterator[None]:
    server.say(f"""ALTER FUNCTION pg_current_wal_insert_lsn RENAME TO real_lsn;
        CREATE FUNCTION pg_catalog.pg_current_wal_insert_lsn() RETURNS pg_lsn LANGUAGE plpgsql AS
        $$BEGIN RAISE 'refused' USING ERRCODE = '{sqlstate}'; END$$""")
    yield
    server.say("""DROP FUNCTION pg_current_wal_insert_lsn;
        ALTER FUNCTION real_lsn RENAME TO pg_current_wal_insert_lsn""")


@pytest.mark.usefixtures("refusing")
@pytest.mark.parametrize("sqlstate", ["55000", "0A000"])
def test_a_server_that_refuses_wal_functions_elects(server: PostgresServer) -> None:
    lead(server.socket_url)  # creates the table
    lead(server.socket_url)
    epochs = server.say("SELECT DISTINCT epoch FROM interrex_ledger")
    assert epochs == epoch_of(server, "pg_is_in_recovery()")


@pytest.mark.usefixtures("refusing")
@pytest.mark.parametrize("sqlstate", ["42501"])
def test_a_missing_privilege_does_not_change_the_epoch(server: PostgresServer) -> None:
    server.say(interrex.schema())
    assert any("42501" in one["found"] for one in findings(server.socket_url))


# ---- REST roles


def test_a_members_table_is_closed_to_rest_roles(server: PostgresServer) -> None:
    lead(server.socket_url)
    assert server.say(OPEN.format("interrex_ledger")) == "f"
    assert (
        server.say("SELECT has_table_privilege('service_role', 'interrex_ledger', 'UPDATE')") == "t"
    )
    assert exposures(server) == []


def test_migrations_are_closed_to_rest_roles(server: PostgresServer) -> None:
    view = (ROOT / "nestjs-module/sql/leader_lease.sql").read_text()
    server.say(interrex.schema("app") + fence.sql.postgres)
    server.say(view.replace("{schema}", "app").replace("{schema_literal}", "'app'"))
    for table in ("interrex_ledger", "interrex_fences", "leader_lease"):
        assert server.say(OPEN.format(table)) == "f"
    assert (
        server.say("SELECT has_function_privilege('anon', 'interrex_fenced()', 'EXECUTE')") == "f"
    )
    assert server.say(f"SELECT interrex_fence('stock', '1-{'a' * 32}')") == "t"
    assert exposures(server) == []


def test_doctor_flags_an_open_installation_and_its_remedy_closes_it(server: PostgresServer) -> None:
    installation = interrex.schema() + fence.sql.postgres
    server.say(f"""{installation}; GRANT ALL ON interrex_ledger, interrex_fences TO anon;
        GRANT ALL ON FUNCTION interrex_fence TO PUBLIC""")
    server.say(installation)  # a rerun changes nothing
    found = exposures(server)
    assert [(one["state"], one["mend"]) for one in found] == [
        ("problem", "REVOKE ALL ON TABLE app.interrex_ledger FROM PUBLIC, anon"),
        (
            "warning",
            "REVOKE ALL ON FUNCTION app.interrex_fence(text, text)"
            " FROM PUBLIC, anon, authenticated",
        ),
        ("warning", "REVOKE ALL ON TABLE app.interrex_fences FROM PUBLIC, anon"),
    ]
    server.say(";".join(one["mend"] for one in found))
    assert exposures(server) == []


def test_row_level_security_counts_as_closed(server: PostgresServer) -> None:
    server.say(f"""{interrex.schema()}; GRANT ALL ON interrex_ledger TO anon;
        ALTER TABLE interrex_ledger ENABLE ROW LEVEL SECURITY""")
    assert exposures(server) == []


def test_a_member_creates_the_table_without_plpgsql(server: PostgresServer) -> None:
    server.say("DROP EXTENSION plpgsql")
    try:
        lead(server.socket_url)
    finally:
        server.say("CREATE EXTENSION plpgsql")


# ---- URLs


@pytest.mark.parametrize(
    "query",
    [
        "sslmode=require&channel_binding=require&options=-c%20jit=off",  # Neon
        "sslmode=require&supa=base-pooler.x&workaround=supabase-pooler.vercel",
        "sslmode=require&pool=true&single_use_connections=true&connect_timeout=0",  # Prisma
        "sslmode=require&sslcert={ca}",
        "sslaccept=strict&sslcert={ca}",
    ],
)
def test_the_parameters_of_services_are_accepted(server: PostgresServer, query: str) -> None:
    lead(by_tcp(server, query.format(ca=f"{server.directory}/server.crt")))


def test_cloud_sqls_socket_urls_are_accepted(server: PostgresServer) -> None:
    lead(
        f"postgresql+pg8000://postgres@/postgres?unix_sock={server.directory}/.s.PGSQL.{server.port}"
    )
    lead(f"postgresql://postgres@localhost:{server.port}/postgres?host={server.directory}")


@pytest.mark.parametrize(
    "form",
    [
        "postgres://app@server:{password}@127.0.0.1:{port}/postgres?hostaddr=127.0.0.1",
        "postgres://127.0.0.1:{port}?user=app@server&password={password}&dbname=postgres&hostaddr=127.0.0.1",
    ],
)
def test_a_raw_at_sign_in_user_and_password(server: PostgresServer, form: str) -> None:
    lead(form.format(password=PASSWORD, port=server.port))


def test_the_server_is_verified_as_prisma_would(
    server: PostgresServer, tmp_path: pathlib.Path
) -> None:
    def refusals(query: str, system: str) -> list[str]:
        found = findings(by_tcp(server, query), SSL_CERT_FILE=system, HOME=str(tmp_path))
        return [one["found"] for one in found if one["state"] == "problem"]

    subprocess.run([ROOT / "tests/support/certificates", tmp_path], check=True)
    right, wrong = f"{server.directory}/server.crt", str(tmp_path / "ca.pem")
    assert refusals("sslaccept=strict", system=right) == []
    assert "verify failed" in refusals("sslaccept=strict", system=wrong)[0]
    assert "verify failed" in refusals(f"sslaccept=strict&sslcert={wrong}", system=right)[0]
    assert (
        refusals(f"sslmode=require&sslaccept=accept_invalid_certs&sslcert={wrong}", system=wrong)
        == []
    )
    assert "root certificate file" in refusals("sslmode=verify-ca", system=right)[0]
    with pytest.raises(ConfigError, match=r"sslcert absent\.pem: No such file"):
        lead(by_tcp(server, "sslaccept=strict&sslcert=absent.pem"))


def test_ssl_true_verifies_the_server(server: PostgresServer, tmp_path: pathlib.Path) -> None:
    def refusals(query: str, system: str, host: str = "localhost") -> list[str]:
        url = f"postgres://postgres:secret@{host}:{server.port}/postgres?{query}"
        found = findings(url, SSL_CERT_FILE=system, HOME=str(tmp_path))
        return [one["found"] for one in found if one["state"] == "problem"]

    subprocess.run([ROOT / "tests/support/certificates", tmp_path], check=True)
    right, wrong = f"{server.directory}/server.crt", str(tmp_path / "ca.pem")
    assert refusals("ssl=true", system=right) == []
    for [refusal] in (
        refusals("ssl=true", system=wrong),
        refusals("ssl=1", system=str(tmp_path / "absent.pem")),
        refusals("ssl=true", system=right, host="127.0.0.1"),
    ):
        assert "add sslrootcert=FILE" in refusal
        assert "write sslmode=require" in refusal
    assert refusals(f"ssl=true&sslrootcert={right}", system=wrong) == []
    assert refusals("ssl=true&sslmode=require", system=wrong) == []


# ---- poolers


@pytest.fixture
def pooler(server: PostgresServer, mode: str, lifetime: int) -> Iterator[str]:
    """The URL of a PgBouncer. In transaction mode all clients share one session."""
    port, settings = free_port(), pathlib.Path(server.directory, "pgbouncer.ini")
    settings.write_text(
        f"[databases]\n* = host={server.directory} port={server.port} user=postgres\n"
        f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n"
        f"auth_type = any\npool_mode = {mode}\n"
        f"default_pool_size = {9 if mode == 'session' else 1}\nserver_lifetime = {lifetime}\n"
    )
    settings.chmod(0o644)

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with subprocess.Popen([*stepping_down(), "/usr/sbin/pgbouncer", "-q", settings]) as process:
        try:
            eventually(listens)
            yield f"postgres://postgres@127.0.0.1:{port}/postgres"
        finally:
            process.kill()


@pytest.mark.parametrize("lifetime", [0, 3600])
@pytest.mark.parametrize(("mode", "declared"), [("session", []), ("transaction", ["problem"])])
def test_doctor_checks_pooler_session(
    server: PostgresServer, pooler: str, declared: list[str]
) -> None:
    server.say(interrex.schema())
    [hint] = [one for one in findings(pooler) if one["check"] == "pooler"]
    assert "pooler=session" in hint["mend"]
    found = findings(f"{pooler}?pooler=session")
    assert [one["state"] for one in found if one["check"] == "pooler"] == declared
    assert any("server_login_retry" in one["mend"] for one in found if one["state"] == "warning")


@pytest.mark.parametrize(("mode", "lifetime"), [("transaction", 3600)])
def test_a_lock_behind_a_transaction_pooler_is_not_released(pooler: str) -> None:
    with Election("x", url=pooler, heartbeat=0.1, timeout=300) as member, member.lock("key"):
        asked = command("locks", "--name", "x", "--url", pooler, "--release", "key")
        assert (asked.returncode, "receives no messages" in asked.stderr) == (69, True)


@pytest.mark.parametrize(("mode", "lifetime"), [("transaction", 3600)])
def test_stopping_the_named_process_frees_a_lock_behind_a_pooler(pooler: str) -> None:
    with holding_process(pooler, timeout=8) as holder:
        refusal = release(pooler).stderr
        assert f":{holder.pid} receives no messages" in refusal
        assert "stop that process" in refusal
        holder.terminate()
        with Election("x", url=pooler, links="off") as other, other.lock("key", timeout=60) as lock:
            assert lock.check()


@pytest.mark.parametrize(("mode", "lifetime"), [("transaction", 3600)])
def test_a_standby_takes_over_for_its_job_through_a_pooler(pooler: str) -> None:
    with Election("x", url=pooler) as api:
        eventually(api.is_leader)
        with Election("x", url=pooler) as worker:
            ran = worker.run_once("export", 1, lambda run: run.leadership.check())
            assert ran is not None
            assert ran.value


@pytest.mark.parametrize(("mode", "lifetime"), [("transaction", 3600)])
def test_a_call_from_or_to_a_transaction_pooler_is_refused(
    server: PostgresServer, pooler: str
) -> None:
    with Election("x", url=pooler, heartbeat=0.1, timeout=5) as leader:
        eventually(leader.is_leader)
        for url, text in [(pooler, "needs messages"), (server.url, "receives no messages")]:
            asked = command("ask", "--name", "x", "--url", url, "--wait", "1h", "hello")
            assert (asked.returncode, text in asked.stderr) == (69, True), asked.stderr
            assert "transaction pooler" in asked.stderr


def test_doctor_names_the_ca_when_a_certificate_is_refused(
    server: PostgresServer, tmp_path: pathlib.Path
) -> None:
    other = tmp_path / "other.pem"
    request = "req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout /dev/null -out"
    subprocess.run(["openssl", *request.split(), other], check=True, capture_output=True)
    url = server.url.replace(f"{server.directory}/server.crt", str(other))
    [problem] = [one for one in findings(url) if one["state"] == "problem"]
    assert "sslrootcert" in problem["mend"]


def test_a_table_that_is_made_during_the_first_look_is_not_foreign(server: PostgresServer) -> None:
    """Another member's table appears between snapshot and lookup, once for each connection."""
    server.say(f"""
        CREATE SCHEMA raced;
        CREATE FUNCTION raced.to_regclass(name text) RETURNS regclass AS $race$ BEGIN
            IF current_query() LIKE '%pg_attribute%'
                AND current_setting('raced.seen', true) IS NULL THEN
                PERFORM set_config('raced.seen', 'yes', false), pg_advisory_xact_lock(1);
                DROP TABLE IF EXISTS interrex_ledger;
                EXECUTE $made$ {interrex.schema()} $made$;
            END IF;
            RETURN pg_catalog.to_regclass(name);
        END $race$ LANGUAGE plpgsql""")
    url = f"{server.url}&options=-c%20search_path%3Draced,pg_catalog"
    ran = command("status", "--name", "raced", "--url", url)
    assert "not an Interrex table" not in ran.stderr
    assert server.say("SELECT to_regclass('raced.interrex_ledger')") == "raced.interrex_ledger"
