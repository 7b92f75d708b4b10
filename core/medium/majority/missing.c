/* Words the error for a missing majority: how many stores answer, and which do not. The trouble of the
 * last store alone would send an operator to one machine when several are down. */
#include "base/error.h"
#include "medium/majority/internal.h"

#include <stdio.h>
#include <string.h>

/* Leaves room for the cause in an error's text. */
enum { NAMES_SIZE = 150 };

bool irx__quorum_awaits(const irx__majority *m, int server)
{
    const irx__majority_server *s = &m->servers[server];
    return !m->decided && s->answered != m->op.id && s->failed != m->op.id;
}

/* Whole names only, as far as they fit. */
static void add_name(char names[NAMES_SIZE], const char *name)
{
    static const char more[] = "...";
    const size_t used = strlen(names);
    const bool fits = used + strlen(name) + 2 * sizeof ", " + sizeof more <= NAMES_SIZE;
    if (!strstr(names, more)) {
        snprintf(names + used, NAMES_SIZE - used, "%s%.140s", used > 0 ? ", " : "",
                 fits ? name : more);
    }
}

/* False: a majority is left. */
static bool describe(const irx_medium *medium, const bool *is_missing, bool is_certain,
                     irx_error *error)
{
    const int count = medium->count - medium->vacant;
    char names[NAMES_SIZE] = "";
    int left = count;
    for (int i = 0; i < medium->count; i++) {
        if (is_missing[i] && !medium->parts[i].is_vacant) {
            add_name(names, medium->parts[i].url.shown);
            left--;
        }
    }
    irx__error_set(error, IRX_EUNREACHABLE,
                   "no majority: %s%d of %d reachable, but %d of the %d must respond; missing: %s",
                   is_certain ? "" : "at most ", left, count, count / 2 + 1, count, names);
    return left <= count / 2;
}

/* A store that is still connecting may yet answer. A cause other than the network, such as a wrong
 * password, comes first: it is what has to be fixed. */
void irx__quorum_explain_loss(const irx_medium *medium, irx_channel channel, const irx_error *why,
                              irx_error *whole)
{
    bool is_missing[IRX_MAJORITY_SERVERS_MAX] = {false}, is_certain = true;
    for (int i = 0; i < medium->count; i++) {
        const irx__link link = medium->parts[i].links[channel];
        const bool is_hopeful = !medium->up[channel] && !medium->parts[i].has_failed[channel];
        is_missing[i] = is_hopeful ? link == IRX_LINK_CLOSED : link != IRX_LINK_UP;
        is_certain = is_certain && (is_missing[i] || link == IRX_LINK_UP);
    }
    irx_error count;
    describe(medium, is_missing, is_certain, &count);
    if (why->code != IRX_EUNREACHABLE && why->code != IRX_ETIMEOUT) {
        irx__error_set(whole, why->code, "%s; %s", why->text, count.text);
    } else if (medium->outsider) {
        irx__error_set(whole, why->code, "%s; %s (%s)", count.text, medium->outsider, why->text);
    } else {
        irx__error_set(whole, why->code, "%s (%s)", count.text, why->text);
    }
}

bool irx__quorum_explain_failure(const irx__part *part, const irx_seat *seat, irx_error *why)
{
    const irx_medium *medium = part->whole;
    const irx__majority *m = &((const irx__quorum_seat *)seat->data)->majority;
    bool is_missing[IRX_MAJORITY_SERVERS_MAX] = {false};
    for (int i = 0; i < medium->count; i++) {
        is_missing[i] = &medium->parts[i] == part || m->servers[i].failed == m->op.id;
    }
    return describe(medium, is_missing, true, why);
}

/* Of several elections, one whose operation lacks a majority is the one that ran out of time. */
void irx__quorum_explain_silence(const irx_medium *medium, irx_error *why)
{
    for (const irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        const irx__majority *m = &((const irx__quorum_seat *)seat->data)->majority;
        bool is_missing[IRX_MAJORITY_SERVERS_MAX] = {false};
        for (int i = 0; i < medium->count; i++) {
            is_missing[i] = medium->parts[i].links[IRX_CHANNEL_COMMAND] != IRX_LINK_UP ||
                            (!m->decided && m->servers[i].answered != m->op.id);
        }
        irx_error count;
        if (describe(medium, is_missing, true, &count)) {
            *why = count;
            return;
        }
    }
}
