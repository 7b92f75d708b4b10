/* The verb locks: who holds one key of an election, or each of its keys. Like status, it names a holder
 * only after a sign of life. */
#include "features/locks/locks.h"

#include "base/json.h"
#include "cli/backends.h"
#include "os/terminal.h"
#include "runtime/state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_WIDTH = 28, LABEL_WIDTH = 28 };

typedef struct listing {
    const cli_arguments *arguments;
    const char *key; /* as typed; null: all */
    char owner[IRX_NAME_MAX + 1];
    size_t held_count;
} listing;

/* The key within an election's name, or `~` and its hash. Null if that is no lock of the owner. */
static const char *key_in(const char *name, const char *owner)
{
    static const char infix[] = ".lock.";
    const size_t length = strlen(owner);
    if (strncmp(name, owner, length) == 0 && strncmp(name + length, infix, strlen(infix)) == 0) {
        return name + length + strlen(infix);
    }
    char hashed[IRX_NAME_MAX + 1]; /* a long owner is cut to make room for the hash */
    irx__lock_name(owner, "~", hashed);
    const size_t hash_at = (size_t)(strrchr(hashed, '~') - hashed);
    return strncmp(name, hashed, hash_at + 1) == 0 ? name + hash_at : NULL;
}

static void print_lock(void *argument, const char *name, const irx_leader *holder,
                       size_t member_count)
{
    listing *l = argument;
    (void)member_count;
    if (irx_id_none(holder->session)) {
        return;
    }
    const char *key = l->key ? l->key : key_in(name, l->owner);
    if (l->arguments->given[CLI_JSON]) {
        fputs("{\"key\":", stdout);
        irx__json_text(stdout, key, strlen(key));
        fputs(",\"holder\":", stdout);
        irx__state_leader(stdout, holder);
        puts("}");
    } else if (irx__terminal_is_present()) {
        if (l->held_count == 0) {
            printf("%-*s  %-*s  TERM\n", KEY_WIDTH, "KEY", LABEL_WIDTH, "HOLDER");
        }
        printf("%-*s  %-*s  %" PRIu64 "\n", KEY_WIDTH, key, LABEL_WIDTH, holder->label,
               holder->term);
    } else {
        printf("%s\t%s\t%" PRIu64 "\n", key, holder->label, holder->term);
    }
    l->held_count++;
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
        if (key_in(all.names[i], l->owner)) {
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
    if (status == CLI_DONE) {
        status =
            chosen.out_of_memory ? CLI_INTERNAL : cli_survey(arguments, &chosen, print_lock, &l);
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
