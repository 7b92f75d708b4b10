"""`interrex locks` finds a lock's holder by the key as the application wrote it."""

import json
import re
import subprocess
import sys
import time

import pytest

from interrex import Election

from .command import interrex

CRASHES = """
import os, sys, interrex
with interrex.Election("billing", url=sys.argv[1], timeout=1) as election, election.lock("left"):
    os.kill(os.getpid(), 9)
"""


@pytest.fixture(params=["redis", "postgres", "local"])
def url(request, tmp_path):
    if request.param == "local":
        return f"local://{tmp_path}"
    return request.getfixturevalue(request.param).url


def locks(url, *words, name="billing"):
    return interrex("locks", "--url", url, "--name", name, *words)


def test_a_holder_is_found_by_its_key(url):
    began = int(time.time() * 1000)
    with Election("billing", url=url, label="web-4") as election:
        with election.lock("export:42") as plain, election.lock("tenant/7 *") as hashed:
            assert locks(url, "export:42").stdout == f"export:42\tweb-4\t{plain.term}\n"
            holder = {**election.lock_holder("tenant/7 *")._asdict(), "term": hashed.term}
            found = json.loads(locks(url, "--json", "tenant/7 *").stdout)
            since = election.lock_holder("tenant/7 *").since
            assert found == {"key": "tenant/7 *", "holder": holder, "since": since}
            assert began <= since <= time.time() * 1000
            first, second = (line.split("\t") for line in locks(url).stdout.splitlines())
            assert (first[:2], second[:2]) == (["export:42", "web-4"], ["tenant/7 *", "web-4"])
            [stored] = re.findall(r"~\w+", interrex("list", "--url", url).stdout)
            assert locks(url, stored).stdout.split() == [stored, *second[1:]]
            assert "not a pattern" in locks(url, "export:*").stderr
            assert locks(url, name="bill").returncode == 1
        free = locks(url, "export:42")
        assert (free.returncode, free.stdout) == (1, "")
    assert ".lock." not in interrex("list", "--url", url).stdout


def test_a_dead_holder_is_not_named_and_can_be_purged(url):
    # The live lock comes first, because taking it would sweep the dead one away.
    with Election("billing", url=url, label="web-4") as election, election.lock("used") as used:
        assert subprocess.run([sys.executable, "-c", CRASHES, url], check=False).returncode == -9
        assert [line.split()[0] for line in locks(url).stdout.splitlines()] == ["used"]
        assert locks(url, "left").returncode == 1
        assert interrex("purge", "--url", url, "billing.lock.*").stdout.splitlines() == [
            "billing.lock.left\tforgotten",
            "billing.lock.used\tkept, led by web-4",
        ]
        assert used.check()


def test_the_locks_of_a_long_name_are_listed_and_leave_no_directory(tmp_path):
    url, name = f"local://{tmp_path}", "é/" * 42
    with Election(name, url=url, label="web-4") as election:
        before = set(tmp_path.glob("**/"))
        with election.lock("export"):
            assert locks(url, name=name).stdout.split("\t")[1] == "web-4"
    assert set(tmp_path.glob("**/")) == before


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["key"], "--name is missing"),
        (["--name", "billing", ""], "key is empty"),
        (["--name", "billing", "--release"], "needs a key"),
        (["--name", "billing", "--wait", "1"], "needs --release"),
    ],
)
def test_what_cannot_be_meant_is_refused(tmp_path, words, said):
    asked = interrex("locks", "--url", f"local://{tmp_path}", *words)
    assert asked.returncode == 64
    assert said in asked.stderr
