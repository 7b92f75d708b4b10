"""The NestJS programs of the pages, in an application as Nest's command line makes one.

An application of a page is the TypeScript of one of its sections. Each has to compile, on every
Nest, with the tsconfig.json that @nestjs/schematics puts into a new project; one that has a main.ts
is run, and has to end on a signal. Each has to do its work too: tests/nest-apps/effects.mjs.
"""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess

import pytest
from conftest import RedisServer
from deploy import assert_survives_deploy, with_work
from pages import PRODUCER_PAGES, ROOT, applications, producer_table, run_to_its_end

IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
NESTS = ["10", "11", "12"] if IN_FULL else ["12"]
APPLICATIONS = applications()
RUNNABLE = [name for name, files in APPLICATIONS.items() if "main.ts" in files]
TESTS = [
    (name, file.replace(".ts", ".js"))
    for name, files in APPLICATIONS.items()
    for file in files
    if file.endswith(".test.ts")
]


class Nest:
    """A folder in which a stranger's application has this Nest, and our packages as they ship."""

    def __init__(self, version: str, packed: pathlib.Path) -> None:
        self.folder = ROOT / f"tests/nest-apps/{version}"
        self.modules = self.folder / "node_modules"
        self._install()
        for name in ("@interrex", "interrex"):
            shutil.rmtree(self.modules / name, ignore_errors=True)
            (self.modules / name).unlink(missing_ok=True)
        ours = self.modules / "@interrex/nestjs"
        ours.mkdir(parents=True)
        subprocess.run(["tar", "-C", ours, "--strip-components=1", "-xf", packed], check=True)
        (self.modules / "interrex").symlink_to(ROOT)

    def _install(self) -> None:
        locked = ROOT / "nestjs-module/smoke/locked.sh"
        subprocess.run([locked, os.path.relpath(self.folder, locked.parent)], check=True)

    def applications(self) -> pathlib.Path:
        """What `nest new` leaves for a compiler and for Node, with a folder in src for each."""
        templates = self.modules / "@nestjs/schematics/dist/lib/application/files"
        modern = (templates / "ts-esm").exists()  # the default, where there is a choice
        template = templates / ("ts-esm" if modern else "ts")
        folder = self.folder / ".test"
        shutil.rmtree(folder, ignore_errors=True)
        text = (template / "tsconfig.json").read_text().replace("<%= strict %>", "true")
        settings = json.loads(re.sub(r"<% if \(spec\).*?<% } %>", "", text))
        settings["compilerOptions"].pop("types", None)  # of its test runner, which is not here
        settings["include"] = ["src"]
        for name, files in APPLICATIONS.items():
            (folder / "src" / slug(name)).mkdir(parents=True)
            for file, text in files.items():
                (folder / "src" / slug(name) / file).write_text(text, "utf-8")
        (folder / "tsconfig.json").write_text(json.dumps(settings))
        (folder / "package.json").write_text('{ "type": "module" }' if modern else "{}")
        return folder

    def compile(self, *options: str) -> str:
        """What the compiler complains of."""
        command = [
            "node",
            str(self.modules / "typescript/bin/tsc"),
            "-p",
            str(self.folder / ".test"),
        ]
        return subprocess.run([*command, *options], capture_output=True, text=True).stdout

    def compiled(self, name: str) -> pathlib.Path:
        if not any(self.folder.glob(".test/dist/**/*.js")):  # a case that is run alone
            assert self.compile() == ""
        (folder,) = (self.folder / ".test/dist").glob(f"**/{slug(name)}")
        return folder

    def program(self, name: str, file: str = "main.js") -> list[str]:
        return ["node", str(self.compiled(name) / file)]


def slug(name: str) -> str:
    return re.sub(r"\W+", "-", name)


def npm(folder: pathlib.Path, *arguments: str) -> str:
    command = ["npm", *arguments, "--silent", "--no-audit", "--no-fund"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


@pytest.fixture(scope="module")
def packed(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    folder = tmp_path_factory.mktemp("packed")
    npm(ROOT / "nestjs-module", "pack", "--ignore-scripts", "--pack-destination", str(folder))
    (archive,) = folder.glob("*.tgz")
    return archive


@pytest.fixture(scope="module", params=NESTS)
def nest(request: pytest.FixtureRequest, packed: pathlib.Path) -> Nest:
    nest = Nest(request.param, packed)
    nest.applications()
    return nest


@pytest.fixture
def database(name: str, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Gives the applications of the guide to producers their table."""
    if name.startswith(PRODUCER_PAGES):
        server = request.getfixturevalue("shared_postgres")
        server.say(f"DROP TABLE IF EXISTS reminders; {producer_table()}")
        monkeypatch.setenv("DATABASE_URL", server.url)


def test_there_are_applications() -> None:
    assert len(APPLICATIONS) >= 5
    assert RUNNABLE
    assert TESTS


@pytest.mark.timeout(300)
def test_every_application_compiles_with_default_settings(nest: Nest) -> None:
    assert nest.compile() == ""


@pytest.mark.timeout(300)
@pytest.mark.long
def test_and_with_strict_ones(nest: Nest) -> None:
    assert nest.compile("--noEmit", "--strict", "--exactOptionalPropertyTypes") == ""


@pytest.mark.parametrize("sent", [signal.SIGTERM, signal.SIGINT], ids=lambda sent: sent.name)
@pytest.mark.parametrize("name", RUNNABLE)
@pytest.mark.usefixtures("database")
@pytest.mark.share(
    "12-docs/guides/bull.md: In NestJS-SIGTERM", "12-docs/languages/nestjs.md: NestJS-SIGINT"
)
def test_an_application_ends_at_a_signal_and_gives_its_leadership_up(
    nest: Nest, name: str, sent: signal.Signals, shared_redis: RedisServer, tmp_path: pathlib.Path
) -> None:
    shared_redis.call("FLUSHALL")
    environment = {"REDIS_URL": shared_redis.url, "PORT": "0"}
    source = "".join(APPLICATIONS[name].values())
    (election,) = re.findall(r"LeaderElectionModule.forRoot\(\{\s*name: '([\w-]+)'", source)

    def session() -> str:
        return shared_redis.call("HGET", f"interrex:{{{election}}}", "session") or ""

    def leads() -> bool:
        """A member that stops before its claim is confirmed never leads."""
        said = (tmp_path / "output").read_bytes()
        return session().startswith("$32") and b"is now the leader" in said

    code, output, errors = run_to_its_end(nest.program(name), environment, tmp_path, sent, leads)
    assert errors == "", errors
    # Nest ends its hooks with the signal that it got.
    assert code in (0, -sent), output
    assert session() == "$0", output
    assert re.search(r"no longer the leader \(term \d+, stopped\)", output)
    assert ("no longer the leader: stopped" in output) == ("@OnDefeated" in source)


# Other tests of CI run the applications of these pages, under faults.
RUN_ELSEWHERE = () if IN_FULL else ("README.md: ", "docs/guides/bull.md: In ")
WORKING = [name for name in APPLICATIONS if name not in dict(TESTS)]


@pytest.mark.parametrize("name", [name for name in WORKING if not name.startswith(RUN_ELSEWHERE)])
@pytest.mark.usefixtures("database")
def test_an_application_does_its_work(
    nest: Nest, name: str, shared_redis: RedisServer, tmp_path: pathlib.Path
) -> None:
    shared_redis.call("FLUSHALL")
    for file in nest.compiled(name).glob("*.js"):
        text = file.read_text("utf-8")
        file.write_text(text.replace("'redis://localhost'", "process.env.REDIS_URL"), "utf-8")
    # There it finds this Nest.
    effects = shutil.copy(ROOT / "tests/nest-apps/effects.mjs", nest.folder / ".test")
    done = subprocess.run(
        # The run is too short to repay the CPU time of the optimizing compiler.
        ["node", "--no-opt", effects, name, nest.compiled(name)],
        cwd=tmp_path,
        env={**os.environ, "REDIS_URL": shared_redis.url},
        capture_output=True,
        text=True,
        timeout=90,
    )
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(("name", "file"), TESTS)
def test_a_unit_test_passes(nest: Nest, name: str, file: str) -> None:
    done = subprocess.run(nest.program(name, file), capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "# pass" in done.stdout or "ℹ pass" in done.stdout


def test_an_application_without_its_url_says_so(nest: Nest) -> None:
    environment = {key: value for key, value in os.environ.items() if key != "REDIS_URL"}
    # This page promises it. An application with a queue would also try BullMQ's default address.
    command = nest.program("docs/languages/nestjs.md: NestJS")
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
    assert done.returncode != 0
    assert "url" in done.stdout + done.stderr


def test_the_job_of_the_readme_survives_a_deploy(
    nest: Nest, shared_redis: RedisServer, tmp_path: pathlib.Path
) -> None:
    shared_redis.call("FLUSHALL")
    compiled = nest.compiled("README.md: A cron job in NestJS")
    folder = shutil.copytree(compiled, nest.folder / ".test/deployed")  # there it finds this Nest
    producer, job = folder / "reminders.module.js", folder / "billing.module.js"
    text = producer.read_text("utf-8")
    producer.write_text(text.replace("'redis://localhost'", "process.env.REDIS_URL"), "utf-8")
    sleep = "await new Promise((done) => setTimeout(done, process.env.WORK_SECONDS * 1000));"
    job.write_text(with_work(job.read_text("utf-8"), f"{sleep} console.log('sent');"), "utf-8")
    main = """
        import { NestFactory } from '@nestjs/core';
        import { BillingModule } from './billing.module.js';
        import { RemindersModule } from './reminders.module.js';
        const imports = [RemindersModule, BillingModule];
        const app = await NestFactory.create({ module: class AppModule {}, imports });
        app.enableShutdownHooks();
        await app.listen(0, '127.0.0.1');"""
    (folder / "main.mjs").write_text(main, "utf-8")
    command = ["node", "--no-opt", str(folder / "main.mjs")]
    assert_survives_deploy(command, "shop-api", shared_redis.url, tmp_path)
