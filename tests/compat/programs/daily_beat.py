"""A Celery beat with a daily task, on a clock that each line of input sets: daily_beat.py URL NOW.

A time zone without an offset may precede the URL. 0.4 leaves it out of the recorded schedule.
It says "started", "leads" once it has sent what was due, and "ran" or "at" with the time.
"""

import select
import sys
from datetime import datetime

from celery import Celery
from celery.beat import Scheduler
from celery.schedules import crontab

from interrex.celery import LeaderScheduler

*zone, url, now = sys.argv[1:]
has_led = False


class Recording(Scheduler):
    def apply_entry(self, entry, producer=None):
        print("ran", now)

    def tick(self):
        global has_led
        seconds = super().tick()
        if seconds > 60 and not has_led:
            has_led = True
            print("leads")
        return min(seconds, 0.02)


app = Celery("shop", broker="memory://")
app.now = lambda: datetime.fromisoformat(now)
app.conf.update(
    interrex_url=url,
    interrex_timeout=5,
    interrex_scheduler=Recording,
    timezone=zone[0] if zone else None,
    result_expires=None,
    beat_schedule={"daily": {"task": "report", "schedule": crontab(0, 0)}},
)
scheduler = LeaderScheduler(app)
scheduler.tick()
print("started")
while True:
    if select.select([sys.stdin], [], [], 0)[0]:
        if not (line := sys.stdin.readline().strip()):
            break
        now = line
        print("at", now)
    scheduler.tick()
scheduler.close()
