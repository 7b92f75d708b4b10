"""Applications with the manual's shutdown hooks. They note their steps in the file `steps`."""

import asyncio
import contextlib
import os
import pathlib
import threading
import time

from interrex import Election, ElectionTimeout, aio

SERVER, URL = os.environ["SERVER"], os.environ["STORE"]
election = (aio.Election if SERVER == "uvicorn" else Election)(
    os.environ["ELECTION"], url=URL, heartbeat=0.05, timeout=5, drain_limit=30
)
election.handle("echo", lambda payload, _: payload)


def note(step):
    with open("steps", "a") as file:
        file.write(f"{step}\n")


def serve():
    """A request or a task, which is under way when the server is told to stop."""
    note("begun")
    while not os.path.exists("signalled"):
        time.sleep(0.01)
    for _ in range(5):
        with election.lock("order", None):
            election.ask("echo")
    note("served")


def work(leadership):
    note("leading")
    leadership.draining.wait()
    with election.lock("flush", None):
        note("drained")


def start(**_):
    election.start(wait=False)
    threading.Thread(target=election.run, args=[work], daemon=True).start()


def stop(**_):
    with contextlib.suppress(ElectionTimeout):
        election.set_eligible(False, timeout=30)
    election.stop()
    note("closed")


if SERVER == "gunicorn":
    from django.conf import settings
    from django.core.wsgi import get_wsgi_application
    from django.http import HttpResponse
    from django.urls import path

    settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["127.0.0.1"])
    urlpatterns = [path("", lambda _: HttpResponse(serve()))]
    app = get_wsgi_application()

    def post_worker_init(worker):
        start()

    def worker_exit(server, worker):
        if worker.pid == os.getpid():
            stop()

elif SERVER == "uvicorn":
    from fastapi import FastAPI

    from interrex.fastapi import lifespan

    async def job(leadership):
        note("leading")
        await leadership.draining.wait()
        async with election.lock("flush", None):
            note("drained")

    async def consume(closing):
        while not closing.is_set():
            async with election.lock("queue", None):
                await asyncio.sleep(0.01)

    @contextlib.asynccontextmanager
    async def own(_):
        closing = asyncio.Event()
        consumers = asyncio.gather(*(consume(closing) for _ in range(3)))
        yield
        closing.set()
        await consumers
        note("closed")

    app = FastAPI(lifespan=lifespan(election, job, within=own))

    @app.get("/")
    async def route():
        note("begun")
        while not os.path.exists("signalled"):
            await asyncio.sleep(0.01)
        for _ in range(5):
            async with election.lock("order", None):
                await election.ask("echo")
        note("served")

else:
    from celery import Celery, signals
    from celery.worker.request import Request

    class NotedRequest(Request):
        def on_accepted(self, *arguments):
            super().on_accepted(*arguments)
            pathlib.Path("accepted").touch()

    app = Celery(broker=URL)
    app.conf.task_default_queue = election.name
    app.task(name="serve", Request=NotedRequest)(serve)
    forks = SERVER == "prefork"
    (signals.worker_process_init if forks else signals.worker_init).connect(start)
    (signals.worker_process_shutdown if forks else signals.worker_shutdown).connect(stop)
