/* Decides whether a poll shows only a renewal. It checks neither the epoch nor the server's role: the
 * renewal did, and so does every claim. Everything else, an unchanged beat included, must be left to
 * scripts/read.lua. */
#include "medium/redis/poll.h"

#include "medium/redis/value.h"
#include "medium/server/record.h"

#include <stdio.h>
#include <string.h>

/* The other fields change only with the session or the term. The value's index comes after its term,
 * as irx__read_field requires. */
static const irx__field POLLED[] = {
    IRX__FIELD_SESSION,       IRX__FIELD_TERM, IRX__FIELD_PROCESS,
    IRX__FIELD_PRESENCE_SEEN, IRX__FIELD_LIST, IRX__FIELD_VALUE_TERM,
    IRX__FIELD_VALUE_INDEX,   IRX__FIELD_HOLD, IRX__FIELD_BEAT,
};
enum { FIELDS = sizeof POLLED / sizeof *POLLED, HEAD = 2 };

bool irx__redis_is_poll(const irx_seat *seat, const irx_op *op, int64_t now_ns)
{
    const irx__redis_seat *mine = seat->data;
    const irx_record *record = &mine->last.record;
    const bool has_waited =
        seat->timeout_ns > 0 && now_ns - mine->asked_ns >= seat->timeout_ns / 20 * 17;
    return op->kind == IRX_OP_READ && has_waited && !mine->hinted &&
           irx_id_equal(record->epoch, op->epoch) && !irx_id_none(record->session) &&
           !irx_id_equal(record->session, op->session);
}

void irx__redis_send_poll(irx__redis_connection *connection, irx__redis_request *request,
                          const char *key)
{
    char members[IRX_REDIS_KEY_MAX + 8];
    const char *words[HEAD + FIELDS] = {"HMGET", key};
    size_t lengths[HEAD + FIELDS] = {strlen(words[0]), strlen(key)};
    for (size_t i = 0; i < FIELDS; i++) {
        words[HEAD + i] = irx__field_names[POLLED[i]];
        lengths[HEAD + i] = strlen(words[HEAD + i]);
    }
    snprintf(members, sizeof members, "%s:members", key);
    request->paired = true;
    irx__redis_send(connection, request, HEAD + FIELDS, words, lengths);
    irx__redis_say(connection, NULL, (const char *const[]){"HGET", members, "#version", NULL});
}

bool irx__redis_read_poll(const redisReply *fields, const redisReply *version,
                          const irx__redis_seat *mine, uint64_t *beat)
{
    const irx_record *copy = &mine->last.record;
    irx_record found = {0};
    if (!mine->known || mine->table->version[0] == '\0' ||
        !irx__redis_text_is(version, mine->table->version) ||
        !irx__redis_is_array(fields, FIELDS)) {
        return false;
    }
    for (size_t i = 0; i < FIELDS; i++) {
        if (!irx__read_field(POLLED[i], irx__redis_text(fields->element[i]), &found)) {
            return false;
        }
    }
    *beat = found.beat;
    return found.beat > copy->beat && irx_id_equal(found.session, copy->session) &&
           found.term == copy->term && irx_id_equal(found.process, copy->process) &&
           found.presence_seen == copy->presence_seen && found.list == copy->list &&
           found.hold_ns == copy->hold_ns && found.value.term == copy->value.term &&
           found.value.index == copy->value.index;
}
