/* The verb locks: who holds one key of an election, or each of its keys. Like status, it names a holder
 * only after a sign of life. */
#include "features/locks/locks.h"

#include "cli/backends.h"
#include "cli/lock_holder.h"
#include "cli/lock_keys.h"
#include "os/clock.h"
#include "os/terminal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_WIDTH = 28, LABEL_WIDTH = 28, AGE_SIZE = 32 };

typedef struct listing {
    const cli_arguments *arguments;
    const char *key; /* as typed; null: all */
    char owner[IRX_NAME_MAX + 1];
    size_t held_count;
    int64_t notes_until_ns;
} listing;

static const char *age_text(int64_t since_ms, char text[AGE_SIZE])
{
    if (since_ms == 0) {
        return "-";
    }
    const int64_t age_s = (irx__clock_wall_ns() / 1000000 - since_ms) / 1000;
    if (age_s < 120) {
        snprintf(text, AGE_SIZE, "%" PRId64 " s", age_s > 0 ? age_s : 0);
    } else if (age_s < 7200) {
        snprintf(text, AGE_SIZE, "%" PRId64 " min", age_s / 60);
    } else {
        snprintf(text, AGE_SIZE, "%" PRId64 " h", age_s / 3600);
    }
    return text;
}

static void print_lock(void *argument, const char *name, const irx_leader *holder,
                       irx_election *lock)
{
    listing *l = argument;
    if (irx_id_none(holder->session)) {
        return;
    }
    const irx__lock_note note = cli_lock_await_note(lock, holder, &l->notes_until_ns);
    const char *key = l->key ? l->key : cli_lock_key_of(name, l->owner, &note);
    if (l->arguments->given[CLI_JSON]) {
        irx__lock_print(stdout, key, holder, note.since_ms);
        fputc('\n', stdout);
    } else if (irx__terminal_is_present()) {
        char age[AGE_SIZE];
        if (l->held_count == 0) {
            cli_print(stdout, "%-*s  %-*s  %-7s  TERM\n", KEY_WIDTH, "KEY", LABEL_WIDTH, "HOLDER",
                      "AGE");
        }
        cli_print(stdout, "%-*s  %-*s  %-7s  %" PRIu64 "\n", KEY_WIDTH, key, LABEL_WIDTH,
                  holder->label, age_text(note.since_ms, age), holder->term);
    } else { /* scripts read exactly these three fields */
        cli_print(stdout, "%s\t%s\t%" PRIu64 "\n", key, holder->label, holder->term);
    }
    l->held_count++;
}

static int release(listing *l, cli_arguments *arguments, const cli_names *chosen)
{
    for (size_t i = 0; i < chosen->count; i++) {
        const int status = cli_lock_release(arguments, chosen->names[i], l->owner, l->key);
        if (status != CLI_NOT_SO) {
            l->held_count++;
            return status;
        }
    }
    return CLI_DONE;
}

/* These two return the exit status. */
static int choose_one(const listing *l, cli_names *chosen)
{
    irx_error error;
    if (irx__tick_check_text("lock's key", l->key, &error) != 0) {
        cli_say_error(&error);
        return CLI_USAGE;
    }
    char name[IRX_NAME_MAX + 1];
    irx__lock_name(l->owner, l->key, name);
    cli_names_add(chosen, name);
    /* It may also be a hash, as the listing prints it. */
    char *hash = strrchr(name, '~');
    if (l->key[0] == '~' && strlen(l->key) == strlen(hash) &&
        strspn(l->key + 1, "0123456789abcdef") == strlen(hash) - 1) {
        memcpy(hash, l->key, strlen(hash) + 1);
        cli_names_add(chosen, name);
    }
    return CLI_DONE;
}

static int choose_all(const listing *l, const irx_medium_class *class, const irx_url *url,
                      cli_names *chosen)
{
    cli_names all = {0};
    int status = cli_names_read(&all, l->arguments, class, url) ? CLI_DONE : CLI_UNAVAILABLE;
    if (status == CLI_DONE && !all.listed) {
        cli_say("the backend did not list its locks; ask for one: interrex locks --name NAME KEY");
        status = cli_backend_of(class)->list ? CLI_UNAVAILABLE : CLI_USAGE;
    }
    for (size_t i = 0; i < all.count; i++) {
        if (cli_lock_key_in(all.names[i], l->owner)) {
            cli_names_add(chosen, all.names[i]);
        }
    }
    free(all.names);
    return all.out_of_memory ? CLI_INTERNAL : status;
}

int cli_locks(cli_arguments *arguments)
{
    listing l = {.arguments = arguments, .key = arguments->rest[0]};
    snprintf(l.owner, sizeof l.owner, "%s", arguments->options->settings.name);
    if (!*l.owner) {
        cli_say("--name is missing: it is required to identify the election");
        return CLI_USAGE;
    }
    const bool releases = arguments->given[CLI_RELEASE];
    if (releases && !l.key) {
        cli_say("--release needs a key: interrex locks --name NAME --release KEY");
        return CLI_USAGE;
    }
    if (!releases && arguments->given[CLI_WAIT]) {
        cli_say("--wait needs --release");
        return CLI_USAGE;
    }
    const irx_medium_class *class;
    irx_url url;
    irx_error error;
    if (!cli_read_url(arguments, &url, &class)) {
        return CLI_USAGE;
    }
    if (irx__locks_check_backend(class, &error) != 0) {
        cli_say_error(&error);
        return CLI_USAGE;
    }
    cli_names chosen = {0};
    int status = l.key ? choose_one(&l, &chosen) : choose_all(&l, class, &url, &chosen);
    if (chosen.out_of_memory) {
        status = CLI_INTERNAL;
    } else if (status == CLI_DONE) {
        status = releases ? release(&l, arguments, &chosen)
                          : cli_survey(arguments, &chosen, print_lock, &l);
    }
    free(chosen.names);
    if (status == CLI_DONE && l.held_count == 0) {
        cli_say("nobody holds %s lock of %s", l.key ? "that" : "a", l.owner);
        if (l.key && strchr(l.key, '*')) {
            cli_say("a key is not a pattern; leave it out to list all held locks");
        }
        return CLI_NOT_SO;
    }
    return status;
}
