"""Writes saved results into the figures page and the README, and draws the failovers' picture.

Only the text between `<!-- bench: NAME -->` and `<!-- /bench -->` is replaced, and all of it is.
A section without results gets a sentence that says so: its old figures must never stay.
"""

from __future__ import annotations

import math
import pathlib
import re
from collections.abc import Mapping, Sequence

from harness import picture
from harness.results import Comparison, Table, amount
from harness.saved import Run, Saved

FIGURES, README, PICTURE = "docs/reference/figures.md", "README.md", "docs/reference/failover.svg"
BLOCK = re.compile(r"<!-- bench: (\S+) -->\n.*?<!-- /bench -->", re.DOTALL)


def fill(source: str, blocks: Mapping[str, str]) -> str:
    marked = BLOCK.findall(source)
    if sorted(marked) != sorted(blocks):
        raise ValueError(f"the page has markers for {sorted(marked)}, and needs {sorted(blocks)}")
    return BLOCK.sub(
        lambda it: f"<!-- bench: {it[1]} -->\n\n{blocks[it[1]]}\n\n<!-- /bench -->", source
    )


def runs(found: Mapping[str, Saved]) -> list[tuple[Run, list[str]]]:
    """The runs that the results come from, oldest first, each with its sections."""
    by_start: dict[str, tuple[Run, list[str]]] = {}
    for name, saved in found.items():
        by_start.setdefault(saved.run.begun, (saved.run, []))[1].append(name)
    return [by_start[begun] for begun in sorted(by_start)]


def describe(run: Run) -> str:
    duration = f"{run.seconds / 60:.1f} minutes" if run.seconds >= 100 else f"{run.seconds:.0f} s"
    return (
        f"`{run.command}` on {run.begun[:10]}, at commit {run.commit}. It took {duration}, "
        f"with a load average of {run.load_before:.1f} before and {run.load_after:.1f} after."
    )


def provenance(found: Mapping[str, Saved]) -> str:
    (first, _), *later = runs(found)
    origin = f"{len(later) + 1} runs. The first was" if later else "one run of"
    lines = [f"These figures come from {origin} {describe(first)}"]
    lines += ["", f"- **Machine:** {first.machine}.", f"- **Versions:** {first.versions}."]
    for run, names in later:
        line = (
            f"- **Run separately:** {', '.join(f'`{name}`' for name in names)}, by {describe(run)}"
        )
        if (run.machine, run.versions) != (first.machine, first.versions):
            line += f" It used {run.machine}, with {run.versions}."
        lines.append(line)
    return "\n".join(lines)


def ratio(row: Comparison) -> str:
    """Bold where Interrex is behind."""
    if math.isinf(row.ours) or not 0 < row.theirs < math.inf:
        shown = "none"
    else:
        value = row.ours / row.theirs
        shown = f"{value:.2g}" if value < 0.1 else f"{value:.2f}"
    return f"**{shown}**" if row.ours > row.theirs else shown


def summary(rows: Sequence[Comparison], other: str) -> str:
    cells = [
        [
            it.scenario,
            amount(it.ours, it.unit),
            f"{it.rival}: {amount(it.theirs, it.unit)}",
            ratio(it),
        ]
        for it in rows
    ]
    return Table("", ["Scenario", "Interrex", other, "Ratio"], cells).markdown()


def count_higher(rows: Sequence[Comparison]) -> str:
    return f"{sum(it.ours > it.theirs for it in rows)} of {len(rows)}"


def highlights(shown: Sequence[Table]) -> str:
    """The README's list. Tables stand only in docs/reference/figures.md."""
    return "\n".join(f"- {it.readme}" for it in shown if it.readme)


def tables(name: str, saved: Saved | None) -> str:
    if not saved or not saved.measured:
        return f"Section `{name}` {'failed' if saved else 'was not run'}, so it has no figures."
    return "\n\n".join(f"{it.heading}:\n\n{it.markdown()}" for it in saved.measured.tables)


def write(root: pathlib.Path, names: Sequence[str], found: Mapping[str, Saved]) -> None:
    """Write the pages for the sections `names`, of which `found` has those that were run."""
    measured = {name: it.measured for name, it in found.items() if it.measured}
    compared = [row for it in measured.values() for row in it.comparisons]
    rows = [row for row in compared if not row.is_overhead]
    overheads = [row for row in compared if row.is_overhead]
    floor_ms = next((it.floor_ms for it in measured.values() if it.floor_ms), None)

    caveats = []
    if any(saved.run.quick for saved in found.values()):
        caveats.append("**This is a quick run, with too few rounds to rely on.**")
    if lacking := [f"`{name}`" for name in names if name not in measured]:
        caveats.append(f"**Figures are missing for {', '.join(lacking)}.**")
    behind = f"Interrex is behind in {count_higher(rows)}"
    adds = f"adds to the cost in {count_higher(overheads)}"
    figures = {name: tables(name, found.get(name)) for name in names}
    figures["run"] = "\n\n".join([provenance(found), *caveats])
    image = f"![{picture.caption(floor_ms)}]({pathlib.PurePath(PICTURE).name})"
    figures["summary"] = f"{summary(rows, 'Rival')}\n\n{behind} comparisons.\n\n{image}"
    figures["overheads"] = f"{summary(overheads, 'Without it')}\n\nInterrex {adds} comparisons."

    (first, _), *later = runs(found)
    origin = f"{len(later) + 1} runs" if later else "one run"
    failovers = [row for row in rows if row.unit == "ms"]
    headline = [
        highlights([table for it in measured.values() for table in it.tables]),
        f"Measured in {origin} on {first.machine}. {behind} [comparisons]({FIGURES}) with rivals. "
        f"Beside a program that runs without it, it {adds}.",
        *caveats,
    ]
    written = {
        FIGURES: fill((root / FIGURES).read_text(), figures),
        README: fill((root / README).read_text(), {"headline": "\n\n".join(headline)}),
        PICTURE: picture.draw(failovers, floor_ms),
    }
    for path, content in written.items():
        (root / path).write_text(content)
