"""An application as servers load it: an election that each of their workers takes part in.

gunicorn and Celery load it once and fork; uvicorn loads it in each worker.
"""

import contextlib
import os
import pathlib

import celery
import fastapi
from celery.signals import worker_process_init

from interrex import Election, aio

URL = os.environ["STORE"]
OPTIONS = {"name": os.environ["ELECTION"], "url": URL, "heartbeat": 0.05, "timeout": 2}

election = Election(**OPTIONS)


# ---- gunicorn --preload, whose configuration this is, too -------------------------------------


def post_worker_init(worker):
    election.start(wait=False)


def wsgi(environ, start_response):
    if environ["PATH_INFO"] == "/lead":
        with election.lead():
            pass
    start_response("200 OK", [("content-type", "text/plain")])
    return [str(os.getpid()).encode()]


# ---- a pool of Celery's -----------------------------------------------------------------------

pool = celery.Celery(broker=os.environ.get("BROKER", URL))


@pool.task(name="touch")
def touch(path):
    pathlib.Path(path).touch()


@worker_process_init.connect
def begin(**_):
    election.start(wait=False)


# ---- uvicorn --workers ------------------------------------------------------------------------


@contextlib.asynccontextmanager
async def lifespan(_):
    own = aio.Election(**OPTIONS)
    await own.start(wait=False)
    yield
    await own.stop()


asgi = fastapi.FastAPI(lifespan=lifespan)
