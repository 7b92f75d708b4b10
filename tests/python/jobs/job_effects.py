"""Runs a row of tests/effects/jobs.json in threads or asyncio. The README there explains it."""

import asyncio
import concurrent.futures
import contextlib
import functools
import json
import os
import re
import sys
import threading
import time
from datetime import datetime
from zoneinfo import ZoneInfo

from conftest import LIMIT, ROOT
from relay import Relay

from interrex import Election, LeadershipLost, aio

TABLE = json.loads((ROOT / "tests/effects/jobs.json").read_text())
IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
LEAD_S = 6  # for a row's first steps, before its second 0
POLL_S = 0.1
TIMES = {"grace", "jitter", "retryDelay", "timeLimit", "drainLimit"}


def snake_case(name):
    return re.sub("[A-Z]", lambda capital: f"_{capital[0].lower()}", name)


def keywords(options):
    return {snake_case(key): it / 1000 if key in TIMES else it for key, it in options.items()}


def options_of(job):
    return {key: value for key, value in job.items() if key not in ("ticks", "does")}


def option_names(row):
    return {name for job in row["jobs"].values() for name in options_of(job)}


def period_of(job):
    return job["ticks"][1] - job["ticks"][0] if len(job["ticks"]) > 1 else 0


def rows_of(method, flavour="threads"):
    return {
        name: row
        for name, row in TABLE["rows"].items()
        if (IN_FULL or row.get("share"))
        and (row.get("runOnce") if method == "run_once" else row.get("runOnce") != "only")
        and flavour in row.get("only", flavour).split()
        and option_names(row) <= set(TABLE["options"][method])
    }


def sleep_until(moment):
    while (left := moment - time.time()) > 0:
        time.sleep(left)


def until(what, check):
    end, pause = time.monotonic() + 2 * LIMIT, 0.002
    while not check():
        assert time.monotonic() < end, f"it did not happen: {what}"
        time.sleep(pause := min(2 * pause, POLL_S))


class Threads:
    name, election = "threads", Election

    def call(self, method, *arguments, **options):
        return method(*arguments, **options)

    def job(self, running):
        def work(run):
            with running(run) as seconds:
                if seconds == "cancel":
                    future = concurrent.futures.Future()
                    future.cancel()
                    future.result()
                end = time.monotonic() + seconds
                while time.monotonic() < end:
                    if not run.leadership.check():
                        raise LeadershipLost("effects", run.leadership.token, "aborted", None)
                    time.sleep(POLL_S)

        return work


class Tasks:
    name, election = "asyncio", aio.Election

    def __init__(self, loop):
        self._loop = loop

    def call(self, method, *arguments, **options):
        async def in_loop():
            result = method(*arguments, **options)
            return await result if asyncio.iscoroutine(result) else result

        return asyncio.run_coroutine_threadsafe(in_loop(), self._loop).result()

    def job(self, running):
        async def work(run):
            with running(run) as seconds:
                if seconds == "cancel":
                    task = asyncio.create_task(asyncio.sleep(600))
                    task.cancel()
                    await task
                elif seconds:
                    await asyncio.sleep(seconds)

        return work


class Instance:
    """An application that schedules with `every`, or calls `run_once` from timers of its own."""

    def __init__(self, flavour, settings, log):
        self._call, self._log = flavour.call, log
        self._added, self._timers = {}, []
        self.election = self._call(flavour.election, **settings)
        self._call(self.election.start)

    def every(self, name, ticks, period, fn, options):
        self.remove(name)
        schedule = period or ticks[0] / 1000  # the latter is about three weeks
        if zone := options.get("time_zone"):
            local = datetime.fromtimestamp(ticks[0], ZoneInfo(zone))
            schedule = f"{f'*/{period} *' if period else f'{local.second} {local.minute}'} * * * *"
        options = options if "attempts" in options else {"retry": False, **options}
        self._added[name] = self._call(self.election.every, name, schedule, fn, **options)

    def run_once(self, name, ticks, period, fn, options):
        def call(tick):
            given = options | ({"next": 1000 * (tick + period)} if "next" in options else {})
            try:
                self._call(self.election.run_once, name, 1000 * tick, fn, **given)
            except SystemExit as error:
                self._log.append(f'job "{name}" exited with {error.code}')
            except Exception as error:
                if (code := getattr(error, "code", "")) not in ("STOPPED", "LOST"):
                    self._log.append(f'job "{name}" failed: {code} {error}')

        for tick in ticks:
            if tick > time.time():
                self._timers.append(threading.Timer(tick - time.time(), call, [tick]))
                self._timers[-1].start()

    def run_now(self, name):
        def call():
            try:
                self._call(self.election.run_now, name)
            except Exception as error:
                self._log.append(f'job "{name}" failed: {getattr(error, "code", "")} {error}')

        threading.Thread(target=call, daemon=True).start()

    def remove(self, name):
        if name in self._added:
            self._call(self._added.pop(name).stop)

    def stop(self):
        for timer in self._timers:
            timer.cancel()
        self._call(self.election.stop)


class Situation:
    """The methods from `start` to `succeeded` are the table's steps."""

    _starting = threading.Lock()

    def __init__(self, flavour, method, row, row_id, server, log):
        self._flavour, self._method, self._row = flavour, method, row
        self._id, self._server, self._log = row.get("id", row_id), server, log
        self._runs, self._reported = [], []
        self._instances = {}  # those that have neither stopped nor crashed, oldest first
        self._relays = {}
        self._requested = set()  # the jobs that a step has given to `run_now`
        self._cleanups = contextlib.ExitStack()

    def play(self):
        """Return the effect, and the one that the row expects."""
        keys = ("runs", "recorded", "problems", "warnings", "notBefore")
        expected = {key: self._row.get(key, []) for key in keys}
        expected["warnings"] = sorted(expected["warnings"])
        expected["onError"] = self._row.get("onError", 0)
        first, *rest = map(str.split, self._row["steps"].split(", "))
        with self._cleanups:
            # Rows begin one at a time, so that a busy machine delays a whole row, not its steps.
            with self._starting:
                step = max(1, *map(period_of, self._row["jobs"].values()))
                self._zero = int(time.time() + LEAD_S + step) // step * step
                self.start(*first[1:])
            for verb, *words in rest:
                getattr(self, verb)(*words)
            end = time.monotonic() + LIMIT
            while (found := self._effect(expected)) != expected and time.monotonic() < end:
                time.sleep(5 * POLL_S)
            return found, expected

    def start(self, who, *keys):
        port = self._server.port
        if f"crash {who}" in self._row["steps"]:
            self._relays[who] = Relay(port)
            self._cleanups.callback(lambda: who in self._relays and self._relays[who].end())
            port = self._relays[who].port
        settings = {
            "name": self._id,
            "namespace": type(self._flavour).__name__,
            "url": f"redis://127.0.0.1:{port}",
            "profile": "steady",
            "links": "off",
            **keywords(self._row.get("election", {})),
        }
        if "onError" in self._row:
            settings["on_error"] = lambda error, _: self._reported.append(error)
        self._instances[who] = Instance(self._flavour, settings, self._log)
        self._cleanups.callback(self._instances[who].stop)
        for key in keys or self._row["jobs"]:
            if key != "nothing":
                self.add(who, key)
        if len(self._instances) == 1 and settings.get("candidate", True):
            self.leads(who)

    def stop(self, who):
        self._instances.pop(who).stop()

    def crash(self, who):
        """To the store and the others, this is a crash: the connections close for good."""
        self._relays.pop(who).end()
        del self._instances[who]
        for run in self._runs:
            if run["end"] == "running":
                run["end"] = "crashed"

    def add(self, who, key):
        job = self._row["jobs"][key]
        ticks = [self._zero + second for second in job["ticks"]]
        fn = self._flavour.job(functools.partial(self._running, key, who))
        schedule = getattr(self._instances[who], self._method)
        name = f"{key.split('/')[0]}-{self._id}"  # all rows share one log
        schedule(name, ticks, period_of(job), fn, keywords(options_of(job)))

    def remove(self, who, key):
        self._instances[who].remove(f"{key}-{self._id}")

    def run(self, who, *names):
        self._requested.update(names)
        for name in names:
            self._instances[who].run_now(f"{name}-{self._id}")

    def at(self, second):
        sleep_until(self._zero + float(second))

    def wait(self, seconds):
        time.sleep(float(seconds))

    def begun(self, count):
        until(f"{count} runs", lambda: len(self._runs) >= int(count))

    def leads(self, who):
        until(f"{who} leads", self._instances[who].election.is_leader)

    def listed(self):
        until("a record", lambda: self._ask("jobs"))

    def succeeded(self):
        zero = 1000 * self._zero
        until("a success", lambda: any((it.last_success or 0) >= zero for it in self._ask("jobs")))

    def _ask(self, method):
        *_, newest = self._instances.values()
        return self._flavour.call(getattr(newest.election, method))

    def _second(self, tick):
        return (tick - 1000 * self._zero) / 1000

    def _is_listed(self, name, second):
        """A period also has ticks before and after those of the row."""
        jobs = self._row["jobs"].items()
        return any(key.split("/")[0] == name and second // 1 in job["ticks"] for key, job in jobs)

    @contextlib.contextmanager
    def _running(self, key, who, run):
        """Note a run, and yield for how many seconds it is to work."""
        name, second = key.split("/")[0], self._second(run.tick)
        # A manual run's tick is the time of its request.
        is_manual = name in self._requested and second not in self._row["jobs"][key]["ticks"]
        if not is_manual and not self._is_listed(name, second):
            yield 0
            return
        earlier = [it for it in self._runs if it["name"] == name]
        words = [f"{key} manual on {who}" if is_manual else f"{key} {second:g} on {who}"]
        if run.attempt > 1:
            words.append(f"attempt {run.attempt}")
        if any(it["end"] == "running" for it in earlier):
            words.append("overlapping")
        action, *_ = [*self._row["jobs"][key].get("does", [])[len(earlier) :], 0]
        end = "throws" if action in ("throw", "cancel", "exit") else "running" if action else None
        noted = {"name": name, "words": words, "at": time.time() - self._zero, "end": end}
        self._runs.append(noted)
        if action == "throw":
            raise OSError("disk full")
        if action == "exit":
            sys.exit(3)
        end = "aborted"
        try:
            yield 600 if action in ("hang", "wrap") else action
            end = None
        except BaseException as error:
            if action == "wrap":
                raise OSError("export failed") from error
            raise
        finally:
            if noted["end"] == "running":
                noted["end"] = end

    def _lines_of(self, record):
        name = record.job.removesuffix(f"-{self._id}")
        period = period_of(self._row["jobs"][name])
        lines = [
            f"{second:g} {run.outcome}" + (f", {run.cause}" if run.outcome == "missed" else "")
            for run in record.recent
            for index in range(getattr(run, "ticks", 1))
            if self._is_listed(name, second := self._second(run.tick) + index * period)
        ]
        if record.manual:
            lines.append(f"manual {record.manual.outcome}")
        if record.skips:
            lines.append(f"skips {record.skips}")
        if failure := record.last_failure:
            text = failure.message and ": " + re.sub(".*(time limit).*", r"\1", failure.message)
            text = ": cancelled" if failure.name == "CancelledError" else text
            lines.append(f"error at {self._second(failure.tick):g}{text or ''}")
        if record.unscheduled:
            lines.append("unscheduled")
        return [f"{name} {line}" for line in lines]

    def _effect(self, expected):
        """In the table's notation. A bound or a pattern of `expected` is copied if it holds."""
        runs = sorted(self._runs, key=lambda run: run["name"])
        records = sorted(self._ask("jobs"), key=lambda record: record.job)
        problems = self._ask("problems")
        warnings = {
            next((it for it in expected["warnings"] if re.search(it, line)), line)
            for line in self._log
            if f'-{self._id}"' in line
        }
        bounds = zip(expected["notBefore"], runs, strict=False)
        return {
            "runs": [", ".join(filter(None, [*run["words"], run["end"]])) for run in runs],
            "recorded": [line for record in records for line in self._lines_of(record)],
            "problems": [f"{it.kind} {it.name.removesuffix(f'-{self._id}')}" for it in problems],
            "warnings": sorted(warnings),
            "onError": len(self._reported),
            "notBefore": [min(second, run["at"]) for second, run in bounds],
        }
