"""The schedules of django-celery-beat across a failover, with aware and with naive times."""

from datetime import UTC, datetime, timedelta

import django
import pytest
from beats import Beats, asked, crash, records, settle, tick_until
from conftest import eventually, refused
from django.conf import settings
from django.core.management import call_command
from django.db import OperationalError, connection
from django.test import override_settings
from django.utils import timezone

from interrex import Election

HOUR = timedelta(hours=1)
CLOCKS = {
    "aware": {"USE_TZ": True, "TIME_ZONE": "Europe/Berlin"},
    "naive-east": {"USE_TZ": False, "TIME_ZONE": "Asia/Kathmandu"},
    "naive-west": {"USE_TZ": False, "TIME_ZONE": "America/Chicago"},
}
every_clock = pytest.mark.parametrize("clock", CLOCKS, indirect=True)


@pytest.fixture(scope="module")
def site():
    settings.configure(
        INSTALLED_APPS=["django_celery_beat"],
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
        MIGRATION_MODULES={"django_celery_beat": None},  # the tables are made in one step
    )
    django.setup()
    call_command("migrate", run_syncdb=True, verbosity=0)


@pytest.fixture
def models(site):
    from django_celery_beat import models

    yield models
    models.PeriodicTask.objects.all().delete()


@pytest.fixture
def clock(request, site):
    chosen = CLOCKS[getattr(request, "param", "aware")]
    with override_settings(**chosen, DJANGO_CELERY_BEAT_TZ_AWARE=chosen["USE_TZ"]):
        yield chosen


@pytest.fixture
def beats(name, clock, models):
    scheduler = "django_celery_beat.schedulers:DatabaseScheduler"
    made = Beats(name, interrex_scheduler=scheduler, timezone=clock["TIME_ZONE"])
    yield made
    made.close()


def ago(time):
    """As django-celery-beat stores it: a naive time is in UTC."""
    moment = datetime.now(UTC) - time
    return moment if settings.USE_TZ else moment.replace(tzinfo=None)


def add(models, kind, **fields):
    far_minute = (datetime.now(UTC).minute + 30) % 60
    model, schedule = {
        "interval": (models.IntervalSchedule, {"every": 1, "period": "hours"}),
        "crontab": (models.CrontabSchedule, {"minute": far_minute, "timezone": "UTC"}),
        "solar": (models.SolarSchedule, {"event": "solar_noon", "latitude": 0, "longitude": 0}),
        "clocked": (models.ClockedSchedule, {"clocked_time": ago(24 * HOUR)}),
    }[kind]
    if kind == "solar":  # where it is midnight now
        schedule["longitude"] = (180 - 15 * datetime.now(UTC).hour) % 360 - 180
    fields = {"last_run_at": ago(30 * HOUR), "one_off": kind == "clocked", **fields}
    fields[kind] = model.objects.get_or_create(**schedule)[0]
    return models.PeriodicTask.objects.create(name=kind, task=kind, **fields)


def unsaved(beat):
    """Nothing that this beat knows reaches the database, as if it died before its next sync."""
    beat._led.sync = lambda: None
    return beat


@every_clock
@pytest.mark.parametrize("kind", ["interval", "crontab", "solar", "clocked"])
def test_a_failover_right_after_a_task_does_not_send_it_again(beats, models, kind):
    row = add(models, kind)
    first = unsaved(beats.lead())
    tick_until(first, lambda: beats.sent)
    assert abs(records(first)[kind].tick / 1000 - datetime.now(UTC).timestamp()) < 600
    crash(first)
    assert models.PeriodicTask.objects.get().last_run_at == row.last_run_at

    settle(second := beats.lead())
    models.PeriodicTasks.update_changed()
    settle(second)
    second.close()
    assert beats.sent == [(first, kind)]
    row.refresh_from_db()
    assert not row.enabled if row.one_off else ago(HOUR / 6) < row.last_run_at <= ago(0 * HOUR)


@every_clock
def test_an_interval_keeps_its_pace_across_failovers(beats, models):
    often = models.IntervalSchedule.objects.create(every=200_000, period="microseconds")
    models.PeriodicTask.objects.create(name="poll", task="poll", interval=often)
    ticks = []
    for count in range(1, 4):
        beat = unsaved(beats.lead())
        tick_until(beat, lambda count=count: len(beats.sent) == count)
        ticks.append(records(beat)["poll"].tick)
        crash(beat)
    assert min(ticks[1] - ticks[0], ticks[2] - ticks[1]) >= 199


def test_aware_rows_beside_a_naive_clock(beats, models):
    add(models, "interval")
    with override_settings(DJANGO_CELERY_BEAT_TZ_AWARE=False):
        tick_until(first := unsaved(beats.lead()), lambda: beats.sent)
        crash(first)
        settle(unsaved(beats.lead()))
    assert beats.sent == [(first, "interval")]


@pytest.mark.parametrize("kind", ["clocked", "interval"])
def test_a_one_off_that_is_enabled_again_is_sent_again(beats, models, kind):
    row = add(models, kind, one_off=True)
    first = beats.lead()
    tick_until(first, lambda: beats.sent)
    row.refresh_from_db()
    assert row.total_run_count == 1
    first.close()

    # It is enabled again before the beat that disabled it has read the schedule anew.
    second = beats.lead()
    second.tick()
    eventually(lambda: kind not in records(second))
    crash(second)
    rows = models.PeriodicTask.objects.filter(enabled=False)
    assert rows.update(enabled=True, last_run_at=ago(30 * HOUR)) == 1
    settle(third := beats.lead())
    assert beats.sent == [(first, kind), (third, kind)]


def test_a_row_that_is_enabled_again_counts_from_then(beats, models):
    row = add(models, "interval")
    add(models, "solar", last_run_at=ago(0 * HOUR))
    tick_until(beat := beats.lead(), lambda: beats.sent)
    beat._led.sync()
    for enabled in (False, True):
        row.enabled = enabled
        row.save()
        tick_until(beat, lambda: ("interval" in records(beat)) == row.enabled)
    assert beat.schedule["interval"].last_run_at > row.date_changed - timedelta(milliseconds=1)
    assert beats.tasks() == ["interval"]


def test_a_row_that_each_leader_saves_counts_from_the_first(beats, models):
    schedule = {"report": {"task": "report", "schedule": HOUR}}
    first = beats.lead(beat_schedule=schedule)
    first._led.schedule["report"].last_run_at = since = ago(HOUR / 2)
    settle(first)
    eventually(lambda: records(first))
    first.close()
    settle(second := beats.lead(beat_schedule=schedule))
    assert abs(second.schedule["report"].last_run_at - since) < timedelta(milliseconds=1)
    assert models.PeriodicTask.objects.get().last_run_at is None


def test_a_later_run_in_the_row_counts(beats, models):
    add(models, "interval", last_run_at=ago(HOUR / 2))
    settle(first := beats.lead())
    first.close()
    models.PeriodicTask.objects.update(last_run_at=(later := timezone.now()))
    settle(second := beats.lead())
    assert second.schedule["interval"].last_run_at == later


def test_a_row_from_the_future_counts_from_when_it_was_first_seen(beats, models):
    add(models, "interval", last_run_at=ago(-24 * HOUR))
    settle(beat := beats.lead())
    entry = beat.schedule["interval"]
    assert entry.last_run_at <= ago(-HOUR / 60)
    models.PeriodicTasks.update_changed()
    settle(beat)
    assert beat.schedule["interval"] is not entry
    assert beat.schedule["interval"].last_run_at == entry.last_run_at


def test_a_leader_that_is_no_beat_hands_over(beats, models, name, caplog):
    add(models, "interval")
    with Election(name, url="memory:", heartbeat=0.05, timeout=0.5) as api:
        eventually(api.is_leader)
        beat = beats.lead(interrex_timeout=0.5)
        tick_until(beat, lambda: beats.sent)
    eventually(lambda: records(beat).keys() == {"interval"})
    assert beats.tasks() == ["interval"]
    assert "interrupted" not in caplog.text


def test_run_now_sends_any_enabled_row_and_changes_none(beats, models):
    add(models, "interval", last_run_at=ago(HOUR / 2))
    row = add(models, "clocked")
    models.ClockedSchedule.objects.filter(pk=row.clocked.pk).update(clocked_time=ago(-24 * HOUR))
    add(models, "crontab", enabled=False)
    before = list(models.PeriodicTask.objects.values())
    settle(beat := beats.lead())
    assert "clocked" not in beat.schedule
    for name in ("interval", "clocked"):
        asked(beat, beat._election.run_now, name)
    refused("NO_HANDLER", lambda: asked(beat, beat._election.run_now, "crontab"))
    beat.close()
    settle(second := beats.lead())
    assert beats.sent == [(beat, "interval"), (beat, "clocked")]
    assert [(it.tick, it.manual.outcome) for it in records(second).values()] == [(None, "done")] * 2
    for old, new in zip(before, models.PeriodicTask.objects.values(), strict=True):
        assert new == old


def test_a_beat_that_is_elected_without_its_database_tries_again(beats, models, monkeypatch):
    def refuse(*_):
        raise OperationalError("the database is starting up")

    monkeypatch.setattr("interrex.celery._LOOK_UP_S", 0.05)
    add(models, "interval")
    seen = []
    beat = beats.make(interrex_on_error=lambda _, work: seen.append(work.kind))
    with connection.execute_wrapper(refuse):
        tick_until(beat, lambda: seen)
    tick_until(beat, lambda: beats.sent)
    assert (seen, beats.tasks()) == (["scheduler"], ["interval"])


def test_a_missing_private_member_is_refused_at_startup(beats, monkeypatch):
    monkeypatch.delattr("django_celery_beat.schedulers.ModelEntry._default_now")
    refused("UNSUPPORTED", beats.make, "django-celery-beat 2.", "ModelEntry._default_now")
