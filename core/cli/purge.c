/* The verb purge: has the store forget elections that nobody takes part in. It takes part in each for a
 * moment, as any member does, leads it and stops: so whoever lives is noticed, and the rules of leadership
 * say when a dead leader's time is over. */
#include "base/json.h"
#include "base/utf8.h"
#include "cli/backends.h"
#include "runtime/state.h"

#include <stdlib.h>
#include <string.h>

enum { WIN_MS = 10000, LOOK_MS = 20, STRIKE_MS = 300 };

typedef struct purge {
    cli_arguments *arguments;
    const char *const *words; /* names and patterns */
    int word_count;
    cli_names chosen;
    irx_election *election; /* the one at hand */
    bool refused;           /* what it asked of the store, which was told */
} purge;

/* ---- which ones ------------------------------------------------------------------------------ */

static bool is_pattern(const char *word)
{
    return word[strcspn(word, "*?[\\")] != '\0';
}

/* Finds the only name that a pattern can match. Returns false if it has a wildcard, or is too long. */
static bool unescape(const char *word, char name[IRX_NAME_MAX + 1])
{
    size_t length = 0;
    for (; *word && !strchr("*?[", *word) && length < IRX_NAME_MAX; word++) {
        word += word[0] == '\\' && word[1] != '\0';
        name[length++] = *word;
    }
    name[length] = '\0';
    return *word == '\0';
}

static int choose(purge *p, const cli_backend *backend, const cli_names *all)
{
    int status = CLI_DONE;
    for (size_t i = 0; all->listed && i < all->count; i++) {
        if (cli_name_matches(all->names[i], p->words, p->word_count)) {
            cli_names_add(&p->chosen, all->names[i]);
        }
    }
    for (int i = 0; i < p->word_count; i++) {
        bool whole = !is_pattern(p->words[i]) && all->unused_ms == 0;
        char name[IRX_NAME_MAX + 1];
        if (!all->listed && all->unused_ms == 0 && unescape(p->words[i], name)) {
            cli_names_add(&p->chosen, name);
        } else if (!all->listed && whole) {
            cli_say("an election's name has at most %d bytes", IRX_NAME_MAX);
            return CLI_USAGE;
        } else if (!backend->list) {
            cli_say("give full names, not patterns: %s", backend->list_advice);
            return CLI_USAGE;
        } else if (!all->listed) {
            cli_say("cannot list the elections (Redis needs the SCAN permission, and Redis Cluster "
                    "is not supported): give full names");
            return CLI_UNAVAILABLE;
        } else if (whole && !cli_names_have(all, p->words[i])) {
            cli_say("there is no election %s", p->words[i]);
            status = CLI_NOT_SO;
        }
    }
    return status;
}

/* ---- one after the other --------------------------------------------------------------------- */

static void print_outcome(const purge *p, const char *name, const char *became,
                          const irx_leader *leader)
{
    char text[IRX_NAME_MAX + 1];
    if (p->arguments->given[CLI_JSON]) {
        fputs("{\"name\":", stdout);
        irx__json_text(stdout, name, strlen(name));
        cli_print(stdout, ",\"state\":\"%s\",\"leader\":", became);
        irx__state_leader(stdout, leader);
        puts("}");
    } else {
        bool led = !irx_id_none(leader->session);
        snprintf(text, sizeof text, "%s", name);
        irx__make_printable(text);
        cli_print(stdout, "%s\t%s%s%s\n", text, became, led ? ", led by " : "",
                  led ? leader->label : "");
    }
    fflush(stdout);
}

/* Waits for an event; true if it was the end. What the store refuses for a moment is asked again, and a leader
 * with other settings than ours is only one that lives. */
static bool ends(purge *p, int limit_ms)
{
    irx_event *event;
    if (irx_election_next_event(p->election, &event, limit_ms) != 0) {
        return false;
    }
    bool stopped = event->kind == IRX_STOPPED;
    int code = event->kind == IRX_ERROR ? event->error.code : 0;
    if (code != 0 && code != IRX_EUNAVAILABLE && code != IRX_EMISMATCH) {
        cli_say_error(&event->error);
        p->refused = true;
    }
    irx_event_free(event);
    return stopped;
}

/* Waits until this process leads and the rows of the dead are struck, or until somebody else shows to be alive:
 * that one is then *leader. */
static void take_over(purge *p, irx_leader *leader)
{
    irx_status status;
    int unled_ms = 0;
    for (irx_election_status(p->election, &status); status.role != IRX_ROLE_LEADER;
         irx_election_status(p->election, &status)) {
        irx_leader seen = status.leader;
        if (seen.term != 0) {
            cli_look_again(p->election, &status);
        } else if (ends(p, LOOK_MS) || (unled_ms += LOOK_MS) > WIN_MS) {
            return;
        }
        if (seen.term != 0 &&
            (status.leader.term == seen.term || status.role == IRX_ROLE_STOPPED)) {
            *leader = seen;
            return;
        }
    }
    for (int waited_ms = 0; cli_member_count(p->election) != 1 && waited_ms < STRIKE_MS;
         waited_ms += LOOK_MS) {
        ends(p, LOOK_MS);
    }
}

/* Only the engine knows: somebody may have come in the last moment. */
static bool was_forgotten(irx_election *election)
{
    char *history;
    if (irx_election_history(election, &history) != 0) {
        return false;
    }
    bool forgotten = strstr(history, "the store forgot the election\n");
    irx_text_free(history);
    return forgotten;
}

static const char *forget(purge *p, irx_leader *leader)
{
    irx_status status;
    take_over(p, leader);
    irx_election_status(p->election, &status);
    bool stopped = status.role == IRX_ROLE_STOPPED; /* by itself: the leader has other settings */
    irx_election_stop(p->election);
    while (!stopped) {
        stopped = ends(p, -1);
    }
    return was_forgotten(p->election) ? "forgotten" : "kept";
}

/* Whoever died may still be listed. */
static const char *look(const purge *p, irx_leader *leader)
{
    irx_status status;
    cli_look_again(p->election, &status);
    *leader = status.leader;
    if (status.leader.term != 0) {
        return "in use";
    }
    return cli_member_count(p->election) == 0 ? "unused" : "perhaps unused";
}

static int treat(purge *p, const char *name)
{
    bool looks = p->arguments->given[CLI_DRY_RUN];
    irx_options *options = p->arguments->options;
    irx_leader leader = {0};
    int exit_status;
    irx_options_set(options, "name", name);
    irx_options_set(options, "label", "interrex purge");
    irx_options_set(options, "ephemeral", "true");
    irx_election *election = cli_open(p->arguments, looks, &exit_status);
    if (!election) {
        return exit_status;
    }
    irx_election_close(p->election); /* not before: this one shares its connection */
    p->election = election;
    const char *became = looks ? look(p, &leader) : forget(p, &leader);
    if (p->refused) {
        return CLI_UNAVAILABLE;
    }
    print_outcome(p, name, became, &leader);
    return CLI_DONE;
}

int cli_purge(cli_arguments *arguments)
{
    const char *age = arguments->given[CLI_OLDER_THAN];
    bool rest = arguments->rest_count > 0;
    char name[IRX_NAME_MAX + 1];
    const char *by_option = name;
    strcpy(name, arguments->options->settings.name);
    if (rest == (name[0] != '\0')) {
        cli_say("purge needs names or patterns: either --name NAME, or interrex purge NAME...");
        return CLI_USAGE;
    }
    const irx_medium_class *class;
    irx_url url;
    if (!cli_read_url(arguments, &url, &class)) {
        return CLI_USAGE;
    }
    const cli_backend *backend = cli_backend_of(class);
    if (!backend->can_purge) {
        cli_say("purge is not supported on %s:, where elections use little space or expire",
                class->schemes[0]);
        return CLI_USAGE;
    }
    if (age && !backend->has_last_use) {
        cli_say("--older-than is not supported on %s, which stores no timestamps",
                class->schemes[0]);
        return CLI_USAGE;
    }
    purge p = {
        .arguments = arguments,
        .words = rest ? (const char *const *)arguments->rest : &by_option,
        .word_count = rest ? arguments->rest_count : 1,
    };
    cli_names all = {.unused_ms = age ? (uint64_t)cli_time(age) : 0};
    int status =
        cli_names_read(&all, arguments, class, &url) ? choose(&p, backend, &all) : CLI_UNAVAILABLE;
    for (size_t i = 0; i < p.chosen.count && status <= CLI_NOT_SO; i++) {
        int one = treat(&p, p.chosen.names[i]);
        status = one == CLI_DONE ? status : one;
    }
    irx_election_close(p.election);
    free(all.names);
    free(p.chosen.names);
    return all.out_of_memory || p.chosen.out_of_memory ? CLI_INTERNAL : status;
}
