"""Many members of one election in one process: crowd.py URL COUNT.

It reads `start` or `stop`, applies it to all members at once, and answers that line, like any
other, with what each member sees.
"""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

from interrex import Election

url, count = sys.argv[1], int(sys.argv[2])
crowd = [
    Election("billing", url=url, label=f"c{n}", meta={"zone": f'"Zürich", \\ {n}'}, timeout=5)
    for n in range(count)
]


def table(election):
    return [[one.label, [one.id, one.candidate, one.meta]] for one in election.members()]


for line in sys.stdin:
    if line.strip() in ("start", "stop"):
        with ThreadPoolExecutor(count) as threads:
            list(threads.map(getattr(Election, line.strip()), crowd))
    tokens = [election.token for election in crowd if election.token]
    print(json.dumps({"tables": [table(election) for election in crowd], "tokens": tokens}))
