"""Draws the history of a fail-over as the picture in README: green is who leads.

`make picture` records a new history first; after a change here alone, run this file.
"""

import json
import pathlib
import re

HISTORY = pathlib.Path(__file__).absolute().with_name("history.json")
README = HISTORY.parent.parent.parent / "README.md"
PICTURE = README.parent / "docs/failover.svg"

# Pixels: where time begins and ends, the middle of the first lane, from one to the next, a bar.
LEFT, RIGHT, FIRST, LANE, BAR = 80, 710, 46, 34, 22

PAGE = """<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 720 {height}" role="img">
  <title>{title}</title>
  <style>
    text {{ font: 13px system-ui, sans-serif; fill: #59636e }}
    circle {{ fill: #59636e }}
    line {{ stroke: #c0c7ce }}
    rect {{ fill: #1a7f37 }}
    .in {{ fill: #fff }}
    .gap {{ fill: #cf222e; stroke: #cf222e }}
    text.gap {{ stroke: none; font-weight: 600; text-anchor: middle }}
    .tick {{ text-anchor: middle }}
    @media (prefers-color-scheme: dark) {{
      text {{ fill: #9198a1 }}
      circle {{ fill: #9198a1 }}
      line {{ stroke: #3d444d }}
      rect {{ fill: #238636 }}
      .gap {{ fill: #f85149; stroke: #f85149 }}
    }}
  </style>
{shapes}
</svg>
"""


def find(history: list[dict], what: str) -> dict:
    """Return the last event that begins so."""
    return next(event for event in reversed(history) if event["what"].startswith(what))


def caption(history: list[dict]) -> str:
    """Return the history in words, for those who can't see the picture."""
    killed, successor = find(history, "killed"), find(history, "leads")
    third = find(history, f"follows {successor['who']}")
    return (
        f"Timeline of a failover on Redis: {killed['who']} leads and is killed; "
        f"{successor['ms']} ms later {successor['who']} leads, and {third['who']} follows it"
    )


def draw(history: list[dict]) -> str:
    """Return the SVG of a history: the leader is killed, another one leads, a third hears of it."""
    killed, successor = find(history, "killed"), find(history, "leads")
    heard = find(history, f"follows {successor['who']}")
    gap = successor["ms"]
    begin, end = -gap, 2.5 * gap
    shapes: list[str] = []

    def x(ms: float) -> float:
        return round(LEFT + (RIGHT - LEFT) * (ms - begin) / (end - begin), 1)

    def line(x1: float, y1: float, x2: float, y2: float, kind: str = "") -> None:
        shapes.append(f'<line x1="{x1}" y1="{y1}" x2="{x2}" y2="{y2}"{kind}/>')

    def text(x: float, y: float, words: str, kind: str = "") -> None:
        shapes.append(f'<text x="{x}" y="{y}"{kind}>{words}</text>')

    def bar(x1: float, x2: float, y: float) -> None:
        width = round(x2 - x1, 1)
        shapes.append(f'<rect x="{x1}" y="{y - BAR / 2:g}" width="{width}" height="{BAR}" rx="3"/>')
        text(x1 + 8, y + 4, "leads", ' class="in"')

    members = sorted({event["who"] for event in history})
    lanes = {who: FIRST + LANE * place for place, who in enumerate(members)}
    bottom = FIRST + LANE * len(members) - LANE // 2 + 4
    text(0, 18, "on Redis")
    for who, y in lanes.items():
        text(0, y + 4, who)
        line(LEFT, y, x(0) if who == killed["who"] else RIGHT, y)

    bar(LEFT, x(0), lanes[killed["who"]])
    text(x(0) + 8, lanes[killed["who"]] + 4, "killed")
    bar(x(gap), RIGHT, lanes[successor["who"]])
    shapes.append(f'<circle cx="{x(heard["ms"])}" cy="{lanes[heard["who"]]}" r="3.5"/>')
    text(x(heard["ms"]) + 8, lanes[heard["who"]] - 6, heard["what"])

    for ms in (0, gap):
        line(x(ms), 22, x(ms), bottom, ' class="gap" stroke-dasharray="2 3"')
    text((x(0) + x(gap)) / 2, 18, f"{gap} ms without a leader", ' class="gap"')

    step = next(s for s in (1, 2, 5, 10, 20, 50, 100, 200, 500, 1000) if (end - begin) / s < 8)
    line(LEFT, bottom, RIGHT, bottom)
    for ms in range(-int(gap // step) * step, int(end) + 1, step):
        text(x(ms), bottom + 16, f"{ms} ms" if ms else "0", ' class="tick"')
    shapes = [f"  {shape}" for shape in shapes]
    return PAGE.format(height=bottom + 24, title=caption(history), shapes="\n".join(shapes))


def write(history: list[dict]) -> None:
    """Renew the picture, and what README says in its place."""
    PICTURE.write_text(draw(history))
    image = f"![{caption(history)}](docs/failover.svg)"
    README.write_text(re.sub(r"!\[[^]]*\]\(docs/failover\.svg\)", image, README.read_text()))


if __name__ == "__main__":
    write(json.loads(HISTORY.read_text()))
