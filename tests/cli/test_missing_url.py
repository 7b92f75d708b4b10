"""Without a URL the command does nothing, and names the remedies."""

import pytest

from .command import interrex


@pytest.mark.parametrize(
    "words",
    [
        "status --name x",
        "jobs --name x --json",
        "locks --name x key",
        "locks --name x",
        "feeds --name x",
        "feeds --name x orders",
        "check --name x",
        "list",
        "purge x",
        "doctor",
        "run --name x echo ran",
        "run --name x --tick minute echo ran",
    ],
)
def test_a_missing_url_is_refused(tmp_path, words):
    verb, *rest = words.split()
    place = {"INTERREX_DIR": str(tmp_path / "elections")}
    for environment, state in (({}, "not set"), ({"INTERREX_URL": ""}, "set but empty")):
        done = interrex(verb, *rest, **place, **environment)
        assert (done.returncode, done.stdout) == (64, "")
        assert f"INTERREX_URL is {state}" in done.stderr
        assert "local:" in done.stderr
    assert list(tmp_path.iterdir()) == []
