"""leader.py ROUND: the trial's leader in threads or asyncio. It writes lines of JSON."""

import asyncio
import contextlib
import json
import signal
import subprocess
import sys
import threading

from interrex import Election, InterrexError, aio

ROUND = json.loads(sys.argv[1])
STEP_S, PERIOD_S = ROUND["stepMs"] / 1000, ROUND["periodMs"] / 1000
CHILD = ["sleep", str(STEP_S)]


def say(what, **more):
    print(json.dumps({"what": what, **more}), flush=True)


def steps_of(run):
    say("begin", tick=run.tick)
    for item in range(ROUND["steps"]):
        if ROUND.get("watchesDrain") and run.leadership.draining:
            return
        yield item


def finish(run, done):
    if done == ROUND["steps"]:
        say("end", tick=run.tick, isLate=not run.leadership.check())


def lock_of(election, item):
    return election.lock(f"item {item}") if ROUND.get("takesLocks") else contextlib.nullcontext()


def in_threads():
    def job(run):
        done = 0
        for item in steps_of(run):
            # As a job does that logs an item's error and goes on.
            with contextlib.suppress(InterrexError), lock_of(election, item):
                if ROUND.get("hasChild"):
                    subprocess.run(CHILD, check=True)
                else:
                    threading.Event().wait(STEP_S)
                done += 1
        finish(run, done)

    stopped = threading.Event()
    if ROUND.get("handler"):
        signal.signal(signal.SIGTERM, lambda *_: say("handler") or stopped.set())
    with Election(**ROUND["options"]) as election:
        election.every("job", PERIOD_S, job, retry=True)
        stopped.wait()


async def in_tasks():
    async def job(run):
        done = 0
        for item in steps_of(run):
            with contextlib.suppress(InterrexError):
                async with lock_of(election, item):
                    if not ROUND.get("hasChild"):
                        await asyncio.sleep(STEP_S)
                    elif await (await asyncio.create_subprocess_exec(*CHILD)).wait():
                        raise RuntimeError("the child has failed")
                    done += 1
        finish(run, done)

    stopped = asyncio.Event()
    if ROUND.get("handler"):
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)
    async with aio.Election(**ROUND["options"]) as election:
        election.every("job", PERIOD_S, job, retry=True)
        await stopped.wait()
        say("handler")
        await asyncio.sleep(0.3)  # as uvicorn does, while it closes its connections


if ROUND["language"] == "threads":
    in_threads()
else:
    asyncio.run(in_tasks())
