"""A group reports a problem of the store once, but a skipped or lost run for each partition."""

import threading

from conftest import LIMIT, eventually

from interrex import Partitions


def test_each_partition_reports_its_skipped_tick(name, caplog):
    running, done = threading.Semaphore(0), threading.Event()

    def export(_):
        running.release()
        done.wait(LIMIT)

    with Partitions(name, url="memory:", partitions=2) as group:
        eventually(lambda: group.owns(0) and group.owns(1))
        try:
            for election in (group.election(0), group.election(1)):
                threading.Thread(
                    target=election.run_once, args=("export", 1, export), kwargs={"overlap": "skip"}
                ).start()
                assert running.acquire(timeout=LIMIT)
                assert election.run_once("export", 2, export, overlap="skip") is None
            eventually(lambda: all(f'{name}/{n}: job "export"' in caplog.text for n in (0, 1)))
        finally:
            done.set()
