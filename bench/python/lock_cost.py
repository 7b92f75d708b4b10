"""lock_cost.py URL ours|theirs: free locks per second, as a contender of bench/harness/locks.py."""

import json
import sys
import time
from collections.abc import Callable
from contextlib import AbstractContextManager

import redis


def take_turns(lock: Callable[[str], AbstractContextManager[object]]) -> None:
    for turn, line in enumerate(sys.stdin):
        (count,) = json.loads(line)
        begun = time.perf_counter()
        for number in range(count):
            with lock(f"key-{turn}-{number}"):
                pass
        print(json.dumps([count / (time.perf_counter() - begun)]), flush=True)


def main(url: str, side: str) -> None:
    if side == "theirs":
        client = redis.Redis.from_url(url)
        take_turns(lambda key: client.lock(key, timeout=15))
        return
    from interrex import Election  # never in the rival's process

    with Election("bench", url=url, profile="steady", links="off", candidate=False) as election:
        take_turns(election.lock)


if __name__ == "__main__":
    main(*sys.argv[1:])
