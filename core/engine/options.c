/* Decides which numbers are safe, alone and together. The runtime has read them from text
 * before. */
#include "engine/engine.h"

#include <stdio.h>

/* The value may be shown whole, as it is a number or one of our own words. The rule names no
 * option, as irx_error says. */
static int refuse(irx_error *error, const char *option, const char *value, const char *rule)
{
    if (!error) {
        return IRX_ECONFIG;
    }
    *error = (irx_error){.code = IRX_ECONFIG, .option = option};
    snprintf(error->value, sizeof error->value, "%s", value);
    int used = snprintf(error->text, sizeof error->text, "option %s is \"%s\": ", option, value);
    error->rule = (size_t)used;
    snprintf(error->text + used, sizeof error->text - error->rule, "%s", rule);
    return IRX_ECONFIG;
}

static int refuse_number(irx_error *error, const char *option, int64_t value, const char *rule)
{
    char text[24];
    snprintf(text, sizeof text, "%lld", (long long)value);
    return refuse(error, option, text, rule);
}

int irx_engine_options_check(const irx_engine_options *o, irx_error *error)
{
    const int64_t ms = IRX__MILLISECOND_NS;
    if (o->protocol == IRX_PROTOCOL_QUORUM && o->kernel) {
        return refuse(error, "protocol", "quorum",
                      "it does not apply where the kernel prevents a second leader; use lease");
    }
#define X(NAME, name, least, most)                                                                 \
    if (o->name##_ns < (least) * ms || o->name##_ns > (most) * ms) {                               \
        return refuse_number(error, #name "_ms", o->name##_ns / ms, "it is out of range");         \
    }
    IRX_TIMES_MAP(X)
#undef X
    if (o->drift_ppm > IRX_DRIFT_MOST_PPM) {
        return refuse_number(error, "drift", o->drift_ppm, "it is out of range, in millionths");
    }
    if (o->timeout_ns < 3 * o->heartbeat_ns) {
        return refuse_number(error, "timeout_ms", o->timeout_ns / ms,
                             "it is unsafe: it must be at least three heartbeats");
    }
    if (o->stall_limit_ns > 0 && o->stall_limit_ns < o->heartbeat_ns) {
        return refuse_number(error, "stall_limit_ms", o->stall_limit_ns / ms,
                             "it must be 0 (never) or at least one heartbeat");
    }
    return 0;
}
