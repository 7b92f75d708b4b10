"""The faults of Redis and PostgreSQL in the trial. Each leaves its server in working order."""

import contextlib
import random
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from private_servers import PostgresServer, RedisServer

Fault = Callable[[float], None]  # takes the seconds for which it lasts, if it lasts

LONGEST_FAULT = 1.8  # seconds; longer than the default timeout
LONGEST_CALM = 0.8  # seconds between two faults of one store


def redis_faults(server: RedisServer) -> list[Fault]:
    def say(*words: str) -> None:
        answer = server.call(*words)
        assert answer, words
        assert answer[0] in "+:", (words, answer)

    def restart(seconds: float) -> None:
        server.kill()
        time.sleep(seconds / 4)
        server.restart()

    def flush(_: float) -> None:
        say("FLUSHALL")

    def freeze(seconds: float) -> None:
        server.freeze()
        time.sleep(seconds)
        server.thaw()

    def reset_connections(_: float) -> None:
        for kind in ("pubsub", "normal"):
            say("CLIENT", "KILL", "TYPE", kind)

    return [restart, flush, freeze, reset_connections]


def postgres_faults(server: PostgresServer) -> list[Fault]:
    def on_the_table(statements: str) -> None:
        # No member may have created the table yet, and the server may pick us in a deadlock.
        server.say(
            f"DO $$ BEGIN {statements};"
            " EXCEPTION WHEN undefined_table OR deadlock_detected THEN NULL; END $$"
        )

    def restart(_: float) -> None:
        server.kill()
        server.restart()

    def freeze(seconds: float) -> None:
        server.freeze()
        time.sleep(seconds)
        server.thaw()

    def reset_connections(_: float) -> None:
        server.say(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
            " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
        )

    def truncate_table(_: float) -> None:
        on_the_table("TRUNCATE interrex_ledger")

    def drop_table(_: float) -> None:
        on_the_table("DROP TABLE interrex_ledger")

    def lock_table(seconds: float) -> None:
        on_the_table(f"LOCK TABLE interrex_ledger; PERFORM pg_sleep({seconds:.3f})")

    return [restart, freeze, reset_connections, truncate_table, drop_table, lock_table]


@contextlib.contextmanager
def applying(stores: dict[str, Sequence[Fault]], seed: int) -> Iterator[list[str]]:
    """Applies faults to all stores at once until the block ends, and yields their growing log."""
    log: list[str] = []
    over = threading.Event()
    began = time.monotonic()

    def disturb(store: str) -> None:
        chance = random.Random(f"{store} {seed}")
        while not over.wait(chance.uniform(0, LONGEST_CALM)):
            fault = chance.choice(stores[store])
            log.append(f"{time.monotonic() - began:.1f} s: {store} {fault.__name__}")
            fault(chance.uniform(0, LONGEST_FAULT))

    with ThreadPoolExecutor(len(stores)) as pool:
        threads = [pool.submit(disturb, store) for store in stores]
        try:
            yield log
        finally:
            over.set()
    for thread in threads:
        thread.result()
