"""The verdict on made-up runs: each way of going wrong is noticed, and no other line excuses it."""

import pytest
from verdict import judge, judge_intervals, reports_in

T = 1_800_000_000_000  # 2027-01-15T08:00:00Z
A, B, C = DUE = [("job00", T + n * 1000) for n in range(3)]


def line(second, what, job="job00"):
    return f'job "{job}": tick 2027-01-15T08:00:{second:02}Z was {what}\n'


def cut(second, attempt=1):
    return line(second, f"interrupted: a:1 stopped or lost leadership before attempt {attempt} f")


def verdict(starts, ends, log="", retry=False):
    return judge(DUE, starts, ends, reports_in(log), retry)


def test_each_tick_once_is_clean():
    assert verdict(DUE, DUE).ticks == 3
    assert verdict(DUE, DUE).violations(retry=True) == []


def test_a_second_start_is_a_double_unless_it_retries_an_interrupted_attempt():
    assert verdict([*DUE, B], DUE, cut(1)).doubled == [B]
    assert verdict([*DUE, B], DUE, retry=True).doubled == [B]
    assert verdict([*DUE, B], DUE, cut(1), retry=True).doubled == []
    assert verdict([*DUE, B, B], DUE, cut(1) * 2, retry=True).doubled == [B]


@pytest.mark.parametrize(
    ("log", "covers"),
    [
        ("", False),
        (line(1, "not run within 60000 ms: there is no leader"), True),
        (line(1, "missed: a later tick was started first", job="job01"), False),
        (line(0, "missed: a later tick was started first"), False),
        (line(0, "missed, as were any others before 2027-01-15T08:00:01Z: no"), False),
        (line(0, "missed, as were any others up to 2027-01-15T08:00:01Z: no"), True),
        (line(0, "missed, as were any others before 2027-01-15T08:00:02Z: no"), True),
        (line("01.893", "missed, as were any others before 2027-01-15T08:00:02Z: no"), True),
        (line("02.001", "missed, as were any others before 2027-01-15T08:00:03Z: no"), False),
    ],
)
def test_a_report_names_the_job_and_covers_the_tick(log, covers):
    found = verdict([A, C], [A, C], log)
    assert (found.reported, found.unreported) == (([B], []) if covers else ([], [B]))


def test_a_run_without_an_end_needs_a_report_and_with_retry_an_end():
    assert verdict(DUE, [A, C]).unreported == [B]
    assert verdict(DUE, [A, C], cut(1)).violations(retry=False) == []
    for starts in (DUE, [A, C]):
        found = verdict(starts, [A, C], cut(1), retry=True)
        assert found.violations(retry=True) == [f"1 unfinished: {[B]}"]


def test_overlapping_runs_are_reported_as_a_range_of_interrupted_ticks():
    others = "as were any others before 2027-01-15T08:00:02Z that were still running: a:1 stopped"
    log = line(0, f"interrupted, {others}")
    assert verdict(DUE, [], log).unreported == [C]
    assert verdict(DUE, [C], line(0, f"missed, {others}")).unreported == [A, B]
    assert verdict(DUE, [C], line(0, f"interrupted, {others}", job="job01")).unreported == [A, B]
    assert verdict(DUE, [C], log, retry=True).violations(retry=True) == [f"2 unfinished: {[A, B]}"]


def intervals(times, log=""):
    return judge_intervals(["job00"], T, T + 9000, [("job00", T + ms) for ms in times], log)


def test_an_interval_may_drift_but_not_shrink_or_skip():
    assert intervals([0, 1000, 2900]).violations(retry=False) == []
    assert intervals([0, 1000, 1900]).doubled == [("job00", T + 1900)]
    assert intervals([0, 2500]).unreported == [B]
    assert intervals([0, 2500], cut(1)).reported == [B]
    gap = "beat: job00 missed ticks from 2027-01-15T08:00:01+00:00 on"
    assert intervals([0, 3500], gap).reported == [B, C]
    assert intervals([0, 3500, 6000], gap).unreported == [("job00", T + 4500)]
