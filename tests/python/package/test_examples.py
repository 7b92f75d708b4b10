"""The examples run as they stand, in development mode with warnings as errors."""

import os
import pathlib
import subprocess
import sys

import pytest
from conftest import without_slow_steps

ROOT = pathlib.Path(__file__).parents[3]
EXAMPLES = sorted((ROOT / "examples/python").glob("*.py"))


def run(arguments, url):
    result = subprocess.run(
        [sys.executable, "-X", "dev", "-W", "error", *arguments],
        capture_output=True,
        text=True,
        timeout=60,
        env={**os.environ, "INTERREX_URL": url},
    )
    assert result.returncode == 0, result.stderr
    assert without_slow_steps(result.stderr) == ""
    return result.stdout


@pytest.mark.parametrize("path", EXAMPLES, ids=lambda path: path.stem)
def test_an_example(path, shared_url):
    assert run([str(path)], shared_url)


def test_there_are_examples():
    assert len(EXAMPLES) >= 4
