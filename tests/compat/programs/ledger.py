"""Uses a job ledger, and prints the result: ledger.py ACTION URL COUNT.

`write` leaves finished, failed and running jobs behind, as a crash does. `resume` lists them, and
asks for each job's last tick and the following one. COUNT further jobs fill more pages.
"""

import contextlib
import json
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from interrex import Election

action, url, count = sys.argv[1:]
TICK, HOUR = 1_591_790_400_000, 3_600_000
FINISHED = ["done", *(f"Zürich {number}" for number in range(int(count)))]
RUNNING = {"crashed": False, "retried": True}  # with their `retry`
election = Election("billing", url=url, label=action, timeout=5)


def jobs():
    return {record.job: record._asdict() for record in election.jobs()}


def attempt(job, tick):
    ran = election.run_once(
        job, tick, lambda run: run.attempt, RUNNING.get(job, False), next=tick + HOUR
    )
    return ran and ran.value


def write():
    for job in FINISHED:
        attempt(job, TICK)
    with contextlib.suppress(ZeroDivisionError):
        election.run_once("failed", TICK, lambda _: 1 / 0, next=TICK + HOUR)
    started = threading.Semaphore(0)  # jobs() lists a run before its record has been stored
    for job, retry in RUNNING.items():
        arguments = (job, TICK, lambda _: started.release() or threading.Event().wait(), retry)
        threading.Thread(target=election.run_once, args=arguments).start()
        started.acquire()
    outcomes = dict.fromkeys(FINISHED, "done") | dict.fromkeys(RUNNING, "running")
    while {job: row["outcome"] for job, row in jobs().items()} != outcomes | {"failed": "failed"}:
        time.sleep(0.05)
    return {"jobs": jobs()}


def resume():
    names = [*FINISHED, "failed", *RUNNING]
    with ThreadPoolExecutor(16) as pool:
        again = dict(zip(names, pool.map(lambda job: attempt(job, TICK), names), strict=True))
        while (listed := jobs())["retried"]["outcome"] != "done" or any(
            row["outcome"] == "running" for row in listed.values()
        ):
            time.sleep(0.05)
        following = list(pool.map(lambda job: attempt(job, TICK + HOUR), names))
    return {"again": again, "jobs": listed, "following": following}


election.start()
print(json.dumps({"write": write, "resume": resume}[action]()), flush=True)
os._exit(0)
