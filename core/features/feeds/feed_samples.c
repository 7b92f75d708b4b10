/* Turns the report of a feed into gauges. samples.c names them. */
#include "features/feeds/feed_samples.h"

#include "features/feeds/feed_report.h"

#include <math.h>
#include <stdlib.h>

/* A text of digits counts, because drivers return a bigint column as one. */
static double number_of(const irx__position *position)
{
    if (position->kind == IRX__POSITION_NUMBER) {
        return (double)position->number;
    }
    const bool is_integer =
        position->text && irx__position_is_integer(position->text, position->length);
    const double number = is_integer ? strtod(position->text, NULL) : NAN;
    return fabs(number) < HUGE_VAL ? number : NAN;
}

static double seconds_of(int64_t at_ms)
{
    return at_ms > 0 ? (double)at_ms / 1e3 : NAN;
}

irx__feed_samples irx__feed_samples_take(irx_election *election, const irx_leader *owner)
{
    irx__feed_report report;
    if (!irx__feed_report_read(election, &report) || !report.document) {
        return (irx__feed_samples){NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN};
    }
    const int64_t lag_ms = irx__feed_lag_ms(&report, owner);
    const irx__feed_samples samples = {
        .position = number_of(&report.position),
        .progress = seconds_of(report.progress_at_ms),
        .error = seconds_of(report.error_at_ms),
        .failing = report.is_failing,
        .full = report.is_full,
        .stopped = report.has_events ? (double)report.is_stopped : NAN,
        .hung = report.has_events ? (double)report.is_hung : NAN,
        .lag = lag_ms >= 0 ? (double)lag_ms / 1e3 : NAN,
        .events = report.has_events ? (double)report.events : NAN,
    };
    irx__feed_report_free(&report);
    return samples;
}
