/* What is said to many: a key per election is written, and whoever watches the namespace's news hears
 * of each writing. Decides who of this process is meant. It must never take a note for more than a
 * reason to look. */
#include "medium/etcd/internal.h"

#include <stdlib.h>
#include <string.h>

/* Before a message stand, in 32 digits each, the seat that wrote it, and the process that it is for or
 * zeros. Without a message, something has changed. */
enum { DIGITS = 32, HEAD = 2 * DIGITS };

/* In place of the seat: one member has left a large table. To older members it is a hint like any. */
static const irx_id DEPARTED = {0, 1};

static void put_note(const irx_medium *medium, const irx_seat *seat, irx_id from, irx_id to,
                     const void *bytes, size_t length, irx__etcd_txn *txn)
{
    char key[IRX__ETCD_KEY_MAX];
    char *whole = malloc(HEAD + 1 + length);
    if (!whole) {
        txn->failed = true;
        return;
    }
    irx_id_print(from, whole);
    irx_id_print(to, whole + DIGITS);
    if (length > 0) {
        memcpy(whole + HEAD, bytes, length);
    }
    irx__etcd_key(medium, "news/at/", seat->name, key);
    irx__etcd_put(txn, key, (irx__etcd_bytes){whole, HEAD + length}, 0);
    free(whole);
}

void irx__etcd_say(const irx_medium *medium, const irx_seat *seat, irx_id to, const void *bytes,
                   size_t length, irx__etcd_txn *txn)
{
    const irx__etcd_seat *mine = seat->data;
    put_note(medium, seat, mine->id, to, bytes, length, txn);
}

void irx__etcd_say_departed(const irx_medium *medium, const irx_seat *seat, irx__etcd_txn *txn)
{
    put_note(medium, seat, DEPARTED, (irx_id){0, 0}, NULL, 0, txn);
}

static void tell_seats(irx_medium *medium, const char *name, irx_id from, const char *bytes,
                       size_t length)
{
    const irx_sink *sink = &medium->server.config.sink;
    const bool departed = length == 0 && irx_id_equal(from, DEPARTED) && sink->departed;
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        irx__etcd_seat *mine = seat->data;
        const bool own_hint = length == 0 && irx_id_equal(mine->id, from);
        if (strcmp(seat->name, name) == 0 && !own_hint && (length > 0 || medium->is_up)) {
            mine->is_hinted = mine->is_hinted || length == 0;
            if (departed) {
                sink->departed(sink->owner, seat);
            } else {
                irx__server_hear(medium, seat, bytes, length);
            }
        }
    }
}

static void take_note(irx_medium *medium, const char *name, const char *bytes, size_t length)
{
    const irx_sink *sink = &medium->server.config.sink;
    irx_id from, to;
    if (length < HEAD || !irx__read_id((irx__span){bytes, DIGITS}, false, &from) ||
        !irx__read_id((irx__span){bytes + DIGITS, DIGITS}, false, &to)) {
        return;
    }
    bytes += HEAD;
    length -= HEAD;
    if (irx_id_none(to)) {
        tell_seats(medium, name, from, bytes, length);
    } else if (irx_id_equal(to, medium->process)) {
        sink->message(sink->owner, NULL, bytes, length);
    }
}

/* A beacon's key lies among the presences. The wait for its holder's lease begins with a reading. */
static void take_beacons_end(irx_medium *medium, irx_id beacon)
{
    for (irx_seat *seat = irx__server_first(medium); seat; seat = irx__server_next(medium)) {
        if (irx_id_equal(irx__etcd_beacon_to_read(seat->data), beacon) && medium->is_up) {
            irx__server_hear(medium, seat, NULL, 0);
        }
    }
}

static void take_end(irx_medium *medium, irx_id process)
{
    if (irx_id_equal(process, medium->process)) {
        irx__etcd_fail(&medium->lanes[IRX_ETCD_NEWS], IRX_EUNAVAILABLE,
                       "this process's presence key was deleted; reconnecting");
    } else {
        irx__server_gone(medium, process);
        take_beacons_end(medium, process);
    }
}

void irx__etcd_heard(irx_medium *medium, yyjson_val *event)
{
    char at[IRX__ETCD_KEY_MAX], process[IRX__ETCD_KEY_MAX];
    yyjson_val *kv = yyjson_obj_get(event, "kv");
    const bool ended = irx__span_is(irx__etcd_text(event, "type"), "DELETE");
    size_t length, size;
    char *key = irx__etcd_bytes_of(irx__etcd_text(kv, "key"), &length);
    char *value = irx__etcd_bytes_of(irx__etcd_text(kv, "value"), &size);
    irx_id id;
    irx__etcd_key(medium, "news/at/", "", at);
    irx__etcd_key(medium, "news/process/", "", process);
    if (key && value && strncmp(key, at, strlen(at)) == 0) {
        if (ended) { /* somebody had the store forget the election */
            tell_seats(medium, key + strlen(at), (irx_id){0, 0}, NULL, 0);
        } else {
            take_note(medium, key + strlen(at), value, size);
        }
    } else if (key && ended && strncmp(key, process, strlen(process)) == 0 &&
               irx__read_id((irx__span){key + strlen(process), length - strlen(process)}, false,
                            &id)) {
        take_end(medium, id);
    }
    free(key);
    free(value);
}
