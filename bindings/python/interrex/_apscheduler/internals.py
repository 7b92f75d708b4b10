"""The private members that the gate uses, which are checked before anything is patched."""

from __future__ import annotations

from concurrent.futures import thread

from apscheduler.executors.pool import ThreadPoolExecutor
from apscheduler.job import Job

from interrex._common.borrowed import require

_PACKAGE = "APScheduler"
_STORES = ("etcd", "mongodb", "redis", "rethinkdb", "sqlalchemy", "zookeeper")
_STORE_MODULES = {f"apscheduler.jobstores.{name}" for name in _STORES}


def check_scheduler(scheduler: object) -> None:
    require(_PACKAGE, scheduler, "_real_add_job", "_process_jobs", "_dispatch_event")
    require(_PACKAGE, scheduler, "_executors", "_jobstores", "_jobstores_lock", "_logger")
    require(_PACKAGE, scheduler, "_lookup_executor", "_lookup_jobstore", "_create_plugin_instance")
    require(_PACKAGE, Job, "_modify", "_get_run_times", "_jobstore_alias")
    require("Python", thread.ThreadPoolExecutor(1), "_max_workers", "_idle_semaphore")


def check_executor(executor: object) -> None:
    if type(executor) is ThreadPoolExecutor:  # a subclass may make its pool later
        require(_PACKAGE, executor, "_instances", "_pool")


def check_store(store: object) -> None:
    """Without this method a standby would delete jobs. A custom store need not have it."""
    if any(kind.__module__ in _STORE_MODULES for kind in type(store).__mro__):
        require(_PACKAGE, store, "_reconstitute_job")
