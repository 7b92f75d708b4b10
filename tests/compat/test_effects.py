"""The tables of tests/effects hold on the previous release, apart from the named corrections."""

import subprocess
from concurrent.futures import ThreadPoolExecutor

from . import previous
from .previous import TREE
from .releases import PREVIOUS_VERSION, environment

NODE = ["node", "--test", "--test-reporter=spec"]
MOCHA = ["mocha", "--timeout", "180000", "--forbid-only", "--forbid-pending"]
PYTEST = ["pytest", "-q", *(f"-pno:{it}" for it in ("cacheprovider", "anyio", "xdist"))]
AT_ONCE = 3  # each begins with seconds of computing, which would make the others' steps late


def runners(folder, pattern):
    files = sorted((TREE / folder).glob(f"*/{pattern}"))
    assert {file.parent.name for file in files} >= {"feed", "jobs"}
    return files


def failure_of(command):
    variables = environment(TREE, INTERREX_RELEASE=PREVIOUS_VERSION)
    variables.pop("NODE_EXTRA_CA_CERTS", None)  # loading them is slow
    result = subprocess.run(command, cwd=TREE, env=variables, capture_output=True, text=True)
    return f"{command[-1]}:\n{result.stdout}{result.stderr}" if result.returncode else ""


def test_options_have_the_same_effects_on_the_previous_release():
    """One test, because the runners mostly wait and so should run side by side."""
    previous.build()
    previous.copy_tests()
    nest = previous.compile_nest_tests(runners("nestjs-module/test", "*effects*.test.ts"))
    commands = [
        *([*NODE, file] for file in runners("tests/node", "*effects*.test.js")),
        *([*MOCHA, file] for file in nest),
        *([*PYTEST, file] for file in runners("tests/python", "test_*effects*.py")),
    ]
    with ThreadPoolExecutor(AT_ONCE) as pool:
        failures = "".join(pool.map(failure_of, commands))
    assert not failures, failures
