"""The outputs of a row's finished jobs, by which `make test-all` resumes within that row."""

import os
import pathlib
import shutil

VARIABLE = "INTERREX_JOB_RESULTS"


class JobResults:
    """Keeps nothing outside of `make test-all`."""

    def __init__(self) -> None:
        # A job may run suites of its own in another checkout, so it must not inherit this.
        self.folder = os.environ.pop(VARIABLE, "")

    def restore(self, name: str, log: pathlib.Path) -> bool:
        """Return whether the job has passed on this code; if so, `log` gets its output."""
        kept = pathlib.Path(self.folder, f"{name}.passed")
        if not self.folder or not kept.exists():
            return False
        copy(kept, log)
        return True

    def record(self, name: str, log: pathlib.Path, has_passed: bool) -> None:
        if self.folder:
            passed = pathlib.Path(self.folder, f"{name}.passed")
            passed.unlink(missing_ok=True)
            copy(log, passed if has_passed else passed.with_suffix(".failed"))


def copy(source: pathlib.Path, target: pathlib.Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def failed_jobs(folder: pathlib.Path) -> list[str]:
    """Includes those that have passed since, so that a repeat hides no intermittent failure."""
    return sorted(str(log.relative_to(folder).with_suffix("")) for log in folder.rglob("*.failed"))
