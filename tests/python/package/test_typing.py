"""Types: a program that uses everything checks, mistakes are found, the stub tells the truth."""

import inspect
import os
import pathlib
import re
import subprocess
import sys
import typing

import pytest

import interrex
from interrex import _errors, _types

CASES = pathlib.Path(__file__).parent / "typing_cases"
HEADER = pathlib.Path(__file__).parents[3] / "core/include/interrex_types.h"
PACKAGE = pathlib.Path(interrex.__file__).parent


def mypy(tmp_path, *arguments):
    cache = tmp_path.parent / "mypy"  # of this run
    return subprocess.run(
        [sys.executable, "-m", *arguments],
        capture_output=True,
        text=True,
        cwd=tmp_path,
        env={**os.environ, "MYPYPATH": str(PACKAGE.parent), "MYPY_CACHE_DIR": str(cache)},
    )


STRICT = ["mypy", "--strict", "--strict-equality", "--config-file", os.devnull]


def test_the_package_is_typed():
    assert (PACKAGE / "py.typed").exists()
    assert (PACKAGE / "_interrex.pyi").exists()


def test_a_program_that_uses_everything(tmp_path):
    result = mypy(tmp_path, *STRICT, str(CASES / "consumer.py"))
    assert result.returncode == 0, result.stdout


def test_mistakes_are_found(tmp_path):
    path = CASES / "mistakes.py"
    result = mypy(tmp_path, *STRICT, str(path))
    found = {int(line) for line in re.findall(r"mistakes\.py:(\d+): error", result.stdout)}
    lines = enumerate(path.read_text().splitlines(), 1)
    assert found == {number for number, line in lines if line.endswith("# error")}


def test_the_stub_of_the_c_module_is_true(tmp_path):
    result = mypy(tmp_path, "mypy.stubtest", "interrex._interrex")
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.parametrize(
    ("words", "of_the_core", "never_here"),
    [
        (
            _types.EventKind,
            "EVENT",
            {"login", "settled", "packet", "persist", "call", "aborted", "answered", "overdue"},
        ),
        (_types.Reason, "REASON", {"none"}),
        (_types.Role, "ROLE", set()),
        (_types.Guarantee, "GUARANTEE", set()),
    ],
)
def test_the_words_of_the_types_are_those_of_the_core(words, of_the_core, never_here):
    known = re.findall(r'X\(\w+, "(.+?)"\)', rows_of(of_the_core))
    assert set(typing.get_args(words)) == set(known) - never_here


def test_each_code_with_a_class_of_its_own_is_one_of_the_core():
    assert set(_errors._CLASSES) <= set(re.findall(r'X\(\w+, -?\d+, "(\w+)"', rows_of("ERROR")))


def rows_of(name):
    """What the core's header has below #define IRX_…_MAP."""
    return HEADER.read_text().partition(f"#define IRX_{name}_MAP(X)")[2].partition("\n\n")[0]


def test_asyncio_is_loaded_on_demand():
    program = "import sys, interrex; assert 'asyncio' not in sys.modules; interrex.aio.Election"
    subprocess.run([sys.executable, "-c", program], check=True)
    with pytest.raises(AttributeError, match="oia"):
        _ = interrex.oia


def test_what_is_promised_is_there():
    for module in (interrex, interrex.aio):
        for name in module.__all__:
            assert hasattr(module, name)
    for kind in (interrex.Election, interrex.aio.Election):
        public = {name for name in dir(kind) if not name.startswith("_")}
        expected = {
            *("start", "stop", "is_leader", "role", "id", "name", "term", "token", "leader"),
            *("guarantee", "members", "lead", "run", "leader_only", "events", "resign"),
            *(
                "transfer",
                "metrics",
                "history",
                "meta",
                "set_meta",
                "set_priority",
                "set_eligible",
                "send",
                "publish",
                "value",
            ),
            *("connected", "receive", "set_voters", "add_voter", "remove_voter"),
            *("run_once", "every", "jobs", "reset_job", "pause_job", "resume_job", "abort_job"),
            *("is_caught_up", "wait_caught_up", "problems", "fence", "poll"),
            *("lock", "lock_holder", "job_conflict", "successions", "ask", "handle", "run_now"),
        }
        assert public == expected | ({"wait_leader"} if kind is interrex.aio.Election else set())


@pytest.mark.parametrize("kind", [interrex.Election, interrex.aio.Election])
def test_help_tells_what_each_call_does_and_takes(kind):
    for name in (name for name in dir(kind) if not name.startswith("_")):
        method = getattr(kind, name)
        text = inspect.getdoc(method)  # as help() finds it
        assert text, name
        if callable(method):
            for parameter in list(inspect.signature(method).parameters)[1:]:
                assert parameter in text, f"{name}: {parameter}"
