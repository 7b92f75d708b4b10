/* The texts and lists that replies are made of, and the error about one that is not ours. It must
 * never put more of a foreign text into an error than a short printable piece. */
#include "medium/redis/value.h"

#include "base/error.h"

bool irx__redis_is_text(const redisReply *reply)
{
    return reply && (reply->type == REDIS_REPLY_STRING || reply->type == REDIS_REPLY_STATUS) &&
           reply->str;
}

bool irx__redis_is_array(const redisReply *reply, size_t at_least)
{
    if (!reply || reply->type != REDIS_REPLY_ARRAY || reply->elements < at_least) {
        return false;
    }
    for (size_t i = 0; i < reply->elements; i++) {
        if (!reply->element[i]) {
            return false;
        }
    }
    return true;
}

irx__span irx__redis_text(const redisReply *reply)
{
    return irx__redis_is_text(reply) ? (irx__span){reply->str, reply->len} : (irx__span){NULL, 0};
}

bool irx__redis_text_is(const redisReply *reply, const char *text)
{
    return irx__span_is(irx__redis_text(reply), text);
}

int irx__redis_foreign(irx_error *error, const char *key, const char *field,
                       const redisReply *found)
{
    char shown[IRX__SHOWN_MAX];
    if (!irx__redis_is_text(found)) {
        return irx__error_set(error, IRX_EFOREIGN,
                              "key \"%.180s\" is not an Interrex record: it has no field "
                              "\"%.40s\"; use another namespace, or remove the key",
                              key, field);
    }
    irx__show(irx__redis_text(found), shown);
    return irx__error_set(error, IRX_EFOREIGN,
                          "key \"%.180s\" is not an Interrex record: its field \"%.40s\" is "
                          "\"%s\"; use another namespace, or remove the key",
                          key, field, shown);
}
