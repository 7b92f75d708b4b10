#!/usr/bin/env python3
"""Checks that a build compiles with what core/flags.txt says, by the commands that it really gives.

Usage: check_flags.py cmake|node|python [FLAGS]

A flag is in force where it is given and nothing after it takes it back. Each build is set up alone,
as for an installation, and nothing is compiled. cmake: the commands of compile_commands.json.
node: those that a dry run of node-gyp's Makefile prints.
python: setup.py builds, with a compiler that only writes down what it is asked.
"""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent
RECORDER = """#!/bin/sh
printf '%s\\n' "$*" >>"$0.log"
while [ $# -gt 0 ]; do
    [ "$1" = -o ] && : >"$2"
    shift
done
"""

Commands = dict[str, list[str]]  # by the source's path from the root


def own_sources() -> list[str]:
    paths = sorted(str(path.relative_to(ROOT)) for path in ROOT.glob("core/**/*.c"))
    return [path for path in paths if not path.startswith(("core/cli/", "core/os/command/"))]


def third_party_sources() -> list[str]:
    return (ROOT / "core/third_party.txt").read_text().split()


def wanted(flags: pathlib.Path, whose: str) -> list[str]:
    lines = [line.split() for line in flags.read_text().splitlines()]
    return [line[1] for line in lines if line and line[0] in ("all", whose)]


def by_source(commands: list[list[str]], base: pathlib.Path) -> Commands:
    """Sources that are compiled for several targets keep their first command."""
    found: Commands = {}
    for command in commands:
        for word in command:
            if word.endswith(".c") and (path := (base / word).resolve()).is_relative_to(ROOT):
                found.setdefault(str(path.relative_to(ROOT)), command)
    return found


def output(*command: str, cwd: str) -> str:
    return subprocess.run(command, cwd=cwd, check=True, stdout=subprocess.PIPE, text=True).stdout


def of_cmake() -> Commands:
    with tempfile.TemporaryDirectory() as work:
        output("cmake", "-G", "Ninja", "-DINTERREX_BUILD_TESTS=OFF", str(ROOT), cwd=work)
        entries = json.loads(pathlib.Path(work, "compile_commands.json").read_text())
    targets = ("interrex_core.dir", "interrex_third_party.dir")
    commands = [entry["command"] for entry in entries]
    ours = [shlex.split(c) for c in commands if any(target in c for target in targets)]
    return by_source(ours, ROOT / "build")


def of_node() -> Commands:
    with tempfile.TemporaryDirectory() as work:
        shutil.copy(ROOT / "binding.gyp", work)
        shutil.copytree(ROOT / "core", f"{work}/core")  # `find` would not follow a link
        for folder in ("bindings", "scripts", "third_party"):
            pathlib.Path(work, folder).symlink_to(ROOT / folder)
        nodedir = output("node", "-p", "path.resolve(process.execPath, '../..')", cwd=work).strip()
        output("node-gyp", "configure", "--loglevel=error", f"--nodedir={nodedir}", cwd=work)
        lines = output("make", "--dry-run", "-C", "build", "CC.target=COMPILER", cwd=work)
    compiles = [line for line in lines.splitlines() if line.lstrip().startswith("COMPILER ")]
    return by_source([shlex.split(line) for line in compiles], ROOT / "build")


def of_python() -> Commands:
    with tempfile.TemporaryDirectory() as work:
        recorder = pathlib.Path(work, "cc")
        recorder.write_text(RECORDER)
        recorder.chmod(0o755)
        command = [sys.executable, "setup.py", "--quiet"]
        command += ["build_ext", "--force", f"--build-lib={work}/ext", f"--build-temp={work}/2"]
        subprocess.run(command, cwd=ROOT, env={**os.environ, "CC": str(recorder)}, check=True)
        lines = pathlib.Path(f"{recorder}.log").read_text().splitlines()
    return by_source([shlex.split(line) for line in lines], ROOT)


def subject(flag: str) -> str:
    """What a flag is about: of two flags with one subject the last is in force."""
    flag = re.sub(r"^-[DU](\w+).*", r"macro \1", flag)
    flag = re.sub(r"^-([fW])no-", r"-\1", flag)
    return flag.split("=", 1)[0]


def broken(flag: str, command: list[str]) -> bool:
    about = [word for word in command if subject(word) == subject(flag)]
    return not about or about[-1] != flag


def main(build: str, flags: pathlib.Path) -> int:
    commands = {"cmake": of_cmake, "node": of_node, "python": of_python}[build]()
    complaints = []
    for sources, whose in ((own_sources(), "own"), (third_party_sources(), "third")):
        for source in sources:
            command = commands.get(source)
            if command is None:
                complaints.append(f"{source}: {build} does not compile it")
                continue
            missing = [flag for flag in wanted(flags, whose) if broken(flag, command)]
            if missing:
                complaints.append(f"{source}: {build} compiles it without {' '.join(missing)}")
    print(*complaints, sep="\n") if complaints else print(f"{build}: {len(commands)} sources")
    return 1 if complaints else 0


if __name__ == "__main__":
    given = pathlib.Path(sys.argv[2]) if len(sys.argv) > 2 else ROOT / "core/flags.txt"
    sys.exit(main(sys.argv[1], given))
