"""examples/tenant-events under faults: every event becomes one job, in order, from its owner.

The probes aim kills and pauses at the worst moments. INTERREX_TESTS=all applies 200 faults, and
INTERREX_SEED picks another sequence.
"""

import collections
import contextlib
import os
import random
import shutil
import signal
import time

import pytest
from tenant_site import EXAMPLE, IN_FULL, ROOT, Site, audit

SEED = int(os.environ.get("INTERREX_SEED", "1"))
LANGUAGES = ("node", "python")
CLEAN = {"lost": 0, "doubled": 0, "stale": 0, "reordered": 0}


@pytest.fixture
def site(tmp_path):
    with contextlib.closing(Site(tmp_path)) as made:
        yield made


def join(site, language, _):
    site.start(language)


def victim(site, language):
    return next(it for it in site.workers if it.language == language)


def stop(site, language, _):
    site.stop(victim(site, language))


def kill(site, language, is_aimed):
    worker = victim(site, language)
    worker.process.send_signal(signal.SIGUSR2 if is_aimed else signal.SIGKILL)
    assert worker.process.wait(20) == -signal.SIGKILL
    site.workers.remove(worker)


def pause(site, language, is_aimed):
    """It lasts until others have taken all of its partitions over and moved their checkpoints."""
    worker = victim(site, language)
    worker.process.send_signal(signal.SIGHUP if is_aimed else signal.SIGSTOP)
    site.wait("a worker freezes", worker.is_frozen)
    site.wait("a takeover", lambda: worker.pid not in site.owners())
    site.catch_up()
    site.consume()
    before = site.fenced()
    worker.process.send_signal(signal.SIGCONT)
    if is_aimed:
        site.wait("the fence rejects the late batch", lambda: site.fenced() > before)


def schedule(dice):
    """Shuffled rounds with the same faults for each language, which always keeps a worker."""
    faults = (join, pause, join, kill, stop) if IN_FULL else (join, pause, kill)
    for _ in range(20 if IN_FULL else 1):
        hand = [(fault, language) for language in LANGUAGES for fault in faults]
        alive = collections.Counter(LANGUAGES)
        while hand:
            fault, language = dice.choice(hand)
            if fault in (kill, stop) and alive[language] == 1:
                continue
            hand.remove((fault, language))
            alive[language] += (fault is join) - (fault in (kill, stop))
            yield fault, language


@pytest.mark.timeout(800)
def test_no_event_is_lost_doubled_or_stale(site):
    dice, applied = random.Random(SEED), collections.Counter()
    for language in LANGUAGES:
        site.start(language)
    for fault, language in schedule(dice):
        if dice.random() < 0.7:
            site.heal()
        else:  # it meets the rebalance after the previous fault
            time.sleep(dice.uniform(0, 0.1))
        fault(site, language, dice.random() < 0.7 or not IN_FULL)
        applied[fault.__name__] += 1
    stop(site, dice.choice(LANGUAGES), False)
    print(f"seed {SEED}: {dict(applied)}, {site.fenced()} adds fenced")
    assert site.finish() == CLEAN


def test_a_store_restart_amid_a_rebalance(site):
    """Redis is killed as soon as a newcomer has a row, and later together with an owner."""
    site.start("node")
    for number, language in enumerate(["python", "node"] * 3 if IN_FULL else ["python"]):
        site.heal()
        site.start(language)
        if number > 0:
            kill(site, language, False)
        site.server.kill()
        site.server.restart()
    assert site.finish() == CLEAN


def test_the_audit_notices_each_way_of_going_wrong():
    def counts(*jobs):
        origin = {"election": "tenants/3"}  # that of tenant "a"
        made = [({"tenant": "a", "id": at}, origin | {"term": term}) for at, term in jobs]
        return audit({("a", "9-0"), ("a", "10-0")}, made)

    assert counts(("9-0", 1), ("10-0", 2)) == CLEAN
    assert counts(("10-0", 1)) == CLEAN | {"lost": 1}
    assert counts(("9-0", 1), ("9-0", 2), ("10-0", 2)) == CLEAN | {"doubled": 1}
    assert counts(("9-0", 2), ("10-0", 1)) == CLEAN | {"stale": 1}
    assert counts(("10-0", 1), ("9-0", 1)) == CLEAN | {"reordered": 1}


@pytest.mark.parametrize("language", LANGUAGES)
def test_an_aimed_kill_doubles_events_without_job_ids(language, tmp_path):
    example = shutil.copytree(EXAMPLE, tmp_path / "example")
    (example / "node_modules").mkdir()
    (example / "node_modules/interrex").symlink_to(ROOT)
    (tmp_path / "node_modules").symlink_to(ROOT / "node_modules")
    for file in example.glob("worker.*"):
        file.write_text(file.read_text().replace("jobId", "unused"))
    with contextlib.closing(Site(tmp_path, example)) as site:
        for each in LANGUAGES:
            site.start(each)
        site.heal()
        kill(site, language, True)
        assert site.finish()["doubled"] > 0
