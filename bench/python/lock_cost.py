"""Free locks per second, in turns with redis-py's Lock, as JSON: lock_cost.py URL COUNT."""

import json
import sys
import time

import redis

import interrex


def main(url: str, count: int) -> None:
    client = redis.Redis.from_url(url)
    rates: dict[str, list[float]] = {"ours": [], "theirs": []}
    with interrex.Election("bench", url=url, candidate=False) as election:
        for turn in range(6):
            for name, samples in rates.items():
                begun = time.perf_counter()
                for number in range(count):
                    key = f"key-{turn}-{number}"
                    with election.lock(key) if name == "ours" else client.lock(key, timeout=15):
                        pass
                if turn > 0:
                    samples.append(count / (time.perf_counter() - begun))
    print(json.dumps(rates))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
