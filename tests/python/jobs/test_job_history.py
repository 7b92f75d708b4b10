"""A job's last success, last failure and recent runs."""

import json

import pytest
from conftest import LASTING, eventually

from interrex import Election, JobFailure, Ran, current


def fail(run):
    raise OSError("quota\0\ud800")


@pytest.mark.parametrize("stores", [True, False])
def test_a_successor_has_the_last_success_and_the_failure(name, shared_redis, stores):
    with Election(
        name, url=shared_redis.url, label="web-1", store_job_errors=stores, **LASTING
    ) as first:
        assert first.run_once("export", 1, lambda run: run.last_success) == Ran(None)
        with pytest.raises(OSError, match="quota"):
            first.run_once("export", 2, fail)
    with Election(name, url=shared_redis.url, **LASTING) as second:
        ran = second.run_once("export", 3, lambda run: (run.last_success, current().last_success))
        assert ran == Ran((1, 1))
        eventually(lambda: second.jobs()[0].last_success == 3)
        second.pause_job("export")
        (record,) = second.jobs()
    assert record.last_failure == JobFailure(2, "web-1", "OSError", "quota??" if stores else None)
    assert (record.last_failure.at > 10**12, record.retry_at) == (True, None)
    shown = json.loads(json.dumps(record._asdict()))
    assert repr(type(record)(**shown)) == repr(record)
    assert (shown["paused"], shown["last_failure"]["name"]) == (True, "OSError")
    assert [run["outcome"] for run in shown["recent"]] == ["done", "failed", "done"]
    assert "paused=True" in repr(record)
