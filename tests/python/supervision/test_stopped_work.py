"""STOPPED is only an interruption where no caller could catch it."""

import pytest
from conftest import refused

from interrex.testing import TestElection


@pytest.mark.parametrize("timeout", [None, 600])
def test_run_raises_stopped_to_its_caller(timeout):
    def work(_):
        election.stop()
        raise election._life.why_stopped()

    with TestElection() as election:
        election.elect()
        refused("STOPPED", lambda: election.run(work, progress_timeout=timeout))
