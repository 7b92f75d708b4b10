"""The same as producer.js, in Python."""

import asyncio
import contextlib
import json
import logging
import os
import sys

from bullmq import FlowProducer, Queue
from redis.asyncio import Redis
from redis.asyncio.retry import Retry
from redis.backoff import ConstantBackoff

from interrex import InterrexError
from interrex.aio import Election

SETTINGS = json.loads(sys.argv[1])
HOST, PORT = "127.0.0.1", SETTINGS["port"]


def report(**line):
    # One write, because other threads log.
    sys.stdout.buffer.write(f"{json.dumps(line)}\n".encode())
    sys.stdout.buffer.flush()


class Reporter(logging.Handler):
    def emit(self, record):
        is_unhandled = record.name == "asyncio" and record.levelno >= logging.ERROR
        report(**{"crash" if is_unhandled else "warning": self.format(record)})


def options():
    if SETTINGS["store"] == "PostgreSQL":
        return {"backend": "postgres", "connection": f"postgres://postgres@{HOST}:{PORT}"}
    retry = Retry(ConstantBackoff(0.1), -1)
    return {"connection": Redis(host=HOST, port=PORT, decode_responses=True, retry=retry)}


def methods_of(election):
    queue = Queue(SETTINGS["queue"], options())
    view, chunked = election.fence(queue), election.fence(queue, chunk=SETTINGS["chunk"])
    flows = election.fence(FlowProducer(options()))

    def flow(jobs, call):
        children = [{**child, "queueName": call["leaves"]} for child in jobs[1:]]
        return flows.add({**jobs[0], "queueName": call["root"], "children": children})

    def schedule(jobs, call):
        return view.upsertJobScheduler(call["id"], {"pattern": "0 0 1 1 *"}, "job", jobs[0]["data"])

    return {
        "add": lambda jobs, _: view.add(**jobs[0]),
        "request": lambda jobs, _: election.fence(queue).add(**jobs[0]),
        "bulk": lambda jobs, _: view.addBulk(jobs),
        "chunks": lambda jobs, _: chunked.addBulk(jobs),
        "flow": flow,
        "schedule": schedule,
    }


def jobs_in(result):
    if isinstance(result, dict):
        return [node["job"] for node in (result, *result["children"])]
    return result if isinstance(result, list) else [result]


async def make(method, call):
    name, padding = call["id"], call.get("padding")
    jobs = [
        {
            "name": "job",
            "data": {"call": name, "at": at},
            "opts": {"jobId": f"{name}-{at}".ljust(padding, "x")} if padding else {},
        }
        for at in range(call["size"])
    ]
    try:
        result = await method(jobs, call)
    except Exception as error:
        code, added = getattr(error, "code", None), getattr(error, "added", ())
        report(id=name, error=f"{type(error).__name__}: {error}", code=code, added=len(added))
    else:
        report(id=name, ids=[str(job.id) for job in jobs_in(result)])


async def resign(election):
    with contextlib.suppress(InterrexError):
        await election.resign()


async def report_terms(election):
    known = None
    while True:
        token = election.token
        if (term := token.term if token else 0) != known:
            report(term=(known := term))
        await asyncio.sleep(0.025)


async def main():
    logging.getLogger().addHandler(Reporter(logging.WARNING))
    url = SETTINGS["electionUrl"]
    election = Election("shop", url=url, profile="fast", heartbeat=0.25, timeout=2, links="off")
    methods = methods_of(election)
    async with election, asyncio.TaskGroup() as tasks:
        tasks.create_task(report_terms(election))
        while line := await asyncio.to_thread(sys.stdin.readline):
            order = json.loads(line)
            if order.get("resign"):
                tasks.create_task(resign(election))
                continue
            for call in order["calls"]:
                tasks.create_task(make(methods[call["method"]], call))
            report(began=order["calls"][-1]["id"])
        os._exit(0)


asyncio.run(main())
