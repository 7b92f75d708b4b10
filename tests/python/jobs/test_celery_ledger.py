"""Celery beat and the job ledger: what is sent after a failover, and what is logged."""

import signal
import time
from datetime import UTC, datetime, timedelta
from importlib.metadata import version

import pytest
from beats import Beats, crash, records, settle, tick_until
from celery.beat import BeatLazyFunc
from celery.schedules import crontab
from conftest import LASTING, eventually, refused
from kombu.exceptions import OperationalError

from interrex import ConfigError, Election, celery
from interrex._celery import ledger as _beat_ledger
from interrex._celery import signals as _beat_signals

HOUR = timedelta(hours=1)


def overdue(*names, **fields):
    """Hourly entries that are due now, unless the ledger knows better."""
    last = datetime.now(UTC) - 1.5 * HOUR
    return {
        name: {"task": f"task-{number}", "schedule": HOUR, "last_run_at": last, **fields}
        for number, name in enumerate(names)
    }


@pytest.fixture
def beats(name):
    made = Beats(name)
    yield made
    made.close()


def hand_over(beats, old, *arguments, **settings):
    crash(old)
    new = beats.lead(*arguments, **settings)
    settle(new)
    return new


def test_odd_names_are_sent_once(beats):
    names = ["", "a\nb", "a\0b", "a\tb", "é" * 2000, "é" * 2001, "a\udc80", '"🙂"', 7, ("a", 1)]
    settle(first := beats.lead(beat_schedule=overdue(*names)))
    second = hand_over(beats, first, beat_schedule=overdue(*names))
    assert sorted(beats.tasks()) == sorted(f"task-{number}" for number in range(len(names)))
    assert [record.outcome for record in records(second).values()] == ["done"] * len(names)


def test_entries_beyond_one_page_are_sent_once_and_removed_ones_are_forgotten(beats, name):
    # Too long for the notes as well, so that the ledger alone knows the first ones.
    names = [f"{number}-{'x' * 900}" for number in range(100)]
    settle(first := beats.lead(beat_schedule=overdue(*names)))
    assert len(first._election.value) < len(names)
    with Election(f"{name}.cron.1", url="memory:", hidden=True, candidate=False) as page:
        eventually(lambda: page.value)
    second = hand_over(beats, first, beat_schedule=overdue(*names[:80]))
    assert len(beats.sent) == len(set(beats.sent)) == len(names)
    eventually(lambda: records(second).keys() == set(names[:80]))


def test_an_entry_counts_from_its_first_leader(beats):
    schedule = {"report": {"task": "report", "schedule": timedelta(minutes=3)}}
    settle(first := beats.lead(timedelta(minutes=-4), beat_schedule=schedule))
    eventually(lambda: records(first))
    assert beats.sent == []
    second = hand_over(beats, first, beat_schedule=schedule)
    assert beats.sent == [(second, "report")]


@pytest.mark.parametrize("schedule", [HOUR, crontab(minute=0)])
@pytest.mark.parametrize(("hours", "is_gap"), [(1, False), (3, True)])
def test_missed_ticks_are_sent_once_and_logged(beats, caplog, schedule, hours, is_gap):
    # Half past, so that no hour strikes during the test.
    ahead = timedelta(minutes=30 - datetime.now(UTC).minute) - 5 * HOUR
    entries = overdue("report", schedule=schedule, last_run_at=datetime.now(UTC) - 9 * HOUR)
    settle(first := beats.lead(ahead, beat_schedule=entries))
    second = hand_over(beats, first, ahead + hours * HOUR + HOUR / 60, beat_schedule=entries)
    assert beats.sent == [(first, "task-0"), (second, "task-0")]
    assert ("report missed ticks from" in caplog.text) == is_gap


@pytest.mark.parametrize(("hours", "is_gap"), [(2.5, False), (4, True)])
def test_missed_ticks_are_logged_after_a_change_of_schedule(beats, caplog, hours, is_gap):
    last = datetime.now(UTC) - 9 * HOUR
    settle(first := beats.lead(-5 * HOUR, beat_schedule=overdue("report", last_run_at=last)))
    slower = overdue("report", schedule=2 * HOUR, last_run_at=last)
    second = hand_over(beats, first, (hours - 5) * HOUR, beat_schedule=slower)
    assert beats.sent == [(first, "task-0"), (second, "task-0")]
    assert caplog.text.count("report missed ticks from") == is_gap


def test_missed_ticks_are_logged_by_a_beat_that_cannot_start_the_next(beats, caplog, monkeypatch):
    settle(first := beats.lead(-5 * HOUR, beat_schedule=overdue("report", last_run_at=None)))
    eventually(lambda: records(first))
    second = hand_over(beats, first, -3.5 * HOUR, beat_schedule=overdue("report"))
    assert "missed ticks" not in caplog.text
    monkeypatch.setattr(_beat_ledger.Call, "granted", lambda *_: None)  # as when it is deposed
    hand_over(beats, second, beat_schedule=overdue("report"))
    assert beats.sent == [(second, "task-0")]
    assert caplog.text.count("report missed ticks from") == 1


def test_a_beat_that_was_a_day_ahead_silences_nothing(beats, caplog):
    settle(first := beats.lead(24 * HOUR, beat_schedule=overdue("report")))
    second = hand_over(beats, first, beat_schedule=overdue("report"))
    assert "the last run of report lies in the future" in caplog.text
    eventually(lambda: [record.tick for record in records(second).values()] == [None])
    third = hand_over(beats, second, 1.1 * HOUR, beat_schedule=overdue("report"))
    assert beats.sent == [(first, "task-0"), (third, "task-0")]


def test_a_refused_write_delays_the_task(beats, own_redis, caplog, monkeypatch):
    monkeypatch.setattr(_beat_ledger, "_GRACE_S", 0.2)
    options = {"interrex_url": own_redis.url, "interrex_timeout": 60, "interrex_heartbeat": 15}
    beat = beats.lead(beat_schedule=overdue("report"), **options)
    assert own_redis.call("CONFIG", "SET", "min-replicas-to-write", "1") == "+OK"
    tick_until(beat, lambda: "report is postponed" in caplog.text)
    assert beats.sent == []
    monkeypatch.undo()
    assert own_redis.call("CONFIG", "SET", "min-replicas-to-write", "0") == "+OK"
    tick_until(beat, lambda: beats.sent)
    settle(beat)
    assert beats.tasks() == ["task-0"]
    eventually(lambda: records(beat)["report"].outcome == "done")


@pytest.mark.parametrize("step", ["connect", "send"])
def test_a_beat_without_a_broker_lets_another_one_lead(beats, caplog, step):
    def refuse(*_, **__):
        raise OperationalError("no route")

    schedule = overdue("a", "b", "c", "d")
    first, second = beats.lead(beat_schedule=schedule), beats.make(beat_schedule=schedule)
    second._election.start()
    eventually(lambda: len(first._election.members()) == 2)
    if step == "connect":
        first._led._ensure_connected = refuse
    else:
        first.app.send_task = refuse
    tick_until(first, lambda: not first._led)
    assert "sending failed 3 times in a row" in caplog.text
    tick_until(second, lambda: second._led)
    settle(second)
    failed = 3 if step == "send" else 0
    assert [beat for beat, _ in beats.sent] == [second] * (4 - failed)
    assert [record.outcome for record in records(second).values()].count("failed") == failed


def test_bad_entries_cost_no_leadership(beats):
    beat = beats.lead(beat_schedule=overdue(*"abcd", args=[BeatLazyFunc(lambda: 1 / 0)]))
    term = beat._election.term
    settle(beat)
    eventually(lambda: [record.outcome for record in records(beat).values()] == ["failed"] * 4)
    assert beat._election.token.term == term


@pytest.mark.parametrize("broker_hangs", [False, True])
def test_a_signal_waits_for_a_task_that_is_recorded(beats, monkeypatch, broker_hangs):
    def end(*_):  # as beat does
        beat.close()
        raise SystemExit

    def interrupt():
        signal.raise_signal(signal.SIGTERM)
        time.sleep(3600 if broker_hangs else 0)

    monkeypatch.setattr(_beat_signals, "_PATIENCE_S", 0.05 if broker_hangs else 3600)
    schedule = overdue("report", args=[BeatLazyFunc(interrupt)])
    beat = beats.lead(beat_schedule=schedule, interrex_drain_limit=0.1 if broker_hangs else 3600)
    before = signal.signal(signal.SIGTERM, end)
    try:
        with pytest.raises(SystemExit):
            settle(beat)
    finally:
        assert signal.signal(signal.SIGTERM, before) is end
    assert beats.tasks() == ([] if broker_hangs else ["task-0"])
    assert records(beats.lead())["report"].outcome != ("done" if broker_hangs else "running")


@pytest.mark.parametrize("unset", [{}, {"interrex_namespace": None}])
def test_a_key_prefix_needs_a_name_or_a_namespace(beats, unset):
    del beats._settings["interrex_name"]
    beats.make()
    with pytest.raises(ConfigError, match=r"'staging:'.*Only one .* name, '\w{32}-beat'"):
        beats.make(broker_transport_options={"global_keyprefix": "staging:"}, **unset)


@pytest.mark.parametrize("setting", ["interrex_name", "interrex_namespace"])
def test_each_environment_with_a_key_prefix_sends_its_tasks(beats, name, setting):
    del beats._settings["interrex_name"]
    for stage in ("staging", "live"):
        own = {"broker_transport_options": {"global_keyprefix": stage}, setting: f"{stage}-{name}"}
        settle(beats.lead(main="shop", beat_schedule=overdue("report"), **own))
    assert len({beat for beat, _ in beats.sent}) == 2


BRIEF = {"interrex_heartbeat": 0.05, "interrex_timeout": 0.5}


@pytest.fixture
def quick_looks(monkeypatch):
    monkeypatch.setattr(celery, "_LOOK_UP_S", 0.05)


@pytest.mark.parametrize("has_run", [False, True])
def test_a_leader_that_is_no_beat_hands_over(beats, name, quick_looks, caplog, has_run):
    settings = {
        "beat_schedule": overdue("a", "b", last_run_at=datetime.now(UTC) - 9 * HOUR),
        **BRIEF,
    }
    if has_run:
        settle(first := beats.lead(-1.5 * HOUR, **settings))
        first.close()
        beats.sent.clear()
    with Election(name, url="memory:", heartbeat=0.05, timeout=0.5) as api:
        eventually(api.is_leader)
        settle(beat := beats.lead(**settings))
    eventually(lambda: [record.outcome for record in records(beat).values()] == ["done"] * 2)
    settle(hand_over(beats, beat, **settings))
    assert sorted(beats.tasks()) == ["task-0", "task-1"]
    assert "interrupted" not in caplog.text


@pytest.mark.parametrize("keeps_old", [True, False])
def test_a_beat_with_a_new_entry_takes_over_or_reports_the_conflict(beats, quick_looks, keeps_old):
    common = {"result_expires": 3600, **BRIEF}  # which adds an entry of Celery's own
    settle(first := beats.lead(beat_schedule=overdue("old"), **common))
    schedule = overdue("old", "new")
    if not keeps_old:
        del schedule["old"]
    second = beats.make(beat_schedule=schedule, **common)

    def both_until(look):
        eventually(lambda: look() or first.tick() or second.tick())

    if keeps_old:
        both_until(lambda: len(beats.sent) > 1)
        settle(second)
        assert beats.sent == [(first, "task-0"), (second, "task-1")]
    else:
        both_until(lambda: first._election.job_conflict and second._election.job_conflict)
        assert 'lacks "new"' in first._election.job_conflict
        assert 'lacks "old"' in second._election.job_conflict
        assert beats.sent == [(first, "task-0")]


def release(task, **fields):
    return {**overdue("kept"), **overdue(task, task=task, **fields)}


@pytest.mark.parametrize("is_due", [True, False])
def test_a_deploy_that_adds_and_removes_goes_by_the_new_beat(beats, quick_looks, caplog, is_due):
    def both_until(look):
        eventually(lambda: look() or old.tick() or new.tick())

    settle(old := beats.lead(beat_schedule=release("removed"), **BRIEF))
    fields = {} if is_due else {"last_run_at": None}
    new = beats.make(beat_schedule=release("added", **fields), **BRIEF)
    both_until(lambda: new._led and "added" in records(new))
    both_until(lambda: len(beats.sent) == 2 + is_due)
    assert beats.sent[2:] == [(new, "added")] * is_due
    assert "schedule different jobs" not in caplog.text
    old.close()
    tick_until(new, lambda: records(new).keys() == {"kept", "added"})


def test_an_old_beat_asks_for_a_removed_entry_only_if_it_stays(
    beats, quick_looks, caplog, monkeypatch
):
    old = beats.make(beat_schedule=release("removed"))
    settle(beats.lead(beat_schedule=release("added")))
    tick_until(old, lambda: "which lacks removed" in caplog.text)
    assert not old._standby._claims
    monkeypatch.setattr("interrex._celery.deploy._DEPLOY_S", 0)
    tick_until(old, lambda: old._standby._claims.keys() == {"removed"})


def test_a_beat_of_another_environment_is_no_deploy(beats, quick_looks):
    settle(beats.lead(beat_schedule=release("removed")))
    prefix = {"broker_transport_options": {"global_keyprefix": "staging:"}}
    other = beats.make(beat_schedule=release("added"), **prefix)
    tick_until(other, lambda: "added" in other._standby._claims)
    assert not other._standby._replaced


def test_a_standby_records_nothing_that_the_leading_beat_has(beats, quick_looks):
    schedule = overdue("report")
    first = beats.lead(beat_schedule=schedule)
    first._led._ensure_connected = lambda: 1 / 0
    first.tick()
    eventually(lambda: records(first))
    second = beats.make(beat_schedule=schedule)
    for _ in range(3):
        second.tick()
    first.close()
    tick_until(second, lambda: second._led)
    assert records(second)["report"].tick is None


def default_scheduler(file):
    return {"file": file, "interrex_scheduler": "celery.beat:PersistentScheduler", **BRIEF}


def test_celerys_own_entry_is_no_conflict(beats, quick_looks, tmp_path):
    common = {"result_expires": 3600}
    settle(first := beats.lead(**common, **default_scheduler(tmp_path / "a")))
    eventually(lambda: "celery.backend_cleanup" in records(first))
    second = beats.make(beat_schedule=overdue("new"), **common, **default_scheduler(tmp_path / "b"))
    eventually(lambda: (second, "task-0") in beats.sent or first.tick() or second.tick())


@pytest.mark.parametrize("is_deleted", [False, True], ids=["kept", "deleted as by 0.5"])
def test_a_removed_entry_is_not_sent_off_schedule(beats, quick_looks, is_deleted):
    settle(first := beats.lead(beat_schedule=overdue("trash")))
    old = beats.make(beat_schedule=overdue("trash"))
    tick_until(old, lambda: old._standby._recorded)
    old._election.set_priority(-1)
    new = beats.make()
    new._election.start()
    first.close()
    tick_until(new, lambda: new._led)
    settle(new)
    if is_deleted:
        new._led._ledger._forget("trash")
    eventually(lambda: ("trash" not in records(old)) == is_deleted and not old._election.value)
    tick_until(old, lambda: old._standby._check_at)
    new.close()
    tick_until(old, lambda: old._led)
    settle(old)
    assert beats.sent == [(first, "task-0")]


def test_an_added_entry_whose_record_is_lost_keeps_its_first_time(beats, quick_looks, monkeypatch):
    monkeypatch.setattr("interrex._celery.standby._ON_TIME_MS", 600_000)
    settle(old := beats.lead())
    new = beats.make(beat_schedule={"trash": {"task": "trash", "schedule": HOUR}})
    new._election.start()
    old._led._ledger._announce(new._standby._own_entries()["trash"])
    eventually(lambda: "trash" in records(new))
    tick_until(new, lambda: new._standby._check_at)
    eventually(lambda: old._led._ledger._forget("trash") or not records(new))
    due = datetime.fromtimestamp(new._standby._check_at["trash"] / 1000, UTC)
    due = max(due, datetime.now(UTC) + HOUR)
    new.app.now = lambda: due
    asked = []
    new._standby._ask = lambda once, _: asked.append(once.job)
    new.tick()
    assert asked == ["trash"]


def test_a_removed_entry_is_forgotten_after_the_last_beat_that_has_it(beats, name):
    settle(first := beats.lead(beat_schedule=overdue("trash")))
    first.close()
    new = beats.lead()
    with Election(name, url="memory:", **LASTING):
        eventually(lambda: len(new._election.members()) == 2)
        new._led.tick()
        assert new._led._ledger._removed == {"trash"}
    tick_until(new, lambda: not records(new))


def test_an_entry_that_returns_ignores_a_stale_schedule_file(beats, tmp_path):
    def entries(*names):
        return {name: {"task": name, "schedule": 3 * HOUR} for name in names}

    settings = {"interrex_scheduler": "celery.beat:PersistentScheduler", "file": tmp_path / "a"}
    settle(first := beats.lead(-5 * HOUR, beat_schedule=entries("trash"), **settings))
    first.close()
    settle(second := beats.lead(beat_schedule=entries("mail")))
    eventually(lambda: records(second).keys() == {"mail"})
    hand_over(beats, second, beat_schedule=entries("mail", "trash"), **settings)
    assert beats.sent == []


def test_a_task_that_cannot_be_sent_reaches_on_error(beats):
    seen, schedule = [], overdue("report", args=[BeatLazyFunc(lambda: 1 / 0)])
    settle(beats.lead(beat_schedule=schedule, interrex_on_error=lambda _, work: seen.append(work)))
    assert seen == [("job", "report", None)]


def test_a_missing_private_member_is_refused_at_startup(beats, monkeypatch):
    monkeypatch.delattr("celery.beat.Scheduler._do_sync")
    refused("UNSUPPORTED", beats.make, f"Celery {version('celery')} lacks", "_do_sync", "5.3 to")
