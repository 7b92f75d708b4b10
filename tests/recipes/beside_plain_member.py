"""One instance of test_beside_plain.py, on its framework's default settings."""

import faulthandler
import json
import signal
import sys
import time

import interrex

GIVEN = json.loads(sys.argv[1])
IS_OURS = GIVEN["side"] == "ours"
OPTIONS = {"successor": GIVEN["successor"], "links": "off", "profile": "fast"}
PERIODS = GIVEN["tasks"]  # 0 for a disabled task


def note(sender, **_):
    run = interrex.current()
    at = run.tick / 1000 if run and run.tick else time.time()
    with open(GIVEN["side"], "a") as file:
        file.write(json.dumps([sender, at]) + "\n")


def apscheduler():
    from apscheduler.schedulers.background import BackgroundScheduler

    from interrex.apscheduler import gate

    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    scheduler = BackgroundScheduler()
    election = interrex.Election("shop", url=GIVEN["redis"], **OPTIONS)
    if IS_OURS:
        gate(scheduler, election)
        election.start()
    for name, period in PERIODS.items():
        job = scheduler.add_job(note, "interval", [name], id=name, seconds=period or 1)
        if not period:
            job.pause()
    scheduler.start()
    try:
        print("Started", flush=True)
        while True:  # a thread that is starting can take the signal, and then pause() goes on
            time.sleep(0.1)
    finally:
        faulthandler.dump_traceback_later(60)  # shows where an exit hangs
        election.stop()


def celery(scheduler="celery.beat:PersistentScheduler"):
    from celery import Celery
    from celery.signals import after_task_publish, beat_init

    app = Celery("shop", broker=GIVEN["redis"])
    app.conf.beat_scheduler = "interrex.celery:LeaderScheduler" if IS_OURS else scheduler
    app.conf.update({f"interrex_{key}": it for key, it in OPTIONS.items()})
    app.conf.interrex_scheduler = scheduler
    app.conf.beat_schedule = {
        name: {"task": name, "schedule": period} for name, period in PERIODS.items() if period
    }
    after_task_publish.connect(note)
    beat_init.connect(lambda **_: print("Started", file=sys.__stdout__, flush=True), weak=False)
    app.start(["beat", "-l", "INFO", "-s", f"{GIVEN['host']}.schedule"])


def django():
    from django import setup
    from django.conf import settings
    from django.core.management import call_command

    database = {"ENGINE": "django.db.backends.postgresql", **GIVEN["database"]}
    settings.configure(
        INSTALLED_APPS=["django_celery_beat"],
        DATABASES={"default": database},
        MIGRATION_MODULES={"django_celery_beat": None},
    )
    setup()
    call_command("migrate", run_syncdb=True, verbosity=0)
    from django_celery_beat.models import PeriodicTask

    # A row outlives its entry in the settings, so a deploy has to change it.
    for row in PeriodicTask.objects.exclude(name__startswith="celery."):
        if row.name not in PERIODS:
            row.delete()
        elif not PERIODS[row.name]:
            row.enabled = False
            row.save()
    celery("django_celery_beat.schedulers:DatabaseScheduler")


globals()[GIVEN["framework"]]()
