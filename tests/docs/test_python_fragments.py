"""The manual's fragments for Sentry and for a task's lock, with the real packages."""

import sentry_sdk
from celery import Celery
from conftest import eventually
from pages import BLOCKS
from sentry_sdk.transport import Transport

from interrex import Election, current


def run(page, word, url, **names):
    (text,) = (it.text for it in BLOCKS if it.page == page and word in it.text)
    names |= {"Election": Election, "__name__": "shop"}
    exec(text.replace("redis://localhost", url), names)
    return names


def test_sentry_gets_each_error_once_with_the_jobs_name():
    class InMemory(Transport):
        def capture_envelope(self, envelope):
            events.extend(filter(None, [envelope.get_event()]))

    def export(run):
        ticks.append(run.tick)
        if len(ticks) <= 5:
            raise OSError("the disk is full")

    events, ticks = [], []
    sentry_sdk.init(transport=InMemory(), auto_enabling_integrations=False)
    names = run("docs/languages/python.md", "sentry_sdk", "memory:", sentry_sdk=sentry_sdk)
    with names["election"] as election:
        election.every("export", 0.05, export, overlap="wait", retry=False)
        eventually(lambda: len(events) >= 5 and len(ticks) > 6)
    sentry_sdk.get_client().close()
    assert [event.get("tags") for event in events] == [{"kind": "job", "name": "export"}] * 5


def test_a_task_takes_its_lock_outside_a_worker(own_redis):
    given = {"app": Celery(broker="memory://"), "fetch": lambda: current().key}
    names = run("docs/languages/celery.md", "fetch_mail", own_redis.url, **given)
    assert names["fetch_mail"]() == names["fetch_mail"].apply().get() == "mail"
    names["locks"].stop()
