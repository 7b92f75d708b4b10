/* Decides whether a poll shows nothing but a beat. It checks neither the epoch nor the server's role:
 * the renewal did, every claim does, and a beat can only postpone a claim. Everything else must be
 * left to scripts/read.lua. */
#include "medium/redis/poll.h"

#include "medium/redis/value.h"
#include "medium/server/record.h"

#include <stdio.h>
#include <string.h>

/* The other fields change only with the session or the term. The value's index comes after its term,
 * as irx__read_field requires. */
static const irx__field POLLED[] = {
    IRX__FIELD_SESSION, IRX__FIELD_TERM,          IRX__FIELD_BEAT,
    IRX__FIELD_PROCESS, IRX__FIELD_PRESENCE_SEEN, IRX__FIELD_LIST,
    IRX__FIELD_HOLD,    IRX__FIELD_VALUE_TERM,    IRX__FIELD_VALUE_INDEX,
};
enum { FIELDS = sizeof POLLED / sizeof *POLLED, BEAT_FIELDS = 3, HEAD = 2 };

void irx__redis_send_poll(irx__redis_connection *connection, irx__redis_request *request,
                          const char *key, bool beat_only)
{
    const size_t count = beat_only ? BEAT_FIELDS : FIELDS;
    const char *words[HEAD + FIELDS] = {"HMGET", key};
    size_t lengths[HEAD + FIELDS] = {strlen(words[0]), strlen(key)};
    for (size_t i = 0; i < count; i++) {
        words[HEAD + i] = irx__field_names[POLLED[i]];
        lengths[HEAD + i] = strlen(words[HEAD + i]);
    }
    request->paired = !beat_only;
    irx__redis_send(connection, request, (int)(HEAD + count), words, lengths);
    if (!beat_only) {
        char members[IRX_REDIS_KEY_MAX + 8];
        snprintf(members, sizeof members, "%s:members", key);
        irx__redis_say(connection, NULL, (const char *const[]){"HGET", members, "#version", NULL});
    }
}

static bool is_only_renewed(const irx_record *found, const irx_record *copy)
{
    return found->beat > copy->beat && irx_id_equal(found->process, copy->process) &&
           found->presence_seen == copy->presence_seen && found->list == copy->list &&
           found->hold_ns == copy->hold_ns && found->value.term == copy->value.term &&
           found->value.index == copy->value.index;
}

bool irx__redis_read_poll(const redisReply *fields, const redisReply *version, const irx_seat *seat,
                          uint64_t *beat)
{
    const irx__redis_seat *mine = seat->data;
    const irx_record *copy = &mine->last.record;
    const size_t count = version ? FIELDS : BEAT_FIELDS;
    irx_record found = {0};
    if (!mine->known || !irx__redis_is_array(fields, count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!irx__read_field(POLLED[i], irx__redis_text(fields->element[i]), &found)) {
            return false;
        }
    }
    *beat = found.beat;
    if (!irx_id_equal(found.session, copy->session) || found.term != copy->term) {
        return false;
    }
    if (!version) {
        return found.beat >= copy->beat;
    }
    const char *known = irx__redis_table_version(seat);
    return known[0] != '\0' && irx__redis_text_is(version, known) && is_only_renewed(&found, copy);
}
