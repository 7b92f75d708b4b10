"""Celery beats in this process, which tick when a test says so, and whose messages it reads."""

import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from types import SimpleNamespace

from celery import Celery
from conftest import LASTING, eventually

from interrex.celery import LeaderScheduler

RESULT = SimpleNamespace(id=None)  # Celery 5.3 logs it


class Beats:
    """The beats of one election. `sent` has the beat and the task of every message."""

    def __init__(self, name, **settings):
        self.sent = []
        self._made = []
        self._settings = {
            "interrex_name": name,
            "interrex_url": "memory:",
            "interrex_scheduler": "celery.beat:Scheduler",
            "result_expires": None,
            **{f"interrex_{key}": value for key, value in LASTING.items()},
            **settings,
        }

    def make(self, ahead=timedelta(), file=None, main=None, **settings):
        app = Celery(main or uuid.uuid4().hex, broker="memory://", set_as_current=True, fixups=[])
        app.conf.update({**self._settings, **settings})
        app.send_task = lambda task, *_, **__: self.sent.append((beat, task)) or RESULT
        app.now = lambda: Celery.now(app) + ahead
        beat = LeaderScheduler(app, max_interval=0.01, schedule_filename=file and str(file))
        self._made.append(beat)
        return beat

    def lead(self, *arguments, **settings):
        """Returns a new beat that leads, and has yet to look at its schedule."""
        beat = self.make(*arguments, **settings)
        tick_until(beat, lambda: beat._led)
        return beat

    def tasks(self):
        return [task for _, task in self.sent]

    def close(self):
        for beat in self._made:
            beat.close()


def tick_until(beat, look):
    eventually(lambda: look() or beat.tick())


def asked(beat, call, *arguments):
    """Ticks while another thread makes a call, and returns its result."""
    with ThreadPoolExecutor(1) as pool:
        answer = pool.submit(call, *arguments)
        tick_until(beat, answer.done)
        return answer.result()


def settle(beat):
    """Ticks until nothing is due."""

    def is_idle():
        beat.tick()
        led = beat._led
        return led._heap is not None and not any(
            entry.is_due()[0] for entry in list(led.schedule.values())
        )

    eventually(is_idle)
    beat.tick()


def crash(beat):
    """Ends a beat without its saving anything."""
    beat._led.sync = lambda: None
    beat.close()


def records(beat):
    return {record.job: record for record in beat._election.jobs()}
