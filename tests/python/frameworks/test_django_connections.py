"""Django's ORM in the functions that we call: no connection leaks, and a dropped one recovers."""

import os
import pathlib
import subprocess
import sys

import pytest

CASES = ["handler", "key_task", "partition", "listing", "gated_job", "credentials"]
CASES += ["callers_thread", "callers_transaction", "async_handler", "async_key_task"]
CASES += ["idle_connection", "advised_job", "job_in_to_thread"]


@pytest.fixture(scope="module")
def django_process(shared_postgres):
    with subprocess.Popen(
        [sys.executable, pathlib.Path(__file__).with_name("orm_cases.py"), shared_postgres.url],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
    ) as process:
        yield process
        process.kill()


@pytest.mark.parametrize("case", CASES)
def test_the_orm_works_in(case, django_process):
    print(case, file=django_process.stdin, flush=True)
    outcome = django_process.stdout.readline().strip()
    assert outcome == "passed", outcome.replace("\\n", "\n")
