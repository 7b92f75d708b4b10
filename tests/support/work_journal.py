"""Reads the journal of tests/recipes/probes/replica.js, for a trial and a benchmark."""

from __future__ import annotations

import pathlib
from itertools import pairwise
from typing import NamedTuple

REPLICA = pathlib.Path(__file__).absolute().parents[1] / "recipes/probes/replica.js"
KINDS = ("leader", "job", "lock", "feed", "key")
WORK = (*KINDS[:-1], *(f"key:{index}" for index in range(12)))


class Step(NamedTuple):
    at_s: float
    term: int
    label: str


class WorkJournal:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        path.touch()

    def steps(self) -> dict[str, list[Step]]:
        found: dict[str, list[Step]] = {work: [] for work in WORK}
        for work, label, term, at_s in map(str.split, self.path.read_text().split("\n")[:-1]):
            found[work].append(Step(float(at_s), int(term), label))
        return {work: sorted(steps) for work, steps in found.items()}

    def workers(self, since_s: float) -> dict[str, str | None]:
        """Who did each piece of work last; None if nobody has since then."""
        return {
            work: steps[-1].label if steps and steps[-1].at_s > since_s else None
            for work, steps in self.steps().items()
        }

    def longest_pauses(self, since_s: float) -> dict[str, float]:
        """By kind, of those that have ended since then."""
        longest = dict.fromkeys(KINDS, 0.0)
        for work, steps in self.steps().items():
            kind = work.partition(":")[0]
            for one, following in pairwise(steps):
                if following.at_s > since_s:
                    longest[kind] = max(longest[kind], following.at_s - one.at_s)
        return longest

    def overlaps(self) -> list[tuple[str, Step, Step]]:
        return [
            (work, one, following)
            for work, steps in self.steps().items()
            for one, following in pairwise(steps)
            if following.label != one.label and following.term <= one.term
        ]
