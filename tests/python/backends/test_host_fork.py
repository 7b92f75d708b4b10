"""``host:`` in the child of a fork."""

import subprocess
import sys

from conftest import LIMIT

PROGRAM = """
import os, posix
from interrex import Election

# `make coverage` wraps os._exit in a way that two threads cannot share.
election = Election("x", url="host:a?self=a", transport=lambda to, data: posix._exit(0))
election.set_voters(["a", "b"])
election.add_voter("c")
if os.fork() == 0:
    election.start()  # returns only where it needs nobody else
    os._exit(1)
assert os.wait()[1] == 0
"""


def test_voters_that_were_set_before_a_fork_are_asked():
    subprocess.run([sys.executable, "-c", PROGRAM], check=True, timeout=LIMIT)
