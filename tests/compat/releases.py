"""The released commits: their names and their files."""

import os
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]

# The first release had no command, fences or tick records, and fewer backends.
FIRST = "f63d5f5"
WITH_GROUPS = "532043b"
WITH_LOCKS = "70fa42d"  # and with calls, pauses, manual runs and succession notes
WITH_FEEDS = "8bb99ec"  # and with steady leases, job histories and lists of supervised work
WITH_SOURCES = "706680d"  # and with attempts, gaps and direct locks
WITH_QUEUES = "bfb1b57"  # on PostgreSQL
WITH_POSTGRES_FEEDS = "0323851"  # and with first starts, idle members and queues in namespaces
COMMITS = {
    FIRST: "f63d5f5131d36bc549a2784df580741f8988f54f",
    "504ac8a": "504ac8aedca565cb498a302584015b1696fd4588",
    WITH_GROUPS: "532043bed26b1fd9c42fcea35c8e7d21bd980092",
    WITH_LOCKS: "70fa42d0bc2bd2672e60b69d8d626bf51918d969",
    WITH_FEEDS: "8bb99ec4bcd56249c9a2e7049d7f3a7e0ee2c631",
    WITH_SOURCES: "706680d18a0ccac7e918c2e0b23aeb14a3df37b3",
    "a417aaf": "a417aafe46dbd91c3cdb58608cf556690d4c55a6",
    "e27f5ed": "e27f5edeb77f0f6901d9cb11defcd228b03f4451",
    WITH_QUEUES: "bfb1b57e15ba25d803103364e4cd5bb9534ac27a",
    WITH_POSTGRES_FEEDS: "032385165dc5db35f2a8c83e505e3cca96232c3b",
}
RELEASES = list(COMMITS)
SINCE_QUEUES = RELEASES[RELEASES.index(WITH_QUEUES) :]
SINCE_POSTGRES_FEEDS = RELEASES[RELEASES.index(WITH_POSTGRES_FEEDS) :]
# The only release that runs beside this checkout. Of the others, only the stored data is tested.
PREVIOUS = RELEASES[-1]


def run(*command, **options):
    """The output of a command that has to succeed."""
    result = subprocess.run(list(map(str, command)), capture_output=True, text=True, **options)
    assert result.returncode == 0, f"{command} failed:\n{result.stdout}{result.stderr}"
    return result.stdout


def extract(into, *paths):
    """Writes files of the previous release."""
    command = ["git", "-C", ROOT, "archive", COMMITS[PREVIOUS], *paths]
    archive = subprocess.run(command, capture_output=True)
    assert archive.returncode == 0, (
        f"{archive.stderr.decode()}The tests read {PREVIOUS} from the history. "
        "In a shallow clone, run `git fetch --unshallow`."
    )
    into.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", into], input=archive.stdout, check=True)


def environment(tree, **more):
    """An environment in which Python imports the package of `tree`."""
    kept = {key: value for key, value in os.environ.items() if not key.startswith("INTERREX_")}
    python = {"PYTHONPATH": str(tree / "bindings/python"), "PYTHONUNBUFFERED": "1"}
    return {**kept, **python, **{key: str(value) for key, value in more.items()}}


def compile_c(source, program):
    """Builds a program against this checkout's public headers and shared library."""
    library = [f"-L{ROOT}/build", f"-Wl,-rpath,{ROOT}/build", "-linterrex"]
    strict = ["-Wall", "-Wextra", "-Werror"]
    run("cc", *strict, f"-I{ROOT}/core/include", source, "-o", program, *library)
    return program
