"""What `make bench` writes into the real pages, from results that are made up here."""

import dataclasses
import inspect
import math
import pkgutil
import shutil
import subprocess
import sys
from xml.etree import ElementTree

import pytest
from pages import ROOT, with_feed

sys.path.append(str(ROOT / "bench"))

from harness import footprint, main, page, runner, turns  # noqa: E402
from harness.results import Comparison, Table  # noqa: E402
from harness.saved import Measured, Run, Saved  # noqa: E402
from harness.sections import BY_NAME, PUBLISHED, Section  # noqa: E402

RUN = Run("make bench", "2030-01-02T03:04", "`abc`", "an abacus", "Redis 1.2", False, 0.1, 1.5, 750)
ROWS = [
    Comparison("Killed", "ms", 5, "`slow`", 1250),
    Comparison("Handover", "ms", 12, "fast & co", 4),
    Comparison("Idle", "kB/s", 3, "quiet", 2),
    Comparison("An add", "µs", 6, "`add`", 5, is_overhead=True),
]


@pytest.fixture
def root(tmp_path):
    (tmp_path / page.FIGURES).parent.mkdir(parents=True)
    for path in (page.FIGURES, page.README):
        shutil.copy(ROOT / path, tmp_path / path)
    return tmp_path


@pytest.fixture
def found():
    found = {
        name: Saved(RUN, Measured([Table("Heading", ["What", "ms"], [[f"row of {name}", "7"]])]))
        for name in PUBLISHED
    }
    found["handover"].measured.comparisons = ROWS
    found["handover"].measured.floor_ms = 2.5
    found["handover"].measured.tables[0].readme = "All survive."
    return found


def write(root, found):
    page.write(root, PUBLISHED, found)
    return [(root / path).read_text() for path in (page.FIGURES, page.README, page.PICTURE)]


def test_a_run_fills_the_pages_and_keeps_their_prose(root, found):
    figures, readme, picture = write(root, found)
    assert "one run of `make bench` on 2030-01-02, at commit `abc`. It took 12.5 minutes" in figures
    assert "load average of 0.1 before and 1.5 after" in figures
    assert all(f"| row of {name} | 7 |" in figures for name in PUBLISHED)
    for text, path in ((figures, page.FIGURES), (readme, page.README)):
        assert "an abacus" in text
        assert "behind in 2 of 3" in text
        assert "adds to the cost in 1 of 1" in text
        assert page.BLOCK.sub("", text) == page.BLOCK.sub("", (ROOT / path).read_text())
    assert figures.index("| Idle |") < figures.index("What Interrex adds") < figures.index("An add")
    assert "| Killed | 5.00 ms | `slow`: 1.25 s | 0.004 |" in figures
    assert "| Handover | 12.0 ms | fast & co: 4.00 ms | **3.00** |" in figures
    assert "\n\n- All survive.\n\nMeasured in one run" in readme
    assert "|" not in page.BLOCK.search(readme)[0]
    drawn = ElementTree.fromstring(picture)
    assert f"![{drawn.findtext('{*}title')}](failover.svg)" in figures
    assert "closes after 2.50 ms" in figures
    widths = [float(bar.get("width")) for bar in drawn.findall("{*}rect")]
    expected = [math.log10(ms) / math.log10(1250) * max(widths) for ms in (5, 1250, 12, 4, 2.5)]
    assert widths == pytest.approx(expected, abs=0.1)
    assert write(root, found) == [figures, readme, picture]


def test_a_failed_or_missing_section_leaves_no_old_figures(root, found):
    write(root, found)
    found["handover"].measured = None
    del found["cost"]
    figures, readme, picture = write(root, found)
    assert "Section `handover` failed" in figures
    assert "Section `cost` was not run" in figures
    assert "row of idle" in figures
    assert "Figures are missing for `cost`, `handover`" in readme
    for stale in ("row of handover", "row of cost", "All survive", "5.00 ms", "2.50 ms"):
        assert stale not in figures + readme + picture


def test_a_rerun_and_a_quick_run_are_named(root, found):
    found["crowd"].run = dataclasses.replace(
        RUN, command="bench/run crowd", begun="2030-01-03", machine="a slide rule", quick=True
    )
    figures, readme, _ = write(root, found)
    assert "from 2 runs. The first was `make bench`" in figures
    assert "`crowd`, by `bench/run crowd` on 2030-01-03" in figures
    assert "a slide rule" in figures
    assert "in 2 runs" in readme
    assert "quick run" in figures
    assert "quick run" in readme


def test_the_cost_is_that_of_the_production_page():
    programs = footprint.programs()
    shown = programs[footprint.OURS].replace(" links: 'off',", "")
    assert shown == with_feed("Node.js").text
    assert all(("takeover" in name) == ("takeover" in it) for name, it in programs.items())


CONTENDER = """import json, os, sys
for turn, line in enumerate(sys.stdin):
    print(json.dumps([[os.getpid(), sys.argv[1], turn, *json.loads(line)]]), flush=True)
"""


def test_each_contender_has_one_process_and_its_warm_up_does_not_count():
    samples = turns.in_turns([sys.executable, "-c", CONTENDER], ["task"], turns=2, warm_up=1)
    pids = {side: samples[side][0][0] for side in turns.SIDES}
    assert pids["ours"] != pids["theirs"]
    for side, pid in pids.items():
        assert samples[side] == [[pid, side, 1, "task"], [pid, side, 2, "task"]]


def test_a_leader_that_never_came_counts_as_a_loss(root, found):
    found["handover"].measured.comparisons = [Comparison("Killed", "ms", math.inf, "other", 9)]
    figures, _, picture = write(root, found)
    assert "| Killed | never | other: 9.00 ms | **none** |" in figures
    assert "Interrex never" in picture


def test_a_section_without_markers_is_refused(root, found):
    with pytest.raises(ValueError, match="needs .*unheard-of"):
        page.write(root, [*PUBLISHED, "unheard-of"], found)
    assert (root / page.FIGURES).read_text() == (ROOT / page.FIGURES).read_text()


def test_every_section_names_a_function_that_the_runner_can_call():
    for section in BY_NAME.values():
        parameters = inspect.signature(pkgutil.resolve_name(section.function)).parameters
        assert set(parameters) - {"quick"} == {"results"}, section


SECTIONS = """import time
def good(results): results.table("Heading", ["What"], [["new"]])
def empty(results): pass
def hangs(results): time.sleep(600)
def raises(quick, results):
    good(results)
    raise RuntimeError("half done")
"""


def test_a_run_outlives_its_failing_sections(tmp_path, monkeypatch):
    (tmp_path / "made_up.py").write_text(SECTIONS)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setattr(main.environment, "versions", lambda: "none")
    monkeypatch.setattr(runner, "GRACE_S", 1)
    main.measure([[Section("unready", "made_up:good")]], "earlier", tmp_path, False)
    assert main.saved.load(tmp_path / "unready").measured
    steps = [
        [Section("raises", "made_up:raises"), Section("hangs", "made_up:hangs", 0.2)],
        [Section("unready", "made_up:good", setup=(("/bin/false",),))],
        [Section("empty", "made_up:empty"), Section("good", "made_up:good")],
    ]
    failures = main.measure(steps, "make bench", tmp_path, False)
    assert set(failures) == {"raises", "hangs", "unready", "empty"}
    assert all(main.saved.load(tmp_path / name).measured is None for name in failures)
    assert main.saved.load(tmp_path / "raises").run == main.saved.load(tmp_path / "good").run
    assert main.saved.load(tmp_path / "good").measured.tables[0].rows == [["new"]]


def test_the_servers_certificate_is_valid_without_an_openssl_configuration(tmp_path, monkeypatch):
    """Sections run without one, and client-go refuses an authority that is not marked as one."""
    monkeypatch.setenv("OPENSSL_CONF", "/dev/null")
    subprocess.run([ROOT / "tests/support/certificates", tmp_path], check=True)
    verify = ["openssl", "verify", "-x509_strict", "-CAfile", "ca.pem", "server.pem"]
    result = subprocess.run(verify, cwd=tmp_path, capture_output=True, text=True)
    assert result.stdout == "server.pem: OK\n", result.stderr
