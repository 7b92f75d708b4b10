"""Where each kind of recipe leaves its work, read from outside: the journal, or a broker."""

import base64
import json
import re

from overlaps import judge_overlaps, runs_in, was_running, was_starting
from redis import Redis
from rq import Queue
from verdict import (
    PERIOD_MS,
    Verdict,
    judge,
    judge_intervals,
    judge_losses,
    judge_skips,
    reports_in,
    was_superseded,
)


def _skips_in_ledger(trial) -> dict[str, tuple[int, int]]:
    found = {}
    for election in [trial.fleet.election] if trial.fleet.election else trial.site.jobs:
        lines = trial.fleet.ask("jobs", "--json", election=election).splitlines()
        for record in map(json.loads, lines):
            if record["skips"]:
                job = re.search(r"job\d\d", record["job"])[0]
                found[job] = (record["skippedTick"], record["skips"])
    return found


def _judge(trial, starts, ends) -> Verdict:
    times = range(trial.first_ms, trial.last_ms + 1, PERIOD_MS)
    due = [(job, time) for job in trial.site.jobs for time in times]
    logs = trial.fleet.logs()
    if trial.recipe.has_jitter:
        logs = re.sub(r"\.\d{3}Z", ".000Z", logs)
    reports = reports_in(logs)
    verdict = judge(due, starts, ends, reports, trial.recipe.retry)
    if trial.recipe.skips and (verdict.unreported or verdict.reported):
        lines, skew_ms = trial.journal.since(0), trial.fleet.widest_skew_ms
        runs = runs_in(lines)

        def ran(tick):
            return (
                was_running(runs, tick, skew_ms)
                or was_starting(lines, reports, tick, skew_ms)
                or was_superseded(starts, reports, tick)
            )

        judge_skips(verdict, starts, reports, _skips_in_ledger(trial), ran)
    judge_losses(verdict, trial.lossless, reports)
    return verdict


def journal(trial) -> Verdict:
    return _judge(trial, trial.journal.ticks("start"), trial.journal.ticks("end", "threw"))


def long_runs(trial) -> Verdict:
    with Redis.from_url(trial.site.broker) as client:
        lists = {job: client.lrange(f"{{{job}}}:writes", 0, -1) for job in trial.site.jobs}
    assert all(lists.values()), "a job has made no fenced write"
    writes = [(job, int(tick)) for job, ticks in lists.items() for tick in ticks]
    verdict = journal(trial)
    judge_overlaps(verdict, runs_in(trial.journal.since(0)), writes)
    return verdict


def _sent(trial, labels):
    """A send that threw was that tick's run, as for any other job."""
    return [*map(tuple, labels), *trial.journal.ticks("threw")]


def rq(trial) -> Verdict:
    with Redis.from_url(trial.site.broker) as client:
        queue = Queue("default", connection=client)
        jobs = queue.job_class.fetch_many(queue.job_ids, client)
        sent = _sent(trial, (job.args for job in jobs))
    return _judge(trial, sent, sent)


def dramatiq(trial) -> Verdict:
    with Redis.from_url(trial.site.broker) as client:
        messages = client.hvals("dramatiq:default.msgs")
    sent = _sent(trial, (json.loads(message)["args"] for message in messages))
    return _judge(trial, sent, sent)


def celery(trial) -> Verdict:
    with Redis.from_url(trial.site.broker) as client:
        bodies = [json.loads(message)["body"] for message in client.lrange("celery", 0, -1)]
    sent = _sent(trial, (json.loads(base64.b64decode(body))[0] for body in bodies))
    return judge_intervals(trial.site.jobs, trial.first_ms, trial.last_ms, sent, trial.fleet.logs())


def producer(trial) -> Verdict:
    """Doubled: added behind a later leader's job. Lost: confirmed, and not in the queue."""
    confirmed = trial.journal.ticks("end")
    url = trial.site.url if trial.site.url.startswith("redis:") else trial.site.broker
    with Redis.from_url(url) as client:
        ids = client.lrange("bull:emails:wait", 0, -1)
    verdict, newest, queued = Verdict(len(ids)), 0, set()
    for each in reversed(ids):
        term, number = map(int, each.split(b"-"))
        tick = ("job00", number)
        if term < newest or tick in queued:
            verdict.doubled.append(tick)
        newest = max(newest, term)
        queued.add(tick)
    verdict.unreported = [tick for tick in confirmed if tick not in queued]
    return verdict
