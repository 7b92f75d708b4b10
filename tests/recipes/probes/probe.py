"""The job's body in the Python recipes. It writes what it does to the journal, and decides nothing.

A task that is sent to a broker carries its job and its tick, and is counted there.
"""

import contextlib
import functools
import os
import signal
import sys
import threading
import time

_JOURNAL = os.open("journal", os.O_WRONLY | os.O_APPEND)
_MACHINE = os.environ["MACHINE"]
_WRITE = "return redis.call('RPUSH', KEYS[1], ARGV[1])"


def _note(what, job, tick):
    os.write(_JOURNAL, f"{what} {job} {tick} {_MACHINE} {int(time.time() * 1000)}\n".encode())


def work(job, tick, send=None, error=RuntimeError):
    """Sends a task, or lasts long enough for a fault to hit it."""
    _note("start", job, tick)
    if os.path.exists("throw"):
        _note("threw", job, tick)
        raise error("the job throws")
    sent = send(job, tick) if send else time.sleep(0.1)
    _note("end", job, tick)
    return sent


@functools.cache
def _resource():
    from redis import Redis

    return Redis.from_url(os.environ["BROKER"])


def steps(job, tick):
    """Every fifth run outlasts two periods. It goes on after a loss, and leaves it to the fence."""
    from interrex import current, fence

    leadership = current().leadership
    for _ in range(1 if (tick // 1000 + int(job[3:])) % 5 else 11):
        try:
            keys = [f"{{{job}}}:writes"]
            fence.redis.run(_resource(), job, leadership.token, _WRITE, keys=keys, args=[tick])
            _note("wrote", job, tick)
        except fence.FencedError:
            _note("rejected", job, tick)
        time.sleep(0.2)
        _note("unaware" if leadership.check() else "aborted", job, tick)


def prepare():
    """Stands for what a program does between joining the election and making its schedule."""
    while os.path.exists(f"late-{_MACHINE}"):
        time.sleep(0.05)


def every_second(call, in_threads=False):
    """The loop around a program that the page shows for one tick. Ends at SIGTERM."""

    def ask(job, tick):
        try:
            call(job, tick * 1000)
        except Exception as error:
            sys.stderr.write(f"{error}\n")

    def loop(job, tick):
        while not stopping:
            if time.time() < tick:
                time.sleep(max(min(tick - time.time(), 0.2), 0))
                continue
            if in_threads:
                threading.Thread(target=ask, args=(job, tick), daemon=True).start()
            else:
                ask(job, tick)
            tick += 1

    prepare()
    stopping = []
    signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
    first = int(time.time()) + 1
    for job in os.environ["JOBS"].split():
        threading.Thread(target=loop, args=(job, first), daemon=True).start()
    while not stopping:
        time.sleep(0.1)


def scheduled(name, send=None):
    """APScheduler tells a job nothing, but its executor's frame has the run time."""
    frame = sys._getframe()
    while frame.f_code.co_name != "run_job":
        frame = frame.f_back
    work(name, round(frame.f_locals["run_time"].timestamp() * 1000) // 1000 * 1000, send)


def job(name, send=None):
    def function():
        scheduled(name, send)

    function.__name__ = function.__qualname__ = name
    return function


def job_store(url):
    from apscheduler.jobstores.redis import RedisJobStore
    from redis import ConnectionPool

    return RedisJobStore(connection_pool=ConnectionPool.from_url(url))


def unless_stored():
    from apscheduler.jobstores.base import ConflictingIdError

    return contextlib.suppress(ConflictingIdError)


def celery_task():
    """An interval has no fixed times in Celery: a task's tick is when Celery found it due.

    That is beat's next reading of the clock. A separate one would differ by any pause in between.
    """
    from celery import Celery, Task, beat

    found_due, untimed, is_due, now = {}, [], beat.Scheduler.is_due, Celery.now

    def noting(self, entry):
        answer = is_due(self, entry)
        # A new leader connects to the broker before it takes the time, which may take long.
        if answer[0] and self.producer:
            untimed.append(entry.name)
        return answer

    def reading(self):
        moment = now(self)
        while untimed:
            found_due[untimed.pop()] = int(moment.timestamp() * 1000)
        return moment

    class Labelled(Task):
        def apply_async(self, args, kwargs, **options):
            def send(*label):
                return Task.apply_async(self, label, kwargs, **options)

            return work(args[0], found_due[args[0]], send)

    beat.Scheduler.is_due, Celery.now = noting, reading
    return Labelled


def rq_function():
    from redis import RedisError
    from rq.cron import CronJob

    def labelled(self, connection):
        def send(*label):
            self.args = label
            return enqueue(self, connection)

        return work(self.name, round(self.latest_enqueue_time.timestamp() * 1000), send, RedisError)

    if CronJob.enqueue.__name__ != labelled.__name__:
        enqueue, CronJob.enqueue = CronJob.enqueue, labelled
    return print
