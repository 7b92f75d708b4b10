"""The released commits: their files and, when this module is run, their packages."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
BUILDS = ROOT / "build/releases"

# The first release had no command, fences or tick records, and fewer backends.
FIRST = "f63d5f5"
WITH_GROUPS = "532043b"
WITH_LOCKS = "70fa42d"  # and with calls, pauses, manual runs and succession notes
WITH_FEEDS = "8bb99ec"  # and with steady leases, job histories and lists of supervised work
WITH_SOURCES = "706680d"  # and with attempts, gaps and direct locks
WITH_GUARDS = "a417aaf"  # of outboxes, and with origins of streams, marks of jobs and least terms
WITH_EXITS = "e27f5ed"  # reports of them, and with checkpoints of streams and removals of jobs
COMMITS = {
    FIRST: "f63d5f5131d36bc549a2784df580741f8988f54f",
    "504ac8a": "504ac8aedca565cb498a302584015b1696fd4588",
    WITH_GROUPS: "532043bed26b1fd9c42fcea35c8e7d21bd980092",
    WITH_LOCKS: "70fa42d0bc2bd2672e60b69d8d626bf51918d969",
    WITH_FEEDS: "8bb99ec4bcd56249c9a2e7049d7f3a7e0ee2c631",
    WITH_SOURCES: "706680d18a0ccac7e918c2e0b23aeb14a3df37b3",
    WITH_GUARDS: "a417aafe46dbd91c3cdb58608cf556690d4c55a6",
    WITH_EXITS: "e27f5edeb77f0f6901d9cb11defcd228b03f4451",
}
RELEASES = list(COMMITS)
# The tables of effects run on it, so previous.py builds it, in a way that CI can afford.
PREVIOUS_VERSION, PREVIOUS = "0.8", RELEASES[-1]


def run(*command, **options):
    """The output of a command that has to succeed."""
    result = subprocess.run(list(map(str, command)), capture_output=True, text=True, **options)
    assert result.returncode == 0, f"{command} failed:\n{result.stdout}{result.stderr}"
    return result.stdout


def extract(release, into, *paths):
    command = ["git", "-C", ROOT, "archive", COMMITS[release], *paths]
    archive = subprocess.run(command, capture_output=True)
    assert archive.returncode == 0, (
        f"{archive.stderr.decode()}The tests read {release} from the history. "
        "In a shallow clone, run `git fetch --unshallow`."
    )
    into.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", into], input=archive.stdout, check=True)


def environment(tree, **more):
    """An environment in which Python imports the package of `tree`."""
    kept = {key: value for key, value in os.environ.items() if not key.startswith("INTERREX_")}
    python = {"PYTHONPATH": str(tree / "bindings/python"), "PYTHONUNBUFFERED": "1"}
    return {**kept, **python, **{key: str(value) for key, value in more.items()}}


def compile_c(source, program, *flags):
    """Builds a program against this checkout's public headers and shared library."""
    library = [f"-L{ROOT}/build", f"-Wl,-rpath,{ROOT}/build", "-linterrex"]
    strict = ["-Wall", "-Wextra", "-Werror", *flags]
    run("cc", *strict, f"-I{ROOT}/core/include", source, "-o", program, *library)
    return program


def build(release):
    """Builds only the Python extension, because it contains the whole core."""
    tree = BUILDS / release
    if (tree / ".built").exists():
        return
    print(f"compat: building {release}", flush=True)
    shutil.rmtree(tree, ignore_errors=True)
    extract(release, tree)
    run(tree / "scripts/third-party.sh")
    steps = ["build_clib", "build_ext", "--inplace"]
    run(sys.executable, "setup.py", *steps, cwd=tree, env=environment(tree, CFLAGS="-O0 -g0"))
    (tree / ".built").touch()


def build_nest(release):
    """Adds the addon and the Nest module. Other packages come from this checkout, further up."""
    tree = BUILDS / release
    if (tree / ".built-nest").exists():
        return
    print(f"compat: building the Nest module of {release}", flush=True)
    for name, target in (("interrex", tree), ("@interrex/nestjs", tree / "nestjs-module")):
        link = tree / "node_modules" / name
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(target)
    node = run("node", "-p", "path.resolve(process.execPath, '../..')").strip()
    quick = environment(tree, CFLAGS="-O0 -g0", CXXFLAGS="-O0 -g0")
    run("node-gyp", "--nodedir", node, "configure", "build", "--jobs", 2, cwd=tree, env=quick)
    run("node", "nestjs-module/build.js", cwd=tree)
    (tree / ".built-nest").touch()


if __name__ == "__main__":
    for name in RELEASES[:-1]:
        build(name)
    for name in RELEASES[1:-1]:
        build_nest(name)
