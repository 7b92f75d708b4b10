"""The texts by which members compare their APScheduler triggers and Celery schedules."""

from datetime import UTC, datetime, timedelta

from apscheduler.triggers.base import BaseTrigger
from apscheduler.triggers.combining import OrTrigger
from apscheduler.triggers.cron import CronTrigger
from apscheduler.triggers.date import DateTrigger
from apscheduler.triggers.interval import IntervalTrigger
from beats import Beats, settle, tick_until
from celery import Celery, schedules
from conftest import eventually
from test_apscheduler_ledger import BRIEF, leading, member, nothing

from interrex import Election
from interrex._apscheduler import triggers as _aps_triggers
from interrex._celery import text as _beat_text

__all__ = ["member"]


class Hourly(BaseTrigger):
    def __init__(self, minute):
        self.minute, self.key, self.client = minute, "secret", object()

    def get_next_fire_time(self, previous, now):
        return (now + timedelta(hours=1)).replace(minute=self.minute, second=0, microsecond=0)


class Shifted(CronTrigger):
    def __init__(self, shift):
        super().__init__(hour=3, timezone=UTC)
        self.shift = shift


class Shifts(schedules.BaseSchedule):
    def __init__(self, *hours):
        super().__init__()
        self.hours = set(hours)

    def is_due(self, last_run_at):
        return schedules.schedstate(False, 3600)


def triggers():
    return [
        *map(Hourly, (7, 8)),
        *map(Shifted, (7, 8)),
        *(OrTrigger([Hourly(minute), Shifted(1)]) for minute in (7, 8)),
        *(CronTrigger(hour=3, timezone=zone) for zone in ("UTC", "Asia/Tokyo")),
        CronTrigger(hour=3, timezone=UTC, jitter=5),
        CronTrigger(hour=3, timezone=UTC, end_date="2120-01-01"),
        IntervalTrigger(hours=1),
        IntervalTrigger(hours=1, start_date="2020-01-01"),
        DateTrigger(),
        DateTrigger(datetime(2120, 1, 1, tzinfo=UTC)),
    ]


def entries():
    utc, tokyo = (Celery(set_as_current=False, fixups=[]) for _ in range(2))
    tokyo.conf.timezone = "Asia/Tokyo"
    return [
        Shifts(6, 14),
        Shifts(6, 22),
        *(schedules.schedule(seconds) for seconds in (86400, 86460, 0.1, 0.2)),
        schedules.schedule(86400, relative=True),
        *(schedules.crontab(0, 3, app=app) for app in (utc, tokyo)),
    ]


def test_texts_are_equal_exactly_for_equal_schedules():
    for make, text_of in ((triggers, _aps_triggers.text_of), (entries, _beat_text.text_of)):
        here, there = make(), make()
        assert list(map(text_of, here)) == list(map(text_of, there))
        assert len(set(map(text_of, here))) == len(here)


def test_a_custom_class_is_readable_and_shows_no_secret():
    trigger = Hourly(7)
    for _ in range(2):
        assert _aps_triggers.text_of(trigger) == "Hourly(client=object, key=#2bb80d53, minute=7)"
        trigger.calls = 1
    assert _beat_text.text_of(Shifts(6, 8)) == "Shifts(hours={6, 8})"


def warnings_in(caplog):
    return [message for message in caplog.messages if "the schedules differ" in message]


def test_a_gate_warns_of_the_trigger_that_differs(member, name, caplog):
    def start(minute):
        one = member(election=Election(name, url="memory:", **BRIEF))
        one.scheduler.add_job(nothing, Hourly(1), id="same")
        one.scheduler.add_job(nothing, Hourly(minute), id="random")
        return one

    leading(start(7))
    start(8)
    eventually(lambda: warnings_in(caplog))
    for warning in warnings_in(caplog):
        assert all(part in warning for part in ("apscheduler:random", "minute=7", "minute=8"))


def test_a_beat_warns_of_the_schedule_that_differs(name, caplog, request):
    def schedule(hour):
        hours = {"same": 1, "random": hour}
        return {key: {"task": key, "schedule": Shifts(each)} for key, each in hours.items()}

    beats = Beats(name, interrex_heartbeat=0.05, interrex_timeout=0.5)
    request.addfinalizer(beats.close)
    settle(beats.lead(beat_schedule=schedule(7)))
    tick_until(beats.make(beat_schedule=schedule(8)), lambda: warnings_in(caplog))
    (warning,) = warnings_in(caplog)
    assert '"Shifts(hours={8})" here, "Shifts(hours={7})" on the leader' in warning
