"""A member that asks for the tick on each line of input: ticks.py URL.

It says "started", and for each tick whether it ran and which jobs it lists.
"""

import sys

from interrex import Election

with Election("shop", url=sys.argv[1], timeout=5) as election:
    print("started")
    for line in sys.stdin:
        ran = election.run_once("daily", int(line), lambda _: None)
        print(int(line), "ran" if ran else "left", *(record.job for record in election.jobs()))
