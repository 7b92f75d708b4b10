"""The public signatures agree with the one definition of a job's options."""

import dataclasses
import inspect
import math

import pytest

from interrex import Election, aio
from interrex._jobs.options import JobOptions, job_options, schedule_options
from interrex._once import Overlap


@pytest.mark.parametrize("kind", [Election, aio.Election])
@pytest.mark.parametrize(
    ("method", "own"), [("run_once", {"next"}), ("every", {"catch_up", "jitter", "time_zone"})]
)
def test_a_method_has_every_option_with_its_default(kind, method, own):
    parameters = inspect.signature(getattr(kind, method)).parameters.values()
    defaults = {it.name: it.default for it in parameters if it.default is not it.empty}
    if method == "every":
        options = schedule_options({**defaults, "retry": False})
        assert JobOptions(**options) == JobOptions(overlap=Overlap.PREFER_WAIT)
    else:
        options = job_options(defaults)
        assert JobOptions(**options) == JobOptions()
    assert defaults.keys() - options.keys() == own


def test_a_manual_run_takes_a_new_option_from_the_definition():
    @dataclasses.dataclass(frozen=True, kw_only=True)
    class Extended(JobOptions):
        weight: int = 0
        factor: int = dataclasses.field(default=0, metadata={"manual": 0})

    manual = Extended(attempts=3, time_limit=9, weight=1, factor=2).for_manual_run()
    assert manual == Extended(overlap=Overlap.PREFER_WAIT, grace=math.inf, time_limit=9, weight=1)
