#!/usr/bin/env python3
"""Runs every suite in full, except those that have passed on this code, and prints a table.

Results belong to the contents of all files but the docs, committed or not. They are kept in
build/test-all, with each row's output. A row that failed or was interrupted resumes with the jobs
that have not passed.
"""

import argparse
import dataclasses
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

from job_results import VARIABLE, failed_jobs

KEPT = pathlib.Path("build/test-all")
DOCS = re.compile(r"\.md$|^docs/.*\.(png|svg)$")
SUITES = re.findall(
    r"(?m)^suite_(\w+)\(", pathlib.Path(__file__).with_name("suites.sh").read_text()
)
ROWS = {suite: ["make", f"test-{suite}"] for suite in SUITES}
ROWS["install-matrix"] = ["make", "install-matrix"]


@dataclasses.dataclass
class Result:
    code: str
    passed: bool
    seconds: float
    totals: str
    failed_jobs: list[str]


def code_digest() -> str:
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    digest = hashlib.sha256()
    for name in sorted(set(subprocess.check_output(listing, text=True).split("\0"))):
        file = pathlib.Path(name)
        if not DOCS.search(name) and file.is_file():
            digest.update(f"{name}\0{file.stat().st_mode & 0o100}\0".encode())
            digest.update(hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()


def recorded(row: str, code: str) -> Result | None:
    try:
        result = Result(**json.loads((KEPT / f"{row}.json").read_text()))
    except (OSError, ValueError, TypeError):
        return None
    return result if result.code == code else None


def run(row: str, command: list[str], code: str) -> None:
    """Records nothing if the code has changed meanwhile."""
    log = KEPT / f"{row}.log"
    print(f"test-all: {row}, with its output in {log}", flush=True)
    began = time.monotonic()
    jobs = KEPT.resolve() / code[:16] / row
    environment = os.environ | {"INTERREX_TESTS": "all", VARIABLE: str(jobs)}
    try:
        with log.open("w") as output:
            ended = subprocess.run(command, stdout=output, stderr=output, env=environment)
    finally:
        if has_changed := code_digest() != code:
            shutil.rmtree(jobs, ignore_errors=True)
    said = log.read_text(errors="replace")
    if ended.returncode != 0:
        print(*said.splitlines()[-60:], sep="\n", flush=True)
    totals = re.findall(r"^\d+ passed, \d+ failed", said, re.MULTILINE)
    seconds = time.monotonic() - began
    result = Result(code, ended.returncode == 0, seconds, "; ".join(totals), failed_jobs(jobs))
    if not has_changed:
        (KEPT / f"{row}.json").write_text(json.dumps(dataclasses.asdict(result)))


def print_table(results: dict[str, Result | None]) -> None:
    print("| Row | Result | Tests | Minutes |\n| --- | --- | --- | ---: |")
    for row, result in results.items():
        if result is None:
            print(f"| {row} | not run | | |")
        else:
            word = "passed" if result.passed else "FAILED"
            if result.passed and result.failed_jobs:
                word += f" after a failure of {', '.join(result.failed_jobs)}"
            print(f"| {row} | {word} | {result.totals} | {result.seconds / 60:.1f} |")


def main(rows: dict[str, list[str]], words: list[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", nargs="*", metavar="ROW", help=f"of: {' '.join(rows)}")
    parser.add_argument("--table", action="store_true", help="run nothing")
    parser.add_argument("--list", action="store_true", help="print the rows' names as JSON")
    given = parser.parse_args(words)
    if given.list:
        print(json.dumps(list(rows)))
        return 0
    if unknown := [row for row in given.rows if row not in rows]:
        parser.error(f"there is no row {unknown[0]}; there are: {' '.join(rows)}")
    KEPT.mkdir(parents=True, exist_ok=True)
    wanted = given.rows or list(rows)
    for row in [] if given.table else wanted:
        code = code_digest()
        result = recorded(row, code)
        if result is None or not result.passed:
            run(row, rows[row], code)
    code = code_digest()
    results = {row: recorded(row, code) for row in rows}
    print_table(results)
    return 0 if all((result := results[row]) and result.passed for row in wanted) else 1


if __name__ == "__main__":
    os.chdir(pathlib.Path(__file__).resolve().parents[1])
    try:
        sys.exit(main(ROWS, sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit("test-all: interrupted; the next call goes on from this row")
