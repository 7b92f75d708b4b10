/* Finds an election's feeds among the handles of this process, for its status page. Looking at a feed
 * must not count as a sign of life of the thread that runs it. */
#include "base/url_shown.h"
#include "features/features.h"
#include "features/feeds/feed_report.h"
#include "runtime/fork.h"

#include <stdlib.h>
#include <string.h>

typedef struct feed {
    char name[IRX_NAME_MAX + 1];
    irx_leader owner;
    irx__feed_report report;
} feed;

/* Null for a stranger. A feed's own election lists that feed, so that an observer can show it. */
static const char *name_of(const irx_election *e, const irx_election *parent)
{
    if (e == parent) {
        const char *infix = strstr(irx__view_of(e)->settings.name, IRX__FEED_INFIX);
        return infix ? infix + strlen(IRX__FEED_INFIX) : NULL;
    }
    const char *name =
        irx__feed_name_in(irx__view_of(e)->settings.name, irx__view_of(parent)->settings.name);
    return name && irx__election_is_beside(e, parent) ? name : NULL;
}

void irx__feeds_each(const irx_election *parent,
                     void (*visit)(void *argument, irx_election *election, const char *name),
                     void *argument)
{
    for (irx_election *e = irx__runtime_state.handles; e; e = irx__view_of(e)->next_handle) {
        const char *name = name_of(e, parent);
        if (name) {
            visit(argument, e, name);
        }
    }
}

static bool has(const feed *all, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(all[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool note(irx_election *e, const char *name, feed *f)
{
    irx_status status;
    irx__status_read(e, &status);
    snprintf(f->name, sizeof f->name, "%s", name);
    f->owner = status.leader;
    return status.role != IRX_ROLE_STOPPED && irx__feed_report_read(e, &f->report);
}

static feed *note_all(const irx_election *parent, size_t *count)
{
    irx__runtime *runtime = &irx__runtime_state;
    pthread_mutex_lock(&runtime->lock);
    size_t room = 0;
    for (const irx_election *e = runtime->handles; e; e = irx__view_of(e)->next_handle) {
        room += name_of(e, parent) ? 1 : 0;
    }
    feed *all = room > 0 ? calloc(room, sizeof *all) : NULL;
    *count = 0;
    for (irx_election *e = runtime->handles; all && e; e = irx__view_of(e)->next_handle) {
        const char *name = name_of(e, parent);
        if (name && !has(all, *count, name) && note(e, name, &all[*count])) {
            ++*count;
        }
    }
    pthread_mutex_unlock(&runtime->lock);
    return all;
}

static int failing_first(const void *first, const void *second)
{
    const feed *a = first, *b = second;
    const int order = b->report.is_failing - a->report.is_failing;
    return order != 0 ? order : strcmp(a->name, b->name);
}

/* A position can be the URL of a next page, with an access token in it. The result is to be freed. */
static char *mask(irx__position *position)
{
    if (position->kind != IRX__POSITION_TEXT) {
        return NULL;
    }
    char *shown = irx__url_masked_copy(position->text);
    position->text = shown ? shown : "***";
    position->length = strlen(position->text);
    return shown;
}

static void print_masked(FILE *to, const feed *f)
{
    irx__feed_report report = f->report;
    char *stored = mask(&report.position), *failed = mask(&report.error_position);
    report.remedy = NULL; /* the page shows no store's URL */
    irx__feed_report_print(to, f->name, &f->owner, &report);
    free(stored);
    free(failed);
}

size_t irx__feeds_print(FILE *to, const irx_election *parent, size_t most)
{
    size_t count;
    feed *all = note_all(parent, &count);
    if (count > 0) {
        qsort(all, count, sizeof *all, failing_first);
    }
    fputc('[', to);
    for (size_t i = 0; i < count; i++) {
        if (i < most) {
            fputs(i == 0 ? "{" : ",{", to);
            print_masked(to, &all[i]);
            fputc('}', to);
        }
        irx__feed_report_free(&all[i].report);
    }
    fputc(']', to);
    free(all);
    return count;
}
