/* Keeps the voters' names, connects and hangs up as the list in force changes, and warns of a change
 * that does not complete. When a list takes effect is for majority/changes.c to decide. */
#include "medium/peers/roster.h"

#include "base/error.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct irx__voter_name {
    struct irx__voter_name *next;
    uint64_t digest;
    char text[];
} irx__voter_name;

/* ---- names ----------------------------------------------------------------------------------- */

static const char *find_name(const irx__roster *roster, uint64_t digest)
{
    const irx__voter_name *name = roster->names;
    while (name && name->digest != digest) {
        name = name->next;
    }
    return name ? name->text : NULL;
}

static bool add_name(irx__roster *roster, const char *text, irx__voters *to)
{
    const uint64_t digest = irx__name_digest(text, 0);
    const size_t size = strlen(text) + 1;
    if (!find_name(roster, digest)) {
        irx__voter_name *name = malloc(sizeof *name + size);
        if (!name) {
            return false;
        }
        name->next = roster->names;
        name->digest = digest;
        memcpy(name->text, text, size);
        roster->names = name;
    }
    to->names[to->count++] = digest;
    return true;
}

static void drop_unlisted_names(irx__roster *roster)
{
    for (irx__voter_name **link = &roster->names, *name; (name = *link);) {
        bool is_listed = false;
        for (size_t i = 0; i < roster->changes.count; i++) {
            is_listed = is_listed || irx__voters_have(&roster->changes.lists[i], name->digest);
        }
        if (is_listed) {
            link = &name->next;
        } else {
            *link = name->next;
            free(name);
        }
    }
}

const char *irx__roster_wanted(const irx__roster *roster, size_t index)
{
    const irx__voters *wanted = irx__changes_wanted(&roster->changes);
    return index < wanted->count ? find_name(roster, wanted->names[index]) : NULL;
}

int irx__roster_want(irx__roster *roster, char names[][IRX__VOTER_NAME_SIZE], int count,
                     bool is_first, irx_error *error)
{
    irx__voters voters = {0};
    drop_unlisted_names(roster);
    for (int i = 0; i < count; i++) {
        if (!add_name(roster, names[i], &voters)) {
            return irx__error_set(error, IRX_ENOMEM, "out of memory for a list of voters");
        }
    }
    if (is_first) {
        irx__changes_init(&roster->changes, &voters);
    }
    if (!irx__changes_want(&roster->changes, &voters, irx__clock_boot_ns())) {
        return irx__error_set(error, IRX_EFULL,
                              "at most %d additions and removals of voters can be incomplete at a "
                              "time: wait until the earlier ones are complete",
                              IRX_CHANGES_MAX);
    }
    return 0;
}

/* ---- parts ----------------------------------------------------------------------------------- */

static const char *name_of(const irx__part *part)
{
    return irx__peers_target_of(&part->url)->other.host;
}

void irx__roster_name_part(irx__part *part, const char *name)
{
    char *other = ((irx__peers_target *)part->url.target)->other.host;
    snprintf(other, IRX__VOTER_NAME_SIZE, "%.255s", name);
    snprintf(part->url.shown, sizeof part->url.shown, "peer %.255s", name);
    part->is_own = strcmp(name, irx__peers_target_of(&part->url)->self.host) == 0;
}

irx__part *irx__roster_find_part(irx_medium *medium, const char *name)
{
    for (int i = 0; i < medium->count; i++) {
        if (strcmp(name_of(&medium->parts[i]), name) == 0) {
            return &medium->parts[i];
        }
    }
    return NULL;
}

/* The voters are part of the saved state. Those that go leave their places to those that come. */
static void seat_voters(const irx__roster *roster, irx_medium *medium)
{
    const irx__voters voters = roster->keeper->voters = *irx__changes_in_force(&roster->changes);
    roster->keeper->changes++;
    for (int i = 0; i < medium->count && medium->own; i++) {
        irx__part *part = &medium->parts[i];
        if (!part->is_vacant && !irx__voters_have(&voters, irx__name_digest(name_of(part), 0))) {
            irx__quorum_vacate(part);
            irx__roster_name_part(part, "");
        }
    }
    for (size_t i = 0; i < voters.count && medium->own; i++) {
        const char *name = find_name(roster, voters.names[i]);
        irx__part *part = irx__roster_find_part(medium, "");
        if (name && part && !irx__roster_find_part(medium, name)) {
            irx__roster_name_part(part, name);
            irx__quorum_occupy(part);
        }
    }
}

void irx__roster_advance(irx__roster *roster, irx_medium *medium)
{
    static const irx_error stranded = {
        .code = IRX_EUNREACHABLE,
        .text = "the removed voters do not respond, and the others have no majority without them: "
                "continuing with the new list. The removed voters must stay stopped, and a value "
                "that only they had is lost"};
    static const irx_error waits = {
        .code = IRX_EUNAVAILABLE,
        .text = "a change of voters is incomplete and blocks later ones: it needs a leader and a "
                "majority of the new list that have been given the same change"};
    static const irx__majority unseated = {0};
    const irx_seat *seat = medium->server.seats.first;
    const irx__majority *m = seat ? &((const irx__quorum_seat *)seat->data)->majority : &unseated;
    const int64_t now_ns = irx__clock_boot_ns(), patience_ns = roster->keeper->silence_ns;
    irx__changes *c = &roster->changes;
    if (irx__changes_advance(c, m, now_ns, patience_ns)) {
        irx__keeper_warn(roster->keeper, IRX__CONCERN_STRANDED, &stranded);
    } else if (irx__changes_pending(c) && now_ns - c->moved_ns > 2 * patience_ns) {
        irx__keeper_warn(roster->keeper, IRX__CONCERN_CHANGE, &waits);
    }
    const bool was_changing = medium->is_changing;
    medium->is_changing = irx__changes_pending(c);
    if (!irx__voters_equal(&roster->keeper->voters, irx__changes_in_force(c))) {
        seat_voters(roster, medium);
    }
    if (was_changing && !medium->is_changing && medium->server.seats.first) {
        irx__quorum_progress(medium, medium->server.seats.first);
    }
}

/* ---- life ------------------------------------------------------------------------------------ */

bool irx__roster_begin(irx__roster *roster, irx__keeper *keeper, const irx_medium *medium)
{
    roster->keeper = keeper;
    for (int i = 0; i < medium->count; i++) {
        const irx__part *part = &medium->parts[i];
        if (!part->is_vacant && !add_name(roster, name_of(part), &keeper->voters)) {
            return false;
        }
    }
    keeper->changes++;
    irx__changes_init(&roster->changes, &keeper->voters);
    return true;
}

void irx__roster_free(irx__roster *roster)
{
    roster->changes.count = 0;
    drop_unlisted_names(roster);
}
