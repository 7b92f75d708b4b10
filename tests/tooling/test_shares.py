"""CI's share of the cases leaves out no file and no backend, and a full run leaves out nothing."""

import collections
import json
import os
import pathlib
import re
import subprocess
import sys

import pytest

TESTS = pathlib.Path(__file__).resolve().parents[1]
BACKENDS = ["memory", "local", "redis", "postgres", "etcd"]
HEAD = f"import pytest\n@pytest.fixture(params={BACKENDS})\ndef url(): pass\n"
SHARED = '@pytest.mark.parametrize("x", "ab")\n@pytest.mark.share("{}")\ndef test_shared(x): pass\n'
LONG = "@pytest.mark.long\ndef test_long(): pass\n"


@pytest.fixture
def collect(tmp_path):
    def run(text, *options, tests=""):
        (tmp_path / "test_file.py").write_text(HEAD + text)
        variables = {"PYTHONPATH": str(TESTS / "support"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        command = [sys.executable, "-m", "pytest", "-psharing", "--collect-only", "-q", *options]
        done = subprocess.run(
            command,
            cwd=tmp_path,
            env=os.environ | variables | {"INTERREX_TESTS": tests},
            capture_output=True,
            text=True,
        )
        cases = re.findall(r"(?m)^test_file.py::(.*)", done.stdout)
        return done.stderr if done.returncode else cases

    return run


def test_python_deals_the_backends_out(collect):
    cases = collect('@pytest.mark.parametrize("x", range(8))\ndef test_it(x, url): pass\n')
    counts = collections.Counter(re.search(r"\[([a-z]+)", case)[1] for case in cases)
    assert counts == dict.fromkeys(BACKENDS, 1) | {"redis": 4}


def test_marks_choose_the_share(collect):
    text = SHARED.format("b") + LONG
    assert collect(text) == ["test_shared[b]"]
    assert collect(text, tests="all") == ["test_shared[a]", "test_shared[b]", "test_long"]
    assert collect(text, "test_file.py::test_shared[a]") == ["test_shared[a]"]


def test_no_file_is_left_out_whole(collect):
    assert collect(LONG) == ["test_long"]


def test_a_misspelt_share_is_an_error(collect):
    assert "test_shared has no case ['c']" in collect(SHARED.format("c"))


@pytest.mark.parametrize(("tests", "redis", "others"), [("", 4, 1), ("all", 8, 8)])
def test_node_deals_the_backends_out(tests, redis, others):
    program = f"""const {{ oneOf }} = require('./node/support/share.js');
        JSON.stringify(Array.from({{ length: 8 }}, () => oneOf({BACKENDS}, 'redis')).flat())"""
    environment = os.environ | {"INTERREX_TESTS": tests}
    dealt = json.loads(subprocess.check_output(["node", "-p", program], cwd=TESTS, env=environment))
    assert collections.Counter(dealt) == dict.fromkeys(BACKENDS, others) | {"redis": redis}
