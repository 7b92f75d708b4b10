/* Collects the names of a backend's elections, for list and purge. Other programs write to the same
 * backend, so whatever is no valid name is skipped. */
#include "cli/names.h"

#include "cli/backends.h"
#include "os/pattern.h"

#include <stdlib.h>
#include <string.h>

void cli_names_add(cli_names *all, const char *name)
{
    void *more = realloc(all->names, (all->count + 1) * sizeof *all->names);
    if (!more) {
        all->out_of_memory = true;
        return;
    }
    all->names = more;
    snprintf(all->names[all->count++], sizeof *all->names, "%s", name);
}

void cli_names_take(void *to, const char *text, size_t length, uint64_t unused_ms)
{
    cli_names *all = to;
    char name[IRX_NAME_MAX + 1];
    irx__settings scratch;
    irx_error error;
    snprintf(name, sizeof name, "%.*s", (int)(length <= IRX_NAME_MAX ? length : 0), text);
    if (unused_ms >= all->unused_ms && irx__option_apply(&scratch, "name", name, &error) == 0) {
        cli_names_add(all, name);
    }
}

static int compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* A backend may name an election several times. */
static void sort(cli_names *all)
{
    size_t kept = 0;
    if (all->count > 0) {
        qsort(all->names, all->count, sizeof *all->names, compare);
    }
    for (size_t i = 0; i < all->count; i++) {
        if (kept == 0 || strcmp(all->names[kept - 1], all->names[i]) != 0) {
            memmove(all->names[kept++], all->names[i], sizeof *all->names);
        }
    }
    all->count = kept;
}

bool cli_names_of_server(cli_names *all, const irx__settings *settings, const irx_url *url,
                         const irx_medium_class *class, cli_ask_names *ask)
{
    doctor d = {.settings = settings, .silent = true, .loop = ev_loop_new(EVFLAG_AUTO)};
    if (!d.loop) {
        return false;
    }
    irx_medium *medium = doctor_open(&d, class, url, settings->namespace_name);
    const irx_error *why = &d.refusals[IRX_CHANNEL_COMMAND];
    if (why->code) {
        cli_say_error(why);
    } else if (!ask(&d, medium, cli_names_take, all)) {
        all->listed = false;
    }
    doctor_close(&d, class, medium);
    ev_loop_destroy(d.loop);
    return !why->code;
}

bool cli_names_read(cli_names *all, const cli_arguments *arguments, const irx_medium_class *class,
                    const irx_url *url)
{
    const cli_backend *backend = cli_backend_of(class);
    all->listed = backend->list;
    const bool reached = !backend->list || backend->list(all, &arguments->options->settings, url);
    sort(all);
    return reached;
}

bool cli_names_have(const cli_names *all, const char *name)
{
    return all->count > 0 && bsearch(name, all->names, all->count, sizeof *all->names, compare);
}

bool cli_name_matches(const char *name, const char *const *words, int count)
{
    for (int i = 0; i < count; i++) {
        if (strcmp(words[i], name) == 0 || irx__pattern_matches(words[i], name)) {
            return true;
        }
    }
    return false;
}
