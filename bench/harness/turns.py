"""Contenders that take turns, each in a process of its own.

In a shared process, each would collect the other's garbage. The turns let both meet the same load
on the machine.
"""

from __future__ import annotations

import contextlib
import json
import subprocess
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from harness.results import percentile

SIDES = ("ours", "theirs")
Samples = dict[str, list[float]]  # by side


@contextlib.contextmanager
def contender(*command: object) -> Iterator[Callable[..., Any]]:
    """Yield a function that gives the process a task, and returns its answer."""
    words = [str(word) for word in command]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as child:

        def ask(*task: object) -> Any:
            assert child.stdout
            print(json.dumps(task), file=child.stdin, flush=True)
            if not (answer := child.stdout.readline()):
                raise RuntimeError(f"{' '.join(words)} ended during {task}")
            return json.loads(answer)

        try:
            yield ask
        except BaseException:
            child.kill()  # it may be stuck in a task, and so never see the end of its input
            raise


def in_turns(
    command: Sequence[object], task: Sequence[object], turns: int = 5, warm_up: int = 1
) -> Samples:
    """Run `command SIDE` for each side. It answers the task with a list of samples."""
    samples: Samples = {side: [] for side in SIDES}
    with contextlib.ExitStack() as stack:
        sides = {side: stack.enter_context(contender(*command, side)) for side in SIDES}
        for turn in range(-warm_up, turns):
            for side, ask in sides.items():
                answer = ask(*task)
                if turn >= 0:
                    samples[side] += answer
    return samples


def medians(samples: Samples) -> tuple[float, float]:
    return percentile(samples["ours"], 0.5), percentile(samples["theirs"], 0.5)
