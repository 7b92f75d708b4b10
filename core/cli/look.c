/* The verbs that only look: members, watch. A terminal gets columns; a pipe gets lines with tabs,
 * or one JSON object each. */
#include "cli/cli.h"
#include "os/clock.h"
#include "os/libc.h"
#include "os/terminal.h"
#include "runtime/state.h"

#include <string.h>
#include <time.h>

enum { SHORT_ID = 8, LABEL_WIDTH = 28 };

/* ---- members --------------------------------------------------------------------------------- */

static const char *role_of(const irx_member_info *member)
{
    return member->candidate ? irx_role_text(member->role) : "observer";
}

int cli_members(cli_arguments *arguments)
{
    int exit_status;
    irx_election *election = cli_look(arguments, &exit_status);
    if (!election) {
        return exit_status;
    }
    irx_member_info *members;
    size_t count;
    if (irx_election_members(election, &members, &count) != 0) {
        irx_election_close(election);
        return CLI_INTERNAL;
    }
    bool columns = irx__terminal_is_present();
    for (size_t i = 0; i < count; i++) {
        char id[33];
        irx_id_print(members[i].session, id);
        if (arguments->given[CLI_JSON]) {
            irx__state_member(stdout, &members[i],
                              irx__state_priority(election, members[i].session));
            fputc('\n', stdout);
            continue;
        }
        const char *format = columns ? "%-*s  %-8s  %.*s  " : "%.*s\t%s\t%.*s\t";
        int width = columns ? LABEL_WIDTH : IRX_LABEL_MAX;
        cli_print(stdout, format, width, members[i].label, role_of(&members[i]), SHORT_ID, id);
        cli_print_foreign(members[i].meta, members[i].meta_length, false);
        fputc('\n', stdout);
    }
    irx_members_free(members);
    irx_election_close(election);
    return count > 0 ? CLI_DONE : CLI_NOT_SO;
}

/* ---- watch ----------------------------------------------------------------------------------- */

static void tell(const cli_arguments *arguments, const irx_event *event)
{
    char at[32];
    time_t now = (time_t)(irx__clock_wall_ns() / 1000000000);
    struct tm local;
    strftime(at, sizeof at, "%FT%T%z", localtime_r(&now, &local));
    bool json = arguments->given[CLI_JSON];
    if (event->kind == IRX_LEADER && json) {
        cli_print(stdout, "{\"time\":\"%s\",\"leader\":", at);
        irx__state_leader(stdout, &event->leader);
        puts("}");
    } else if (event->kind == IRX_LEADER && irx_id_none(event->leader.session)) {
        cli_print(stdout, "%s no leader\n", at);
    } else if (event->kind == IRX_LEADER) {
        cli_print(stdout, "%s %s leads, term %llu\n", at, event->leader.label,
                  (unsigned long long)event->leader.term);
    } else if (event->kind == IRX_ERROR || event->kind == IRX_WARNING) {
        cli_say_error(&event->error);
    } else if (event->kind == IRX_CONNECTED && event->connected) {
        cli_say("connected");
    }
    fflush(stdout);
}

int cli_watch(cli_arguments *arguments)
{
    int exit_status;
    irx_election *election = cli_look(arguments, &exit_status);
    if (!election) {
        return exit_status;
    }
    irx_status status;
    irx_election_status(election, &status);
    tell(arguments, &(irx_event){.kind = IRX_LEADER, .leader = status.leader});
    irx_event *event;
    bool over = false;
    while (!over && irx_election_next_event(election, &event, -1) == 0) {
        tell(arguments, event);
        over = event->kind == IRX_STOPPED;
        irx_event_free(event);
    }
    irx_election_close(election);
    return CLI_UNAVAILABLE;
}
