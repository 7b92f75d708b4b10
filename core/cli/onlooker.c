/* Looks at an election without taking part in it. The store is asked a few times a second. Nothing is
 * written there but what names the store itself, if no election was ever held in it. */
#include "cli/backends.h"
#include "os/clock.h"
#include "runtime/state.h"

#include <stdlib.h>
#include <string.h>

enum { LOOK_MS = 20, SETTLE_MS = 700, ID_DIGITS = 32 };

/* Whatever goes wrong before the first answer goes wrong now, and somebody waits at a terminal. */
int cli_await_answer(const cli_arguments *arguments, irx_election *election)
{
    irx_event *event;
    irx_error error = {0};
    bool started = false;
    int wait_ms = -1;
    while (!started && wait_ms != 0 && irx_election_next_event(election, &event, wait_ms) == 0) {
        started = event->kind == IRX_STARTED;
        if (event->kind == IRX_ERROR) {
            error = event->error;
            wait_ms = (int)(cli_grace_ns(arguments, error.code) / 1000000);
        } else if (event->kind == IRX_WARNING) {
            cli_say_error(&event->error);
        }
        irx_event_free(event);
    }
    if (!started) {
        cli_say_error(&error);
    }
    return started ? CLI_DONE : CLI_UNAVAILABLE;
}

bool cli_make(const char *url, const irx_options *options, irx_election **election)
{
    irx_error error;
    if (irx_election_open(election, url, options, &error) != 0) {
        cli_say_error(&error);
        return false;
    }
    if (irx_election_receive(*election, "", "", 0) == IRX_EUNSUPPORTED) {
        return true;
    }
    cli_say("host: needs a transport from the application, which this command does not have");
    irx_election_close(*election);
    return false;
}

irx_election *cli_open(cli_arguments *arguments, bool hidden, int *exit_status)
{
    irx_options_set(arguments->options, "hidden", hidden ? "true" : "false");
    if (hidden) {
        irx_options_set(arguments->options, "profile", "swift");
    }
    /* These hold the ledger by a lease, and swift's would end before a distant store answers. */
    const bool writes = arguments->given[CLI_PAUSE] || arguments->given[CLI_RESUME] ||
                        arguments->given[CLI_ABORT] || arguments->given[CLI_RESET];
    const bool is_unhurried = cli_is_unhurried(arguments);
    if ((is_unhurried || writes) && arguments->options->settings.timeout_ms == 0) {
        irx_options_set(arguments->options, "timeout_ms", is_unhurried ? "6000" : "3000");
    }
    irx_options_set(arguments->options, "create_table", "false");
    irx_options_set(arguments->options, "start_timeout_ms", "10000");
    irx_election *election;
    char *guest = cli_url_of_guest(arguments);
    const bool made = cli_make(guest ? guest : cli_url(arguments), arguments->options, &election);
    free(guest);
    if (!made) {
        *exit_status = CLI_USAGE;
        return NULL;
    }
    irx_election_start(election);
    *exit_status = cli_await_answer(arguments, election);
    if (*exit_status == CLI_DONE) {
        return election;
    }
    irx_election_close(election);
    return NULL;
}

/* Of several stores the first answers may be from before a change and from after it: they name nobody. The
 * third reading, half a second later, has heard all of them. */
static void await_leader(irx_election *election)
{
    int64_t until_ns = irx__clock_boot_ns() + INT64_C(1000000) * SETTLE_MS;
    irx_status status;
    irx_event *event;
    int left_ms = SETTLE_MS;
    irx_election_status(election, &status);
    while (irx_id_none(status.leader.session) && left_ms > 0 &&
           irx_election_next_event(election, &event, left_ms) == 0) {
        irx_event_free(event);
        irx_election_status(election, &status);
        left_ms = (int)((until_ns - irx__clock_boot_ns()) / 1000000);
    }
}

irx_election *cli_look(cli_arguments *arguments, int *exit_status)
{
    irx_election *election = cli_open(arguments, true, exit_status);
    const irx_medium_class *class;
    irx_url url;
    if (election && cli_read_url(arguments, &url, &class) &&
        class->guarantee_safe == IRX_GUARANTEE_MAJORITY) {
        await_leader(election);
    }
    return election;
}

bool cli_has_row(irx_election *election, irx_id session)
{
    irx_member_info *members = NULL;
    size_t count = 0, at = 0;
    irx_election_members(election, &members, &count);
    while (at < count && !irx_id_equal(members[at].session, session)) {
        at++;
    }
    irx_members_free(members);
    return at < count;
}

size_t cli_member_count(irx_election *election)
{
    irx_member_info *members;
    size_t count = 0;
    if (irx_election_members(election, &members, &count) == 0) {
        irx_members_free(members);
    }
    return count;
}

cli_sighting cli_sight(irx_election *election)
{
    irx_status status;
    irx_election_status(election, &status);
    return (cli_sighting){status.leader.term, irx__state_renewed_ns(election)};
}

/* What the first reading shows may be what a dead leader left. */
void cli_await_life(irx_election *election, cli_sighting first, irx_status *status)
{
    irx_election_status(election, status);
    if (status->guarantee == IRX_GUARANTEE_KERNEL &&
        !cli_has_row(election, status->leader.session)) {
        status->leader = (irx_leader){0};
    }
    while (status->guarantee != IRX_GUARANTEE_KERNEL && !irx_id_none(status->leader.session) &&
           status->leader.term == first.term) {
        irx_event *event;
        const bool renewed = irx__state_renewed_ns(election) != first.renewed_ns;
        if (irx_election_next_event(election, &event, renewed ? 0 : LOOK_MS) == 0) {
            irx_event_free(event);
        }
        irx_election_status(election, status);
        if (renewed) {
            return;
        }
    }
}

void cli_look_again(irx_election *election, irx_status *status)
{
    cli_await_life(election, cli_sight(election), status);
}

static bool is_meant(const irx_member_info *member, const char *word)
{
    char id[ID_DIGITS + 1];
    size_t length = strlen(word);
    irx_id_print(member->session, id);
    return strcmp(member->label, word) == 0 || (length >= 4 && strncmp(id, word, length) == 0);
}

bool cli_find_member(irx_election *election, const char *word, irx_member_info *found)
{
    irx_member_info *members;
    size_t count, matches = 0;
    if (irx_election_members(election, &members, &count) != 0) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (is_meant(&members[i], word)) {
            *found = members[i];
            found->meta = NULL;
            matches++;
        }
    }
    irx_members_free(members);
    if (matches != 1) {
        cli_say(matches == 0 ? "no member is named %s; interrex members lists them"
                             : "several members are named %s: give a prefix of the member's id",
                word);
    }
    return matches == 1;
}
