"""Overlaps and skips in made-up journals: each fault is noticed, and only its cause excuses it."""

import pytest
from journal import Line
from overlaps import judge_overlaps, runs_in, was_running, was_starting
from test_verdict import DUE, A, B, C, T, cut, line, verdict
from verdict import Verdict, judge_losses, judge_skips, reports_in

SKIPPED = "skipped, because the job is still running; so are further ticks until that run ends"


def lines(text):
    """`start:a` is a line of tick A on machine 0, `start:b` one of tick B on machine 1."""
    words = (word.split(":") for word in text.split())
    return [Line(what, *DUE["ab".index(run)], "ab".index(run)) for what, run in words]


def judged(text, writes=()):
    found = Verdict()
    judge_overlaps(found, runs_in(lines(text)), writes)
    return found


def test_runs_in_turn_are_clean_and_so_is_one_that_dies():
    assert judged("start:a end:a start:b end:b", [A, B]) == Verdict()
    assert judged("start:a wrote:a start:b end:b", [A, B]) == Verdict()


@pytest.mark.parametrize(
    ("before", "is_excused"),
    [
        ("start:a start:b", False),
        ("start:a frozen:a start:b", True),
        ("start:a frozen:b start:b", False),
        ("frozen:a start:a start:b", False),
        ("start:a start:b frozen:a", False),
        ("start:a cut:a restored:a start:b", True),
        ("cut:a start:a restored:a start:b", True),
        ("cut:a restored:a start:a start:b", False),
    ],
)
def test_an_overlap_needs_a_runner_that_was_frozen_or_cut_off_first(before, is_excused):
    found = judged(f"{before} end:a")
    assert (found.excused, found.overlaps) == (([A], []) if is_excused else ([], [A]))
    assert bool(found.violations(retry=False)) != is_excused


def test_an_excused_runner_is_aborted_and_fenced():
    thawed = "start:a frozen:a start:b wrote:b unaware:a rejected:a"
    assert judged(f"{thawed} aborted:a", [A, B]) == Verdict(excused=[A], rejected=1)
    assert judged(f"{thawed} unaware:a").violations(retry=False) == [f"1 not aborted: {[A]}"]
    assert judged(thawed, [B, A]).violations(retry=False) == [f"1 not fenced: {[A]}"]


@pytest.mark.parametrize(("frozen", "is_excused"), [(0, True), (2, False)])
def test_a_run_that_is_frozen_before_its_first_line_started_at_the_freeze(frozen, is_excused):
    journal = [Line("start", *A, 0), Line("end", *A, 0), Line("frozen", "-", 0, frozen)]
    journal += [Line("start", *C, 1), Line("start", *B, 0), Line("end", *B, 0), Line("end", *C, 1)]
    found = Verdict()
    judge_overlaps(found, runs_in(journal), [A, C, B])
    assert found == (Verdict(excused=[B], stale=[B]) if is_excused else Verdict(overlaps=[C]))


def test_a_skip_is_explained_by_a_run_that_lasted_until_its_tick():
    def ran(end_ms, successor=0, skew_ms=0):
        journal = [Line("start", *A, 0, T), Line("end", *A, 0, T + end_ms)]
        return was_running(runs_in([*journal, Line("start", *C, successor)]), B, skew_ms)

    assert ran(1200)
    assert not ran(200)
    assert not ran(200, skew_ms=2000)
    assert ran(200, successor=1, skew_ms=2000)


@pytest.mark.parametrize(
    ("log", "frozen_ms", "thawed_ms", "starts", "is_explained"),
    [
        (cut(0), 40, 2300, [], True),
        ("", 40, 2300, [], False),
        (line(0, "missed: a later tick was started first"), 40, 2300, [], False),
        (cut(0), 40, 1300, [], False),
        (cut(0), 40, None, [], False),
        (cut(0), 1500, 2300, [], False),
        (cut(0), -500, 2300, [], False),
        (cut(0), 40, 2300, [A], False),
        (cut(0), 40, 2300, [B], False),
    ],
)
def test_a_run_that_is_frozen_as_it_starts_explains_skips_until_the_thaw(
    log, frozen_ms, thawed_ms, starts, is_explained
):
    journal = [Line("frozen", "-", 0, 0, T + frozen_ms)]
    journal += [Line("start", *tick, 1) for tick in starts]
    journal += [Line("thawed", "-", 0, 0, T + thawed_ms)] if thawed_ms else []
    assert was_starting(journal, reports_in(log), C, 0) == is_explained


@pytest.mark.parametrize("machine", [0, 1])
def test_the_clock_of_a_leader_between_two_runs_explains_a_skip(machine):
    journal = [Line("start", *A, 0, T), Line("end", *A, 0, T + 200)]
    journal += [Line("start", "job01", B[1], machine), Line("start", *C, 0)]
    assert was_running(runs_in(journal), B, 2000) == (machine != 0)


@pytest.mark.parametrize("fault", ["frozen", "cut", None])
def test_only_a_fault_extends_a_run_of_the_command_to_its_exit(fault):
    journal = [Line("start", *A, 0, T), *([Line(fault, "-", 0, 0)] if fault else [])]
    journal += [Line("end", *A, 0, T + 200), Line("exit", *A, 0, T + 1200), Line("start", *C, 0)]
    assert was_running(runs_in(journal), B, 0) == bool(fault)


@pytest.mark.parametrize(
    ("log", "ledger", "is_running", "skipped"),
    [
        (line(1, SKIPPED), {}, True, [B, C]),
        (line(1, SKIPPED), {}, False, []),
        (line(2, SKIPPED), {}, True, [C]),
        (line(0, SKIPPED), {}, True, []),
        (line(1, SKIPPED, job="job01"), {}, True, []),
        ("", {"job00": (C[1], 2)}, True, [B, C]),
        ("", {"job00": (C[1], 2)}, False, []),
        ("", {"job00": (B[1], 1)}, True, [B]),
        ("", {"job00": (C[1], 1)}, True, []),
        (line(2, SKIPPED), {"job00": (C[1], 1)}, True, [B, C]),
    ],
)
def test_a_skip_needs_a_run_and_a_warning_or_the_ledger(log, ledger, is_running, skipped):
    found = verdict([A], [A], log)
    judge_skips(found, [A], reports_in(log), ledger, lambda _: is_running)
    assert (found.skipped, found.reported) == (skipped, [])
    assert found.unreported == [tick for tick in (B, C) if tick not in skipped]


@pytest.mark.parametrize(
    ("more", "count", "is_running", "is_skipped"),
    [
        ("", 1, True, True),
        (line(1, SKIPPED), 0, True, True),
        ("", 0, True, False),
        ("", 1, False, False),
        (line(1, "missed: a later tick was started first"), 1, True, False),
    ],
)
def test_a_late_process_s_doubt_is_a_loss_without_evidence_of_a_skip(
    more, count, is_running, is_skipped
):
    log = line(1, "not run: it was skipped, or a later tick was started first") + "\n" + more
    found = verdict([A, C], [A, C], log)
    judge_skips(found, [A, C], reports_in(log), {B[0]: (B[1], count)}, lambda _: is_running)
    assert (found.skipped, found.reported) == (([B], []) if is_skipped else ([], [B]))


def test_a_lossless_fault_may_cost_only_an_interrupted_tick():
    def dropped(log, first):
        found = verdict([A, C], [A, C], log)
        judge_losses(found, [range(first[1], C[1] + 1)], reports_in(log))
        return found.violations(retry=False)

    missed = line(1, "missed: a later tick was started first")
    assert dropped(missed, A) == [f"1 not run: {[B]}"]
    assert dropped(missed, C) == []
    assert dropped(cut(1), A) == []
