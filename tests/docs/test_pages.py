"""The programs of the pages and of examples/, run as they stand there, to their end.

Whatever their language, they are started as they are, on a Redis server or in a directory. One that
lasts gets, once it has had its effect (effects.py), the signal that a supervisor or a terminal
sends. Either way the process has to end by itself, with the leadership given up: the record tells
that from a leader that died.
"""

import collections
import json
import pathlib
import re
import signal
import subprocess
import sys
import textwrap

import pytest
from conftest import RedisServer, without_slow_steps
from effects import EFFECTS, effect_of, row_of
from pages import (
    BLOCKS,
    LANGUAGES,
    PRODUCER_GUIDE,
    PRODUCTION,
    PRODUCTION_PAGES,
    ROOT,
    Block,
    compile_c,
    fragments,
    programs,
    run_to_its_end,
)
from redis import Redis

SUFFIXES = {"js": "mjs", "python": "py", "c": "c"}
EXAMPLES = sorted([*ROOT.glob("examples/node/*"), *ROOT.glob("examples/python/*.py")])
# One that has a name is a file of a project, which test_pages_python.py runs.
# test_production.py runs those of its pages.
PROGRAMS = [
    *(it for it in programs(*SUFFIXES) if not it.file and it.page not in PRODUCTION_PAGES),
    *EXAMPLES,
]
# How a program names its election, in each language.
NAME = re.compile(r"(?:name: '|(?:Election|Partitions)\(\s*\"|\"name\", \")([\w-]+)['\"]")
ENDLESS = re.compile(
    r"setInterval\(|while True:|(election|group)\.(run|every|poll)\("
    r"|statusPage\(|feed(Q|_q)ueue\(|cron\.schedule\("
)
ENDS_ITSELF = re.compile(r"\.stop\(\)|await using")


def label(program: Block | pathlib.Path) -> str:
    return str(program) if isinstance(program, Block) else str(program.relative_to(ROOT))


class Program:
    """A program in a project of its own, which finds the library as a user's project finds it.

    Where its election is held is left as it stands, but for the server's address.
    """

    def __init__(
        self, program: Block | pathlib.Path, server: RedisServer, directory: pathlib.Path
    ) -> None:
        self.server = server
        self.effect = effect_of(program)
        self.was_signalled = False
        self.directory = directory / "elections"
        if isinstance(program, Block):
            text = program.text.replace("redis://localhost", server.url)
            path = directory / f"program.{SUFFIXES[program.language]}"
            path.write_text(text, "utf-8")
            (directory / "node_modules").mkdir()
            (directory / "node_modules/interrex").symlink_to(ROOT)
            for other in ("ioredis", "bullmq", "prom-client", "node-cron", "express"):
                (directory / "node_modules" / other).symlink_to(ROOT / "node_modules" / other)
        else:
            path, text = program, program.read_text("utf-8")
        found = NAME.search(text)
        assert found, "which election is it?"
        self.name = found[1]
        observers = re.findall(r"Election\(.*candidate(?:: false|=False)", text)
        self.observes = 0 < len(observers) == text.count("Election(")
        # These leave no record.
        self.in_memory = any(
            word in text for word in ("TestElection", "peers://", "host:$", "host:{")
        )
        server.call("FLUSHALL")
        self.command = self._command(path)

    def _command(self, path: pathlib.Path) -> list[str]:
        if path.suffix == ".c":
            return [str(compile_c(path, path.with_suffix("")))]
        if "\ndef test_" in path.read_text("utf-8"):
            plugins = ["-p", "no:cacheprovider", "-p", "no:asyncio"]
            return [sys.executable, "-m", "pytest", "-q", *plugins, str(path)]
        if path.suffix == ".py":
            return [sys.executable, "-X", "dev", "-W", "error", str(path)]
        return ["node", str(path)]

    def _session(self) -> str | None:
        """Who leads, as the record has it: "" for nobody any more, None where nobody ever did."""
        record = self.directory / f"interrex/{self.name}/record"
        if record.exists():
            found = re.search(r"^session (\w+)$", record.read_text("utf-8"), re.MULTILINE)
            return found[1].strip("0") if found else None
        length = self.server.call("HGET", f"interrex:{{{self.name}}}", "session")
        return None if length in (None, "$-1") else "" if length == "$0" else length

    def _term(self) -> int:
        record = self.directory / f"interrex/{self.name}/record"
        if record.exists():
            found = re.search(r"^term (\d+)$", record.read_text("utf-8"), re.MULTILINE)
            return int(found[1]) if found else 0
        with Redis(port=self.server.port, decode_responses=True) as client:
            return int(client.hget(f"interrex:{{{self.name}}}", "term") or 0)

    def held(self) -> bool:
        return bool(self._session())

    def has_had_effect(self) -> bool:
        output = (self.directory.parent / "output").read_text("utf-8")
        return self.effect.is_there(output, self.server.port, self._term())

    def vacated(self) -> bool:
        """Somebody led, and said that it does no more. After an observer, nobody has ever led."""
        if self.observes:
            return self._session() is None
        return self.in_memory or self._session() == ""

    def run(self, sent: signal.Signals | None) -> tuple[int, str, str]:
        environment = {"PYTHONUNBUFFERED": "1", "INTERREX_DIR": str(self.directory)}
        environment["INTERREX_URL"] = self.server.url  # what the examples ask for

        def is_ready() -> bool:
            self.was_signalled = self.held() != self.observes and self.has_had_effect()
            return self.was_signalled

        code, output, errors = run_to_its_end(
            self.command, environment, self.directory.parent, sent, is_ready
        )
        return code, output, without_slow_steps(errors)


def text_of(program: Block | pathlib.Path) -> str:
    return program.text if isinstance(program, Block) else program.read_text("utf-8")


def lasts(program: Block | pathlib.Path) -> bool:
    """Whether it goes on until somebody ends it."""
    text = text_of(program)
    return "SIGTERM" in text or (bool(ENDLESS.search(text)) and not ENDS_ITSELF.search(text))


def signals_for(program: Block | pathlib.Path) -> list[signal.Signals]:
    """Those after which it must have handed over. Ctrl-C ends a plain Node.js at once."""
    hears_ctrl_c = "SIGINT" in text_of(program) or "from interrex" in text_of(program)
    return [signal.SIGTERM, signal.SIGINT] if hears_ctrl_c else [signal.SIGTERM]


def status_after(sent: signal.Signals, text: str) -> int:
    return 0 if sent.name in text else -sent


@pytest.mark.parametrize(
    ("program", "sent"),
    [
        pytest.param(program, sent, id=f"{label(program)}-{sent.name}")
        for program in filter(lasts, PROGRAMS)
        for sent in signals_for(program)
    ],
)
def test_a_program_that_lasts_ends_at_a_signal_and_gives_its_leadership_up(
    program: Block | pathlib.Path,
    sent: signal.Signals,
    shared_redis: RedisServer,
    tmp_path: pathlib.Path,
) -> None:
    run = Program(program, shared_redis, tmp_path)
    code, output, errors = run.run(sent)
    assert run.was_signalled, f"it ended before it had its effect; it said {output}{errors}"
    # Python's own end on Ctrl-C is the exception, after every `with` was left.
    interrupted = sent == signal.SIGINT and errors.rstrip().endswith("KeyboardInterrupt")
    expected = (status_after(sent, text_of(program)), "")
    assert (code, errors) == expected or (interrupted and code == -sent), (code, errors)
    assert run.vacated(), f"it left its leadership behind; it said {output}"


@pytest.mark.parametrize("program", [p for p in PROGRAMS if not lasts(p)], ids=label)
def test_any_other_program_ends_by_itself(
    program: Block | pathlib.Path, shared_redis: RedisServer, tmp_path: pathlib.Path
) -> None:
    run = Program(program, shared_redis, tmp_path)
    code, output, errors = run.run(None)
    assert (code, errors) == (0, ""), (output, errors)
    assert run.has_had_effect(), output
    assert run.vacated(), f"it left its leadership behind; it said {output}"


@pytest.mark.parametrize("sent", [None, signal.SIGTERM])
def test_the_route_of_the_keys_page_writes_to_the_tenant(sent, shared_redis, tmp_path) -> None:
    (block,) = (block for block in programs("js") if block.page == "docs/guides/keys.md")
    (route,) = (block for block in fragments("js") if block.page == "docs/guides/keys.md")
    run = Program(block, shared_redis, tmp_path)
    file = tmp_path / "program.mjs"
    text = file.read_text("utf-8").replace("${process.pid}.sock", str(tmp_path / "sock"))
    text = text.replace("delete(tenant);", "delete(tenant); console.log(`open=${sockets.size}`);")
    *service, _, _, stop, close = text.splitlines()
    listening = route.text.replace("app.listen(3000)", "const api = app.listen(0, '127.0.0.1')")
    client = """
        import express from 'express';
        await once(api, 'listening');
        const large = 'x'.repeat(80_000);
        app.set('env', 'test'); // logs no refusals
        for (const [key, body] of [['acme', 'hello\\n'], ['acme'], ['other'], ['acme', large]]) {
          const url = `http://127.0.0.1:${api.address().port}/${key}`;
          console.log((await fetch(url, { method: 'POST', body })).status);
        }
        api.close().closeAllConnections();"""
    end = [f"process.kill(process.pid, '{sent.name}');"] if sent else [stop, close]
    file.write_text("\n".join([*service, listening, client, *end]), "utf-8")
    code, output, errors = run.run(None)
    assert (code, errors, output.count("hello\n")) == (-(sent or 0), "", 1)
    assert output.replace("hello\n", "").split() == ["204", "204", "404", "413", "open=1", "open=0"]


def test_every_program_has_an_effect_and_every_effect_a_program() -> None:
    expected = {row: len(effects) for row, effects in EFFECTS.items()}
    assert collections.Counter(map(row_of, PROGRAMS)) == expected


def test_every_block_is_in_a_language_that_is_looked_at() -> None:
    unknown = [
        f"{block}: {block.language!r}" for block in BLOCKS if block.language not in LANGUAGES
    ]
    assert unknown == []
    # test_postgres_page.py runs the SQL of the first two, and tests/node that of the guides.
    run = (
        "docs/stores/postgres.md",
        "core/INTERNALS.md",
        "docs/guides/fencing.md",
        "docs/guides/outbox.md",
        PRODUCER_GUIDE,
        PRODUCTION,
    )
    assert [str(b) for b in BLOCKS if b.language == "sql" and b.page not in run] == []


@pytest.mark.parametrize(
    ("page", "language", "word"),
    [
        ("README.md", "js", "interrex"),
        ("README.md", "python", "interrex"),
        ("docs/languages/c.md", "c", "interrex.h"),
        ("README.md", "ts", "@interrex/nestjs"),
        ("docs/languages/node.md", "js", "isLeader"),
        ("docs/languages/python.md", "python", "election.run("),
        ("docs/languages/python.md", "python", "aio"),
        ("docs/guides/fencing.md", "js", "interrex/fence"),
        ("docs/guides/fencing.md", "python", "fence.redis"),
        ("docs/languages/nestjs.md", "ts", "enableShutdownHooks"),
        ("nestjs-module/README.md", "ts", "LeaderCron"),
        ("bindings/python/README.md", "python", "aio"),
    ],
)
def test_a_page_has_a_program(page: str, language: str, word: str) -> None:
    assert any(block.page == page and word in block.text for block in programs(language))


@pytest.mark.parametrize("block", fragments("python"), ids=str)
def test_a_fragment_of_python_is_well_formed(block: Block) -> None:
    text = block.text
    if re.search(r"\b(async|await)\b", text):
        text = "async def f():\n" + textwrap.indent(text, "    ")
    compile(text, str(block), "exec")


def test_fragments_of_javascript_are_well_formed() -> None:
    found = fragments("js", "ts")
    texts = {str(block): f"async () => {{\n{block.text}\n}};" for block in found}
    program = """
        const ts = require('typescript');
        let input = '';
        process.stdin.on('data', (data) => (input += data)).on('end', () => {
          for (const [name, text] of Object.entries(JSON.parse(input))) {
            const said = ts.transpileModule(text, { reportDiagnostics: true }).diagnostics;
            for (const { messageText } of said) console.log(`${name}: ${messageText}`);
          }
        });"""
    checked = subprocess.run(
        ["node", "-e", program],
        input=json.dumps(texts),
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert (checked.returncode, checked.stdout, checked.stderr) == (0, "", "")


def test_fragments_of_c_are_well_formed() -> None:
    command = ["gcc", "-std=c23", "-fsyntax-only", "-Icore/include", "-xc", "-"]
    for block in fragments("c"):
        text = (
            f"#include <interrex.h>\nvoid fragment(irx_election *election)\n{{\n{block.text}\n}}\n"
        )
        subprocess.run(command, cwd=ROOT, input=text, text=True, check=True)
