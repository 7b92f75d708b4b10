/* Asks for a record's beat, and decides whether the reply is about the leadership that is known. It
 * checks neither the epoch nor the server's role, so it must never report anything but a beat: that
 * can only postpone a claim. */
#include "medium/redis/glance.h"

#include "medium/redis/value.h"
#include "medium/server/record.h"

enum { SESSION, TERM, BEAT, FIELDS };

void irx__redis_send_glance(irx__redis_connection *connection, irx__redis_request *request,
                            const char *key)
{
    irx__redis_say(connection, request,
                   (const char *const[]){"HMGET", key, "session", "term", "beat", NULL});
}

bool irx__redis_read_glance(const redisReply *reply, const irx_record *copy, uint64_t *beat)
{
    irx_id session;
    uint64_t term;
    return irx__redis_is_array(reply, FIELDS) &&
           irx__read_id(irx__redis_text(reply->element[SESSION]), false, &session) &&
           irx__read_exact_number(irx__redis_text(reply->element[TERM]), IRX__NUMBER_MAX, &term) &&
           irx__read_exact_number(irx__redis_text(reply->element[BEAT]), IRX__NUMBER_MAX, beat) &&
           irx_id_equal(session, copy->session) && term == copy->term && *beat >= copy->beat;
}
