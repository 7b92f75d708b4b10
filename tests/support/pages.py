"""What the Markdown pages show: every fenced block, and what has to become of it.

A block with an import (in C, with a main) is a program: it is run, or compiled where it is a file
of a NestJS application. One without is a fragment: it has to be well-formed. So a new block is
looked at without anybody listing it, and one in a language that is not known here fails.
"""

import dataclasses
import os
import pathlib
import re
import signal
import subprocess
from collections import defaultdict
from collections.abc import Callable

from private_servers import LIMIT, eventually

ROOT = pathlib.Path(__file__).parents[2]
PRODUCTION = "docs/start/production.md"
PRODUCTION_PROGRAMS = "docs/start/production-programs.md"
PRODUCTION_PAGES = (PRODUCTION, PRODUCTION_PROGRAMS)
PRODUCER_GUIDE = "docs/guides/bull.md"
PRODUCER_RECIPES = "docs/guides/bull-recipes.md"
PRODUCER_PAGES = (PRODUCER_GUIDE, PRODUCER_RECIPES)
FENCE = re.compile(r"^```([^\n]*)\n(.*?)^```[ ]*$", re.MULTILINE | re.DOTALL)
HEADING = re.compile(r"^#{1,6} +(.+)$", re.MULTILINE)

# What makes a block of this language a program; None where nothing of it runs here. The SQL is run
# by test_postgres_page.py.
LANGUAGES: dict[str, re.Pattern[str] | None] = {
    "js": re.compile(r"^(import\b|.*\brequire\()", re.MULTILINE),
    "ts": re.compile(r"^import\b", re.MULTILINE),
    "python": re.compile(r"^(import|from)\b", re.MULTILINE),
    "c": re.compile(r"\bmain\("),
    **dict.fromkeys(("sh", "sql", "diff", "json", "yaml", "ini", "mermaid", "text", "dockerfile")),
}


@dataclasses.dataclass(frozen=True)
class Block:
    page: str
    line: int
    section: str
    language: str
    text: str

    @property
    def is_program(self) -> bool:
        pattern = LANGUAGES.get(self.language)
        return pattern is not None and pattern.search(self.text) is not None

    @property
    def file(self) -> str | None:
        """The name that the block's first line gives it, as in `// billing.ts` or `# shop.py`."""
        named = re.match(r"(?://|#) ([\w.-]+\.(?:ts|py))\n", self.text)
        return named[1] if named else None

    def __str__(self) -> str:
        return f"{self.page}:{self.line}"


def pages() -> list[str]:
    listed = subprocess.run(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md"],
        cwd=ROOT,
        check=True,
        capture_output=True,
        text=True,
    )
    return sorted(name for name in listed.stdout.split("\0") if name and (ROOT / name).exists())


def blocks_of(*names: str) -> list[Block]:
    return [block for page in names for block in _blocks_of(page)]


def _blocks_of(page: str) -> list[Block]:
    text = (ROOT / page).read_text("utf-8")
    headings = [(found.start(), found[1]) for found in HEADING.finditer(FENCE.sub("", text))]
    if not headings:
        headings = [(0, "")]
    found = []
    removed = 0  # headings are counted where listings are not
    for fence in FENCE.finditer(text):
        at = fence.start() - removed
        removed += len(fence[0])
        section = [name for start, name in headings if start < at or start == headings[0][0]][-1]
        line = text.count("\n", 0, fence.start()) + 1
        found.append(Block(page, line, section, fence[1].strip(), fence[2]))
    return found


BLOCKS = blocks_of(*pages())


def programs(*languages: str) -> list[Block]:
    return [block for block in BLOCKS if block.language in languages and block.is_program]


def fragments(*languages: str) -> list[Block]:
    return [block for block in BLOCKS if block.language in languages and not block.is_program]


def applications() -> dict[str, dict[str, str]]:
    """The TypeScript programs, those of one section together, by file name."""
    found: dict[str, dict[str, str]] = defaultdict(dict)
    for block in programs("ts"):
        if block.section.startswith("KurrentDB"):
            continue  # no Nest application; tests/node/feed compiles and runs these
        files = found[f"{block.page}: {block.section}"]
        name = block.file or f"line-{block.line}.ts"
        assert name not in files, f"{block}: the section has {name} already"
        files[name] = block.text
    # These sections continue an earlier one.
    found["README.md: A cron job in NestJS"] |= found["README.md: A queue producer in NestJS"]
    producer = found[f"{PRODUCER_GUIDE}: In NestJS"]["reminders.ts"]
    found[f"{PRODUCER_GUIDE}: Testing the producer"]["reminders.ts"] = producer
    bull = producer_files("With @nestjs/bull")
    found[f"{PRODUCER_RECIPES}: With @nestjs/bull"] = {
        name: bull[name] for name in ("reminders.ts", "app.module.ts")
    }
    feed = with_feed("NestJS").text
    found[f"{PRODUCTION_PROGRAMS}: A feed in NestJS"] = {"billing.module.ts": feed}
    return {**found, **tutorial_steps()}


def hunks(diff: Block) -> list[tuple[str, str]]:
    """The old and the new text of each hunk. Hunks are separated by `@@`."""
    each = [hunk.splitlines(keepends=True) for hunk in diff.text.split("@@\n")]

    def without(lines: list[str], sign: str) -> str:
        return "".join(line[1:] for line in lines if line[0] != sign)

    return [(without(lines, "+"), without(lines, "-")) for lines in each]


def patched(text: str, diff: Block) -> str:
    for old, new in hunks(diff):
        assert text.count(old) == 1, f"{diff}: this hunk does not apply:\n{old}"
        text = text.replace(old, new)
    return text


def with_feed(section: str) -> Block:
    """A program of the pages on production, after the diff that adds its feed."""
    blocks = blocks_of(*PRODUCTION_PAGES)
    (program,) = (it for it in blocks if it.section == section and it.is_program)
    (diff,) = (it for it in blocks if it.section == f"A feed in {section}")
    return dataclasses.replace(program, text=patched(program.text, diff))


def producer_files(*variants: str) -> dict[str, str]:
    """The files of the producer's pages, after the diffs in the sections `variants`."""
    blocks = blocks_of(*PRODUCER_PAGES)
    files = {block.file: block.text for block in blocks if block.file}
    if variants:
        del files["reminders.test.ts"]  # the diffs do not cover it
    for variant in variants:
        (diff,) = (it for it in blocks if (it.section, it.language) == (variant, "diff"))
        for old, new in hunks(diff):
            assert any(old in text for text in files.values()), f"{diff}: no file has\n{old}"
            files = {name: text.replace(old, new) for name, text in files.items()}
    return files


def producer_table() -> str:
    """The SQL that creates the table of that guide."""
    (block,) = (it for it in blocks_of(PRODUCER_GUIDE) if it.language == "sql")
    return block.text


def tutorial_steps() -> dict[str, dict[str, str]]:
    """The tutorial's module after each of its diffs."""
    first, *later = blocks_of("docs/start/tutorial.md")
    text, steps = first.text, {}
    for block in (block for block in later if block.language == "diff"):
        text = patched(text, block)
        steps[f"{block.page}: {block.section}"] = {"app.module.ts": text}
    return steps


def projects() -> dict[str, tuple[dict[str, str], list[str]]]:
    """The Python files that have a name, those of one section together, and how they are run."""
    found: dict[str, tuple[dict[str, str], list[str]]] = defaultdict(lambda: ({}, []))
    for block in BLOCKS:
        if block.language == "python" and block.file:
            found[f"{block.page}: {block.section}"][0][block.file] = block.text
    for block in BLOCKS:
        section = f"{block.page}: {block.section}"
        if block.language == "sh" and section in found:
            found[section][1].extend(block.text.splitlines())
    return dict(found)


def compile_c(source: pathlib.Path, program: pathlib.Path) -> pathlib.Path:
    command = ["gcc", "-std=gnu23", "-Wall", "-Wextra", "-Werror", "-Icore/include", str(source)]
    command += ["build/libinterrex.a", "-pthread", "-lm", "-ldl", "-o", str(program)]
    subprocess.run(command, cwd=ROOT, check=True)
    return program


def run_to_its_end(
    command: list[str],
    environment: dict[str, str],
    folder: pathlib.Path,
    sent: signal.Signals | None = None,
    leads: Callable[[], bool] = lambda: True,
) -> tuple[int, str, str]:
    """How it ended, by itself or by this signal once it leads and said so; and what it wrote."""
    output, errors = folder / "output", folder / "errors"
    with output.open("w") as out, errors.open("w") as err:
        process = subprocess.Popen(
            command,
            cwd=ROOT,
            env={**os.environ, **environment},
            stdout=out,
            stderr=err,
            # What a shell runs in the background ignores the terminal's signal; so would this.
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        )
        try:
            if sent:
                eventually(
                    lambda: (leads() and output.stat().st_size > 0) or process.poll() is not None
                )
                process.send_signal(sent)
            code = process.wait(LIMIT)
        finally:
            process.kill()
    return code, output.read_text("utf-8"), errors.read_text("utf-8")
