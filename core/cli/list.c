/* The verb list: the elections of a namespace and who leads each. Like status, it names a leader only
 * after a sign of life. Many elections are watched at once, so that those waits overlap. */
#include "base/json.h"
#include "cli/backends.h"
#include "os/terminal.h"
#include "runtime/state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { BATCH = 200, HASH_DIGITS = 16, NAME_WIDTH = 28, LABEL_WIDTH = 28 };

/* A job ledger is kept in elections called NAME.cron and NAME.cron.NUMBER. A long NAME is cut, and ends in a hash. */
static bool is_job_ledger(const cli_names *all, const char *name)
{
    char owner[IRX_NAME_MAX + 1];
    snprintf(owner, sizeof owner, "%s", name);
    char *dot = strrchr(owner, '.');
    if (dot && dot[1] && strspn(dot + 1, "0123456789") == strlen(dot + 1)) {
        *dot = '\0';
        dot = strrchr(owner, '.');
    }
    if (!dot || strcmp(dot, ".cron") != 0) {
        return false;
    }
    *dot = '\0';
    dot = strrchr(owner, '.');
    const bool hashed =
        dot && strlen(dot + 1) == HASH_DIGITS && strspn(dot + 1, "0123456789abcdef") == HASH_DIGITS;
    return hashed || cli_names_have(all, owner);
}

static void print_cells(const char *name, const char *leader, const char *term, const char *members)
{
    if (irx__terminal_is_present()) {
        cli_print(stdout, "%-*s  %-*s  %-13s  %s\n", NAME_WIDTH, name, LABEL_WIDTH, leader, term,
                  members);
    } else {
        cli_print(stdout, "%s\t%s\t%s\t%s\n", name, leader, term, members);
    }
}

static void print_row(void *argument, const char *name, const irx_leader *leader,
                      irx_election *election)
{
    const size_t member_count = cli_member_count(election);
    const cli_arguments *arguments = argument;
    if (arguments->given[CLI_JSON]) {
        fputs("{\"name\":", stdout);
        irx__json_text(stdout, name, strlen(name));
        fputs(",\"leader\":", stdout);
        irx__state_leader(stdout, leader);
        cli_print(stdout, ",\"memberCount\":%zu}\n", member_count);
        return;
    }
    const bool led = !irx_id_none(leader->session);
    char term[24], members[24];
    snprintf(term, sizeof term, "%" PRIu64, leader->term);
    snprintf(members, sizeof members, "%zu", member_count);
    print_cells(name, led ? leader->label : "-", led ? term : "-", members);
}

/* One election that cannot be read does not hide the others. Returns the exit status. */
static int survey_batch(cli_arguments *arguments, char (*names)[IRX_NAME_MAX + 1], size_t count,
                        cli_report *report, void *argument)
{
    irx_election *elections[BATCH];
    cli_sighting first[BATCH];
    int worst = CLI_DONE;
    for (size_t i = 0; i < count; i++) {
        int exit_status;
        irx_options_set(arguments->options, "name", names[i]);
        elections[i] = cli_open(arguments, true, &exit_status);
        if (elections[i]) {
            first[i] = cli_sight(elections[i]);
        } else {
            worst = exit_status;
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (elections[i]) {
            irx_status status;
            cli_await_life(elections[i], first[i], &status);
            report(argument, names[i], &status.leader, elections[i]);
            irx_election_close(elections[i]);
        }
    }
    return worst;
}

int cli_survey(cli_arguments *arguments, const cli_names *chosen, cli_report *report,
               void *argument)
{
    int worst = CLI_DONE;
    for (size_t i = 0; i < chosen->count; i += BATCH) {
        const size_t left = chosen->count - i;
        const int status = survey_batch(arguments, chosen->names + i, left < BATCH ? left : BATCH,
                                        report, argument);
        worst = status ? status : worst;
    }
    return worst;
}

static int refuse(const irx_medium_class *class)
{
    const cli_backend *backend = cli_backend_of(class);
    if (backend->list_advice) {
        cli_say("%s", backend->list_advice);
    } else {
        cli_say("%s: cannot list its elections; use interrex status --name NAME",
                class->schemes[0]);
    }
    return backend->list ? CLI_UNAVAILABLE : CLI_USAGE;
}

static int print_chosen(cli_arguments *arguments, const cli_names *all)
{
    const char *const *words = (const char *const *)arguments->rest;
    const char *by_option = arguments->options->settings.name;
    const bool is_filtered = arguments->rest_count > 0 || *by_option;
    cli_names chosen = {0};
    for (size_t i = 0; i < all->count; i++) {
        const char *name = all->names[i];
        const bool matches = cli_name_matches(name, words, arguments->rest_count) ||
                             cli_name_matches(name, &by_option, 1);
        if ((matches || !is_filtered) && !is_job_ledger(all, name)) {
            cli_names_add(&chosen, name);
        }
    }
    int worst = all->out_of_memory || chosen.out_of_memory ? CLI_INTERNAL : CLI_DONE;
    if (chosen.count == 0) {
        cli_say("no election was found in the namespace %s",
                arguments->options->settings.namespace_name);
        worst = worst ? worst : CLI_NOT_SO;
    } else if (!arguments->given[CLI_JSON] && irx__terminal_is_present()) {
        print_cells("ELECTION", "LEADER", "TERM", "MEMBERS");
    }
    const int status = cli_survey(arguments, &chosen, print_row, arguments);
    free(chosen.names);
    return status ? status : worst;
}

int cli_list(cli_arguments *arguments)
{
    const irx_medium_class *class;
    irx_url url;
    if (!cli_read_url(arguments, &url, &class)) {
        return CLI_USAGE;
    }
    cli_names all = {0};
    int status = CLI_UNAVAILABLE;
    if (cli_names_read(&all, arguments, class, &url)) {
        status = all.listed ? print_chosen(arguments, &all) : refuse(class);
    }
    free(all.names);
    return status;
}
