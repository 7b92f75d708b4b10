"""What run_once costs with so many recorded jobs: `tick_cost.py URL JOBS SAMPLES`.

Prints one line of JSON, and then leads without work until its input ends.
"""

import json
import sys
import time

from interrex import Election

url, jobs, samples = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])


def tick_ms(job: int, tick: int) -> float:
    """Run an empty job, and return how long the call took."""
    begun = time.perf_counter()
    if election.run_once(f"job-{job}", tick, lambda _: None) is None:
        raise RuntimeError(f"tick {tick} of job {job} did not run")
    return (time.perf_counter() - begun) * 1e3


with Election("bench", url=url, profile="fast") as election:
    tick_ms(0, 1)  # waits for the leadership
    first, again = (sum(tick_ms(job, tick) for job in range(jobs)) for tick in (2, 3))
    single = []
    for sample in range(samples):
        time.sleep(0.002)  # a scheduler's tick finds the connection idle
        single.append(tick_ms(sample * 7919 % jobs, 4 + sample))
    print(json.dumps({"first": first, "again": again, "single": single}), flush=True)
    sys.stdin.read()
