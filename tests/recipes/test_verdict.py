"""The verdict on made-up runs: each way of going wrong is noticed, and no other line excuses it."""

import pytest
from stalls import LIMIT_S, Check, Stall, judge_stalls
from verdict import Verdict, judge, judge_intervals, reports_in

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


STALL = Stall("job00", 0, LIMIT_S + 20)
OVERDUE = [("job-overdue", "Reports.job00")]
NAMED, UNNAMED = (["job00"], []), ([], ["job00"])


@pytest.mark.parametrize(
    ("problems", "expected"),
    [
        (OVERDUE, NAMED),
        ([("no-leader", "billing")], NAMED),
        ([("store-unreachable", "billing")], NAMED),
        ([], UNNAMED),
        ([("job-overdue", "job01")], UNNAMED),
        ([("store-lost-data", "billing")], UNNAMED),
    ],
)
def test_each_check_of_a_stall_names_the_job_its_election_or_its_store(problems, expected):
    checks = [Check(LIMIT_S, LIMIT_S + 1, OVERDUE), Check(LIMIT_S + 2, LIMIT_S + 3, problems)]
    assert judge_stalls([STALL], checks) == expected


def test_a_check_before_the_limit_or_as_the_work_resumes_is_not_judged():
    checks = [Check(LIMIT_S - 1, LIMIT_S + 1, []), Check(LIMIT_S, STALL.ended_s - 1, [])]
    assert judge_stalls([STALL], checks) == ([], [])


def test_a_long_stall_without_an_answer_is_a_violation():
    _, unnamed = judge_stalls([Stall("job00", 0, 2 * LIMIT_S)], [])
    assert Verdict(unnamed=unnamed).violations(retry=False) == ["1 stalled unnamed: ['job00']"]
