/* A sidecar that covers nothing looks like a status page, so it cannot call that a problem. */
#include "cli/sidecar.h"

#include "cli/cli.h"
#include "interrex_engine.h"
#include "os/clock.h"
#include "os/signals.h"
#include "runtime/deaths.h"

#define LOOK_NS INT64_C(1000000000)
#define LOOK_WHILE_STAYING_NS INT64_C(20000000)
#define EXPLAIN_AFTER_NS INT64_C(20000000000)
/* At the end of a grace period, Kubernetes kills the application and gives a sidecar 2 s more. */
#define STAY_NS INT64_C(1500000000)
/* It holds nothing, so it does not wait long for a store that may be silent. */
#define LEAVE_NS INT64_C(300000000)

cli_sidecar cli_sidecar_begin(irx_election *election, const char *name, bool quiet)
{
    irx__deaths_watch_all(election);
    return (cli_sidecar){
        .election = election, .name = name, .quiet = quiet, .watched_ns = irx__clock_boot_ns()};
}

/* Only a rise is logged, because a server may replace its workers all the time. */
int64_t cli_sidecar_look(cli_sidecar *sidecar, int64_t now_ns)
{
    if (sidecar->election && now_ns < sidecar->stay_until_ns) {
        return now_ns + LOOK_WHILE_STAYING_NS;
    }
    if (!sidecar->election || sidecar->quiet) {
        return IRX_NEVER;
    }
    const irx__coverage coverage = irx__deaths_coverage(sidecar->election);
    if (coverage.members > sidecar->most_watched) {
        sidecar->most_watched = coverage.members;
        cli_say("%s: watching %zu local member%s, to report a crash at once", sidecar->name,
                coverage.members, coverage.members == 1 ? "" : "s");
    }
    if (coverage.members > 0 || !coverage.can_watch) {
        sidecar->watched_ns = now_ns;
    } else if (now_ns - sidecar->watched_ns >= EXPLAIN_AFTER_NS && !sidecar->has_explained) {
        sidecar->has_explained = true;
        sidecar->most_watched = 0;
        cli_say("%s: watching no local member, which is normal for a status page. A sidecar needs "
                "the application's network, user, election name, namespace and database, and the "
                "application needs a steady lease, which is the default, and its links on",
                sidecar->name);
    }
    return now_ns + LOOK_NS;
}

/* Any other signal, or a second one, ends it at once. */
void cli_sidecar_note_signal(cli_sidecar *sidecar, int number)
{
    const bool stays = number == SIGTERM && sidecar->stay_until_ns == 0;
    sidecar->stay_until_ns = irx__clock_boot_ns() + (stays ? STAY_NS : 0);
}

int64_t cli_sidecar_deadline(const cli_sidecar *sidecar)
{
    const bool is_leaving = sidecar->election && sidecar->stay_until_ns != 0;
    return is_leaving ? sidecar->stay_until_ns + LEAVE_NS : IRX_NEVER;
}

bool cli_sidecar_stays(const cli_sidecar *sidecar, int64_t now_ns)
{
    if (!sidecar->election || now_ns >= sidecar->stay_until_ns) {
        return false;
    }
    const irx__coverage coverage = irx__deaths_coverage(sidecar->election);
    return coverage.members > 0 || coverage.has_unreported;
}
