"""A command that uses local: for want of a URL says so, and changes nothing else."""

import pytest

from .command import interrex


@pytest.mark.parametrize(
    "words",
    [
        "status",
        "jobs --json",
        "locks key",
        "locks",
        "feeds",
        "feeds orders",
        "list",
        "purge",
        "run true",
    ],
)
def test_the_default_is_mentioned_once(tmp_path, words):
    verb, *rest = words.split()
    place = {"INTERREX_DIR": str(tmp_path)}
    default = interrex(verb, "--name", "x", *rest, **place)
    assert default.stderr.count("no url given") == 1
    for meant in (
        interrex(verb, "--name", "x", "--url", "local:", *rest, **place),
        interrex(verb, "--name", "x", *rest, INTERREX_URL="local:", **place),
    ):
        assert "no url given" not in meant.stderr
        assert (meant.returncode, meant.stdout) == (default.returncode, default.stdout)
