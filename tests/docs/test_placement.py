"""An API and a worker that share an election, in Nest and Python, through a deploy and a crash."""

import os
import signal
import subprocess
import sys
import time

import pytest
from pages import ROOT

# Each has the poll, and one of the jobs.
NEST = """
const { appendFileSync } = require('node:fs');
const { Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { LeaderElectionModule, LeaderInterval, LeaderPoll } = require('@interrex/nestjs');
const [url, log, job, period] = process.argv.slice(1);
class Work {
  async poll() {}
  async run({ tick }) { appendFileSync(log, `${job} ${tick}\\n`); }
}
const decorate = (key, decorator) => Object.defineProperty(Work.prototype, key,
  Reflect.decorate([decorator], Work.prototype, key,
    Object.getOwnPropertyDescriptor(Work.prototype, key)));
decorate('poll', LeaderPoll(500, { name: 'due' }));
decorate('run', LeaderInterval(Number(period), { name: job, retry: false, passRun: true }));
class App {}
const election = LeaderElectionModule.forRoot({ name: 'shop', url, links: 'off', candidate: true });
Module({ imports: [election], providers: [Work] })(App);
NestFactory.createApplicationContext(App, { logger: ['error'] }).then(() => console.log('up'));
"""
PYTHON = """
import sys, threading
from interrex import Election
url, log, job, period = sys.argv[1:]
def run(it):
    with open(log, "a") as file:
        print(job, it.tick, file=file)
with Election("shop", url=url, links="off") as election:
    election.poll("due", 0.5, lambda _: None)
    election.every(job, int(period) / 1000, run, retry=False)
    print("up", flush=True)
    threading.Event().wait()
"""
IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
PERIODS = {"api": 4000, "worker": 7000}


@pytest.mark.timeout(400)
@pytest.mark.parametrize("language", ["python", "nest"] if IN_FULL else ["python"])
def test_each_tick_of_both_jobs_runs_once(language, own_redis, tmp_path, request):
    log = tmp_path / "ticks"
    log.touch()

    def start(job):
        is_python = job == "worker" and language == "python"
        program = [sys.executable, "-c", PYTHON] if is_python else ["node", "-e", NEST]
        command = [*program, own_redis.url, log, job, str(PERIODS[job])]
        process = subprocess.Popen(command, cwd=ROOT / "nestjs-module", stdout=subprocess.PIPE)
        request.addfinalizer(lambda: (process.kill(), process.communicate()))
        assert process.stdout.readline() == b"up\n"
        return process

    def ticks(job):
        return [int(it.split()[1]) for it in log.read_text().splitlines() if it.startswith(job)]

    def next_run_of(job):
        count, deadline = len(ticks(job)), time.monotonic() + 90
        while len(ticks(job)) == count:
            assert time.monotonic() < deadline, log.read_text()
            time.sleep(0.05)

    running = {job: start(job) for job in PERIODS}
    for job in PERIODS:
        next_run_of(job)
    for job in PERIODS:
        old, running[job] = running[job], start(job)
        old.send_signal(signal.SIGTERM)
        old.wait()
    spare = start("worker")
    next_run_of("api")
    next_run_of("worker")
    time.sleep(0.5)  # a run that is cut off is not repeated without retry
    running["worker"].kill()
    for job in [*PERIODS, *PERIODS]:
        next_run_of(job)

    assert spare.poll() is None
    for job, period in PERIODS.items():
        assert ticks(job) == list(range(ticks(job)[0], ticks(job)[-1] + 1, period))
