/* What is heard on the connection for presence: a channel of this process, and one per election,
 * whose LISTENs follow the seats that come and go. Decides which seats a notification is for, and
 * nothing about its meaning; it must never let through what is not of the form that we say. */
#include "base/base64.h"
#include "base/error.h"
#include "medium/postgres/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `LISTEN "…";`, the longer `UNLISTEN "…";`, or the lock. */
enum { CLAUSE_MAX = IRX_PG_CHANNEL_MAX + 32 };

/* ---- ears ------------------------------------------------------------------------------------ */

static void name_channel(const irx_medium *medium, irx__pg_ear *ear)
{
    irx__pg_election_channel(medium->ledger_oid, ear->name, ear->channel);
}

/* Without a seat it is kept only until the server has been told. */
static void free_unused(irx_medium *medium)
{
    for (irx__pg_ear *ear = medium->ears.first, *next; ear; ear = next) {
        next = ear->next;
        if (ear->seats == 0 && !ear->listens && ear->asked == IRX_PG_ASKED_NOTHING) {
            IRX__QUEUE_REMOVE(&medium->ears, ear);
            free(ear);
        }
    }
}

irx__pg_ear *irx__pg_ear_open(irx_medium *medium, const char *name)
{
    irx__pg_ear *ear = medium->ears.first;
    while (ear && strcmp(ear->name, name) != 0) {
        ear = ear->next;
    }
    if (!ear) {
        ear = calloc(1, sizeof *ear);
        if (!ear) {
            return NULL;
        }
        snprintf(ear->name, sizeof ear->name, "%s", name);
        name_channel(medium, ear);
        IRX__QUEUE_PREPEND(&medium->ears, ear);
    }
    ear->seats++;
    irx__pg_later(medium);
    return ear;
}

void irx__pg_ear_close(irx_medium *medium, irx__pg_ear *ear)
{
    if (--ear->seats == 0) {
        irx__pg_table_forget(&ear->table);
    }
    free_unused(medium);
    irx__pg_later(medium);
}

void irx__pg_ears_rename(irx_medium *medium)
{
    for (irx__pg_ear *ear = medium->ears.first; ear; ear = ear->next) {
        name_channel(medium, ear);
        ear->listens = false;
        ear->asked = IRX_PG_ASKED_NOTHING; /* whatever is under way is about the old name */
    }
    irx__pg_later(medium);
}

void irx__pg_ears_forget(irx_medium *medium)
{
    for (irx__pg_ear *ear = medium->ears.first; ear; ear = ear->next) {
        ear->listens = false;
        ear->asked = IRX_PG_ASKED_NOTHING;
    }
    free_unused(medium);
}

void irx__pg_ears_free(irx_medium *medium)
{
    for (irx__pg_ear *ear = medium->ears.first, *next; ear; ear = next) {
        next = ear->next;
        free(ear);
    }
}

/* ---- listening ------------------------------------------------------------------------------- */

static irx__pg_asked due(const irx__pg_ear *ear)
{
    if (ear->asked != IRX_PG_ASKED_NOTHING || ear->listens == (ear->seats > 0)) {
        return IRX_PG_ASKED_NOTHING;
    }
    return ear->listens ? IRX_PG_ASKED_UNLISTEN : IRX_PG_ASKED_LISTEN;
}

/* One clause for every ear where something is due, behind `begin`; false where there is none, or no
 * memory, which fails the connection. */
static bool say_due(irx_medium *medium, const char *begin)
{
    irx__pg_connection *connection = irx__pg_presence(medium);
    size_t count = 0;
    size_t room;
    size_t used;
    char *text;

    for (const irx__pg_ear *ear = medium->ears.first; ear; ear = ear->next) {
        count += due(ear) != IRX_PG_ASKED_NOTHING;
    }
    if (count == 0 && begin[0] == '\0') {
        return false;
    }
    room = strlen(begin) + count * CLAUSE_MAX + 1;
    text = malloc(room);
    if (!text) {
        irx_error error;
        irx__error_set(&error, IRX_ENOMEM, "%.160s: out of memory",
                       medium->server.config.url->shown);
        irx__pg_fail(connection, &error);
        return false;
    }
    used = (size_t)snprintf(text, room, "%s", begin);
    for (irx__pg_ear *ear = medium->ears.first; ear; ear = ear->next) {
        irx__pg_asked what = due(ear);
        if (what != IRX_PG_ASKED_NOTHING) {
            ear->asked = what;
            used +=
                (size_t)snprintf(text + used, room - used, "%s \"%s\";",
                                 what == IRX_PG_ASKED_LISTEN ? "LISTEN" : "UNLISTEN", ear->channel);
        }
    }
    irx__pg_say(connection, text);
    free(text);
    return true;
}

void irx__pg_listen_all(irx_medium *medium)
{
    char own[IRX_PG_CHANNEL_MAX];
    char begin[2 * CLAUSE_MAX];

    medium->process = irx__random_id();
    irx__pg_process_channel(medium->process, own);
    irx__pg_ears_forget(medium);
    snprintf(begin, sizeof begin, "SELECT pg_advisory_lock(%lld); LISTEN \"%s\";",
             (long long)irx__pg_process_key(medium->process), own);
    say_due(medium, begin);
}

void irx__pg_listen(irx_medium *medium)
{
    const irx__pg_connection *connection = irx__pg_presence(medium);
    if (connection->state == IRX_PG_READY && !connection->busy) {
        say_due(medium, "");
    }
}

/* Pushes before a LISTEN were lost: listen, then read. */
static void hint_new(irx_medium *medium)
{
    uint64_t serial = irx__pg_presence(medium)->serial;
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        if (irx__pg_seat_of(seat)->ear->news) {
            irx__server_hear(medium, seat, "", 0);
            if (irx__pg_presence(medium)->serial != serial) {
                return;
            }
        }
    }
}

void irx__pg_listening(irx_medium *medium, bool first)
{
    for (irx__pg_ear *ear = medium->ears.first; ear; ear = ear->next) {
        ear->news = ear->asked == IRX_PG_ASKED_LISTEN;
        if (ear->asked != IRX_PG_ASKED_NOTHING) {
            ear->listens = ear->asked == IRX_PG_ASKED_LISTEN;
            ear->asked = IRX_PG_ASKED_NOTHING;
        }
    }
    free_unused(medium);
    irx__pg_later(medium); /* more may have become due meanwhile */
    if (!first) {
        hint_new(medium);
    }
}

/* ---- hearing --------------------------------------------------------------------------------- */

static void tell_seats(irx_medium *medium, const char *channel, const void *bytes, size_t length)
{
    uint64_t serial = irx__pg_presence(medium)->serial;
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        if (strcmp(irx__pg_seat_of(seat)->ear->channel, channel) == 0) {
            irx__server_hear(medium, seat, bytes, length);
            if (irx__pg_presence(medium)->serial != serial) {
                return;
            }
        }
    }
}

void irx__pg_heard(irx_medium *medium, const char *channel, const char *payload)
{
    const irx_sink *sink = &medium->server.config.sink;
    unsigned char bytes[IRX_PG_PAYLOAD_MAX];
    char own[IRX_PG_CHANNEL_MAX];
    size_t length;

    if (!irx__base64_decode(payload, bytes, sizeof bytes, &length)) {
        return; /* nobody of ours says so */
    }
    irx__pg_process_channel(medium->process, own);
    if (strcmp(channel, own) != 0) {
        tell_seats(medium, channel, bytes, length);
    } else if (length > 0) {
        sink->message(sink->owner, NULL, bytes, length);
    }
}
