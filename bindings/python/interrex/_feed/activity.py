"""Tells from what a source does whether its feed has caught up, is behind, or hangs."""

from __future__ import annotations

from collections.abc import Callable

from interrex._feed.report import Report
from interrex._feed.state import now_ms
from interrex._interrex import now

_HUNG_S = 30.0
_SETTLED_S = 1.0  # a source that reports progress and then fails at once has not recovered


class Activity:
    def __init__(
        self, report: Report, progress_timeout: float | None, forget_failures: Callable[[], None]
    ) -> None:
        self.fails_slowly = False  # a silence is then no sign of a recovery
        self._report = report
        self._hung_after = max(_HUNG_S, progress_timeout or 0.0)
        self._forget_failures = forget_failures
        self._has_reported = False  # on this instance; the report also knows of earlier owners
        self._idle_ms: int | None = None  # when it had nothing more, unless an item has followed
        self._started_at = self._heard_at = 0.0

    def note_start(self) -> None:
        self._started_at = self._heard_at = now()
        self._idle_ms = None

    def note_item(self) -> None:
        self._idle_ms = None

    def note_report(self) -> None:
        """Note that the source has called ``leadership.progress()``, in any thread."""
        self._has_reported = True
        self.note_idle()

    def note_idle(self) -> None:
        self._idle_ms, self._heard_at = now_ms(), now()

    def note_events(self, at_ms: int | None) -> None:
        """Note that a batch has moved the position, to an event of that time."""
        # The silence was a lack of events, so this release's source may no longer report.
        if now() - self._heard_at >= self._hung_after:
            self._report.note(reports_idleness=self._has_reported)
        self._heard_at = now()
        self._report.note(lag_ms=at_ms and max(now_ms() - at_ms, 0), complete_ms=at_ms)
        self._report.note_recovery()
        self._forget_failures()

    def note_end(self, had_events: bool) -> None:
        """Note that the source has returned."""
        if not had_events or self._idle_ms:
            self._report.note_caught_up(now_ms())
        self._report.note_recovery()

    def review(self, is_full: bool) -> None:
        """Update the report, now that all that the source has yielded is stored."""
        if is_full:  # it is not being read
            self._heard_at = now()
        if self._has_reported:
            self._report.note(reports_idleness=True)
        is_silent = now() - self._heard_at >= self._hung_after
        if is_full or is_silent:
            self._report.forget_attempts()
        if is_silent:
            if self._report.state.reports_idleness:
                self._report.note_hang(self._hung_after)
            else:
                self._report.note(lag_ms=None)
                if not self.fails_slowly:  # a source that never reports cannot show it otherwise
                    self._report.note_recovery()
        elif self._idle_ms:
            self._report.note_caught_up(self._idle_ms)
            if now() - self._started_at >= _SETTLED_S:
                self._report.note_recovery()
            if self._heard_at - self._started_at >= _SETTLED_S:
                self._forget_failures()
