"""Runs the latest release's own tests on a copy of this build: own_tests.py SUITE [-k REGEX].

The tests, their runner, the manual and the examples are the release's. Private modules that
have moved get aliases, so that the files which import them still run. It succeeds if exactly the
tests that own_failures.toml names have failed.
"""

import os
import shutil
import signal
import subprocess
import sys
from pathlib import PurePath

from .own_failures import expected_failures, judge
from .releases import COMMITS, RELEASES, ROOT, extract, run

RELEASE = RELEASES[-1]
PACKAGE = "bindings/python/interrex"
PRODUCT = [
    *("bindings", "core", "package.json", "pyproject.toml", "CMakeLists.txt"),
    *(f"nestjs-module/{name}" for name in ("src", "dist", "sql", "package.json")),
    *(f"build/{name}" for name in ("Release", "interrex", "libinterrex.a")),
]
ALIAS = "import importlib, sys\nsys.modules[__name__] = importlib.import_module({!r})\n"
# Without these, tests would fail before their assertions, and so could hide a break.
ADAPTATIONS = {}


def moved_modules(pattern):
    """The last path of each renamed module, by its first path."""
    origins = {}
    renames = ["--reverse", "-M", "--diff-filter=R", "--name-status", "--format="]
    log = run("git", "-C", ROOT, "log", *renames, f"{COMMITS[RELEASE]}..", "--", pattern)
    for _, old, new in map(str.split, log.splitlines()):
        origins[new] = origins.pop(old, old)
    return {old: new for new, old in origins.items()}


def add_aliases(tree):
    for old, new in moved_modules(f"{PACKAGE}/*.py").items():
        if not (tree / old).exists() and not (tree / old).with_suffix("").exists():
            module = ".".join(PurePath(new).with_suffix("").parts[2:])
            # A deleted module stays importable, so that only the tests that use it fail.
            (tree / old).write_text(ALIAS.format(module) if (tree / new).exists() else "")
    moved = moved_modules("bindings/node/*.js")
    for paths in moved_modules("nestjs-module/src/*.ts").items():
        old, new = (it.replace("/src/", "/dist/cjs/").removesuffix("ts") + "js" for it in paths)
        moved[old] = new
    for old, new in moved.items():
        if not (tree / old).exists():
            (tree / old).parent.mkdir(exist_ok=True)
            (tree / old).write_text(f"module.exports = require('{tree / new}');\n")


def adapt(tree):
    for name, replacements in ADAPTATIONS.items():
        text = (tree / name).read_text()
        for old, new in replacements.items():
            assert old in text, f"{name} of {RELEASE} lacks {old!r}: renew ADAPTATIONS"
            text = text.replace(old, new)
        (tree / name).write_text(text)


def lay_out(tree):
    shutil.rmtree(tree, ignore_errors=True)
    extract(RELEASE, tree)
    run("git", "init", tree)  # the tests of the manual ask git for its pages
    (tree / "build").mkdir()
    for name in PRODUCT:
        shutil.rmtree(tree / name, ignore_errors=True)
        run("cp", "-a", ROOT / name, tree / name)
    # Hard links, so that the relative symbolic links to our packages lead into the copy.
    run("cp", "-al", ROOT / "node_modules", tree)
    for name in (".venv", ".toolchain", "third_party"):
        shutil.rmtree(tree / name, ignore_errors=True)
        (tree / name).symlink_to(ROOT / name)
    # The release's set-up would install its own versions of the tools into this checkout.
    (tree / "scripts/bootstrap.sh").write_text(
        f'#!/bin/sh\nexec "{ROOT}/scripts/bootstrap.sh" "$@"\n'
    )
    add_aliases(tree)
    adapt(tree)


def add_portable_command(tree):
    """The release's build files do not fit this checkout's sources."""
    run(ROOT / "scripts/build.sh", "interrex-portable")
    (tree / "build/tests").mkdir()
    shutil.copy(ROOT / "build/tests/interrex-portable", tree / "build/tests")
    (tree / "scripts/build.sh").write_text("#!/bin/sh\n")


def main(suite="", *options):
    if suite not in ("node", "nest", "python", "cli"):
        sys.exit("usage: compat.sh own node|nest|python|cli [-k REGEX]")
    tree = ROOT / "build/own-tests" / suite
    lay_out(tree)
    if suite == "cli":
        add_portable_command(tree)
    print(f"compat: the {suite} tests of {RELEASE}, in {tree}", flush=True)
    os.environ["PYTHONPATH"] = str(tree / "bindings/python")
    command, output = [tree / "scripts/test.sh", suite, *options], ""
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as runner:
        # Only the runner can end its jobs, which are in process groups of their own.
        signal.signal(signal.SIGTERM, lambda *_: runner.terminate())
        for line in runner.stdout:
            print(line, end="", flush=True)
            output += line
    explained, problems = judge(output, tree / "build/test-logs", expected_failures())
    print(*explained, *problems, sep="\n")
    print(f"compat: {len(explained)} expected failures, {len(problems)} problems")
    sys.exit(1 if problems else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
