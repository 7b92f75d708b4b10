"""Draws each failover time beside its rival's, on a logarithmic axis, for the figures page."""

from __future__ import annotations

import html
import math
from collections.abc import Sequence

from harness.results import Comparison, amount

# Pixels: where the axis begins and ends, the top of the first pair of bars, the next, a bar.
LEFT, RIGHT, TOP, PAIR, BAR = 270, 590, 30, 36, 13

PAGE = """<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 850 {height}" role="img">
  <title>{title}</title>
  <style>
    text {{ font: 12px system-ui, sans-serif; fill: #59636e }}
    line {{ stroke: #8c959f; stroke-opacity: 0.3 }}
    .ours {{ fill: #1a7f37 }}
    rect.theirs {{ fill: #8c959f }}
    .tick {{ text-anchor: middle }}
    @media (prefers-color-scheme: dark) {{
      text {{ fill: #9198a1 }}
      .ours {{ fill: #3fb950 }}
    }}
  </style>
{shapes}
</svg>
"""


def caption(floor_ms: float | None) -> str:
    floor = f"; a killed process's socket closes after {amount(floor_ms, 'ms')}" if floor_ms else ""
    return f"Median failover times of Interrex and its rivals, on a logarithmic scale{floor}"


def draw(rows: Sequence[Comparison], floor_ms: float | None) -> str:
    times = [ms for row in rows for ms in (row.ours, row.theirs)] + [floor_ms or 1]
    finite = [ms for ms in times if ms < math.inf]
    low, high = math.ceil(math.log10(min(finite))) - 1, math.log10(max(finite))
    bottom = TOP + PAIR * len(rows)
    shapes = []

    def x(ms: float) -> float:
        return round(LEFT + (RIGHT - LEFT) * (math.log10(ms) - low) / (high - low), 1)

    def text(left: float, y: float, words: str, kind: str) -> None:
        plain = html.escape(words.replace("`", ""), quote=False)
        shapes.append(f'<text x="{left:g}" y="{y}" class="{kind}">{plain}</text>')

    def bar(y: float, ms: float, who: str, kind: str) -> None:
        right = x(ms) if ms < math.inf else RIGHT
        size = f'width="{right - LEFT:.1f}" height="{BAR}"'
        shapes.append(f'<rect x="{LEFT}" y="{y}" {size} class="{kind}"/>')
        text(right + 6, y + BAR - 2, f"{who} {amount(ms, 'ms')}", kind)

    for power in range(low, math.floor(high) + 1):
        ms = 10.0**power
        shapes.append(f'<line x1="{x(ms)}" y1="0" x2="{x(ms)}" y2="{bottom}"/>')
        text(x(ms), bottom + 16, f"{ms:g} ms" if ms < 1000 else f"{ms / 1000:g} s", "tick")
    for number, row in enumerate(rows):
        y = TOP + PAIR * number
        text(0, y + BAR + 4, row.scenario, "scenario")
        bar(y, row.ours, "Interrex", "ours")
        bar(y + BAR + 1, row.theirs, row.rival, "theirs")
    if floor_ms:
        text(0, BAR + 3, "Floor: killed Node.js process", "scenario")
        bar(5, floor_ms, "socket closes after", "theirs")
    drawn = "\n".join(f"  {shape}" for shape in shapes)
    return PAGE.format(height=bottom + 24, title=caption(floor_ms), shapes=drawn)
