"""A member calls the public API in a seeded random order, while its stores suffer faults.

No process may die, every call must end, and descriptors and threads must return to their level.
The member checks what only it can see. It takes one argument, a JSON object with `seed`, `seconds`,
`binding` and the URLs `redis`, `postgres` and `local`, and prints these lines:

    BEGIN          when it starts calling
    CALLS n        from time to time, and at the end
    FAILED text    for each violation

It must then exit by itself, with status 0. A seed fixes the member's stores and mode, and the
faults, but not the timing, so a failure may take several runs to repeat.

INTERREX_TESTS=all runs 60 seeds per binding, each for twice as long. INTERREX_SEED is the first
seed, and INTERREX_SEEDS their number.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import time
from collections.abc import Iterator

import pytest
from private_servers import PostgresServer, RedisServer, eventually
from store_faults import applying, postgres_faults, redis_faults

HERE = pathlib.Path(__file__).parent
MEMBERS = {
    "node": ["node", "--expose-gc", "--no-warnings", str(HERE / "member.js")],
    "threads": [sys.executable, str(HERE / "member.py")],
    "asyncio": [sys.executable, str(HERE / "member.py")],
}
SHARE = 5  # the first seeds, among which each member has every store and every mode
IN_FULL = os.environ.get("INTERREX_TESTS") == "all"
SECONDS = 2.5 if IN_FULL else 1.25  # of calls and faults, per seed
LIMIT = 240  # seconds for a member to begin, and to exit; its own limits are shorter
FEWEST_CALLS = 100  # a member on a slow machine goes on for longer to make them
FATAL = re.compile(r"Assertion.*failed|Sanitizer|runtime error:|Fatal Python|FATAL ERROR")


def seeds() -> range:
    count = 60 if IN_FULL else SHARE
    if "INTERREX_SEED" in os.environ:
        count = 1
    first = int(os.environ.get("INTERREX_SEED", "1"))
    return range(first, first + int(os.environ.get("INTERREX_SEEDS", count)))


def cases() -> list[tuple[str, int]]:
    """In CI the two Python APIs take turns, since they share most of their code."""
    if IN_FULL or "INTERREX_SEED" in os.environ:
        return [(binding, seed) for binding in MEMBERS for seed in seeds()]
    return [(it, seed) for seed in seeds() for it in ("node", ("asyncio", "threads")[seed % 2])]


class Member:
    """A member's process. Its output goes to files, so that it never waits for a reader."""

    def __init__(self, settings: dict[str, object], folder: pathlib.Path) -> None:
        self._out, self._err = folder / "stdout", folder / "stderr"
        # glibc fills freed memory, so that a use after free is likely to crash.
        environment = {**os.environ, "MALLOC_PERTURB_": "165", "PYTHONUNBUFFERED": "1"}
        with self._out.open("wb") as out, self._err.open("wb") as err:
            self.process = subprocess.Popen(
                [*MEMBERS[str(settings["binding"])], json.dumps(settings)],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=err,
                env=environment,
            )

    def lines(self) -> list[str]:
        return self._out.read_text(errors="replace").splitlines()

    def errors(self) -> str:
        return self._err.read_text(errors="replace")

    def has_begun(self) -> bool:
        return "BEGIN" in self.lines() or self.process.poll() is not None

    def exits_within(self, seconds: float) -> bool:
        try:
            self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            return False
        return True

    def calls(self) -> int:
        counts = [int(line.split()[1]) for line in self.lines() if re.fullmatch(r"CALLS \d+", line)]
        return max(counts, default=0)

    def violations(self) -> list[str]:
        found = list(dict.fromkeys(line for line in self.lines() if line.startswith("FAILED")))
        status = self.process.poll()
        if status is None:
            found.append(f"it did not exit within {LIMIT} s; its last lines: {self.lines()[-3:]}")
        elif status != 0:
            found.append(f"it ended with status {status}")
        if fatal := FATAL.search(self.errors()):
            found.append(f"it wrote {fatal[0]!r} to stderr")
        if self.calls() < FEWEST_CALLS:
            found.append(f"it made only {self.calls()} calls")
        return found


@pytest.fixture(scope="module")
def redis(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RedisServer]:
    server = RedisServer(tmp_path_factory.mktemp("redis"))
    yield server
    server.end()


@pytest.fixture(scope="module")
def postgres() -> Iterator[PostgresServer]:
    server = PostgresServer("--no-fsync", "--max-connections=400")
    yield server
    server.end()


@pytest.mark.timeout(3 * LIMIT)
@pytest.mark.parametrize(("binding", "seed"), cases())
def test_random_calls(binding, seed, redis, postgres, tmp_path):
    # A seed that is repeated alone must find the stores as it did after other seeds.
    assert redis.call("FLUSHALL") == "+OK"
    postgres.say("DROP TABLE IF EXISTS interrex_ledger")
    (tmp_path / "local").mkdir(mode=0o700)
    urls = {"redis": redis.url, "postgres": postgres.url, "local": f"local://{tmp_path}/local"}
    stores = {"Redis": redis_faults(redis), "PostgreSQL": postgres_faults(postgres)}

    began = time.monotonic()
    member = Member({"seed": seed, "seconds": SECONDS, "binding": binding, **urls}, tmp_path)
    try:
        eventually(member.has_begun, within=LIMIT)
        with applying(stores, seed) as faults:
            member.exits_within(SECONDS)
        member.exits_within(LIMIT)
        violations = member.violations()
    finally:
        member.process.kill()
        member.process.wait()

    print(f"{member.calls()} calls and {len(faults)} faults in {time.monotonic() - began:.1f} s")
    report = [
        *violations[:20],
        f"Faults: {'; '.join(faults)}",
        f"The end of stderr:\n{member.errors()[-6000:]}",
        f"To repeat: {'INTERREX_TESTS=all ' * IN_FULL}INTERREX_SEED={seed} "
        f"pytest tests/api-trial/test_api_trial.py -k {binding}",
    ]
    if violations:
        pytest.fail("\n".join(report), pytrace=False)
