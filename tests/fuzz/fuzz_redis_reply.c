/* Whatever bytes a server sends, reading them must not crash, leak or read past an end, and what is
 * taken for good must be good. */
#include "medium/redis/error.h"
#include "medium/redis/place.h"
#include "medium/redis/reply.h"
#include "medium/redis/table.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static void must(bool good)
{
    if (!good) {
        abort();
    }
}

/* By join number, then by session. */
static bool in_order(const irx_member *a, const irx_member *b)
{
    if (a->join != b->join) {
        return a->join < b->join;
    }
    if (a->session.hi != b->session.hi) {
        return a->session.hi < b->session.hi;
    }
    return a->session.lo <= b->session.lo;
}

static void count(void *argument, irx_id process)
{
    (void)process;
    ++*(unsigned *)argument;
}

static void check_record(const irx_record *record)
{
    must(record->format >= 1);
    must(record->term < UINT64_C(1) << 53 && record->beat < UINT64_C(1) << 53);
    must(record->list < UINT64_C(1) << 53);
    must(record->voter_count <= IRX_VOTERS_MAX);
    if (record->format > IRX_FORMAT) {
        return;
    }
    must((record->value.term == 0) == (record->value.index == 0));
    for (uint32_t i = 0; i < record->voter_count; i++) {
        must(!irx_id_none(record->voters[i]));
        for (uint32_t k = 0; k < i; k++) {
            must(!irx_id_equal(record->voters[i], record->voters[k]));
        }
    }
}

/* Looks at every byte that is said to be there. */
static unsigned sum(const char *bytes, size_t length)
{
    unsigned all = 0;
    for (size_t i = 0; i < length; i++) {
        all += (unsigned char)bytes[i];
    }
    return all;
}

static void check_answer(const irx__answer *answer)
{
    size_t metas = 0;

    must(answer->result.status <= IRX_RESULT_EPOCH);
    if (answer->result.has_record) {
        check_record(&answer->result.record);
    }
    must(answer->member_count <= IRX_REDIS_MEMBERS_MAX);
    for (size_t i = 0; i < answer->member_count; i++) {
        const irx_member *member = &answer->members[i];
        must(memchr(member->label, '\0', sizeof member->label));
        must(i == 0 || in_order(&answer->members[i - 1], member));
        must(member->meta_length <= IRX_META_MAX);
        metas += member->meta_length;
        if (member->meta_length > 0) {
            sum(answer->metas + member->meta_at, member->meta_length);
        }
    }
    must((metas == 0) || answer->metas);
    must(!answer->has_value || (answer->result.has_record && answer->result.record.value.term > 0 &&
                                answer->value_length <= IRX_VALUE_MAX));
    if (answer->has_value) {
        sum(answer->value, answer->value_length);
    }
}

static void read_brief(const redisReply *reply, irx_op_kind kind)
{
    irx__redis_brief brief;
    irx_error error = {0};
    int code = irx__redis_read_brief(reply, kind, &brief, &error);
    must(code == 0 || (code == error.code && strlen(error.text) > 0));
    must(brief.beat < UINT64_C(1) << 53);
    must(!brief.has_beat || kind == IRX_OP_READ);
    must(!brief.presence_seen || kind == IRX_OP_RENEW);
    must(code != 0 || kind != IRX_OP_PUBLISH);
}

/* A failure leaves the rows alone, and a success leaves them well-formed. */
static void update_table(irx__redis_table *table, const redisReply *reply, irx__answer *answer)
{
    irx_error error = {0};
    const irx__shared_table *before = table->rows;
    int code = irx__redis_table_update(table, reply, answer, &error);
    must(!answer->has_members && !answer->members && !answer->metas);
    if (code != 0) {
        must(code == error.code && strlen(error.text) > 0 && table->rows == before);
        return;
    }
    must(strcmp(table->version, answer->version) == 0);
    check_answer(&(irx__answer){.members = table->rows->rows,
                                .member_count = table->rows->count,
                                .metas = table->rows->metas});
}

static void read_answer(const redisReply *reply, irx__redis_table *table)
{
    irx__answer answer;
    irx_error error = {0};
    int code = irx__redis_read_answer(reply, "interrex:{fuzz}", &answer, &error);
    must(code == 0 || (code == error.code && strlen(error.text) > 0));
    if (code == 0) {
        check_answer(&answer);
        if (answer.version[0] != '\0') {
            update_table(table, reply, &answer);
        }
    } else {
        must(!answer.has_members && !answer.has_value && !answer.members && !answer.metas &&
             !answer.value);
    }
    irx__answer_free(&answer);
}

static void read_pushed(const redisReply *reply)
{
    irx__redis_push push;
    if (!irx__redis_read_push(reply, &push)) {
        return;
    }
    must(!push.said || !push.subscribed);
    must(!push.channel == !(push.said || push.subscribed));
    if (push.channel) {
        sum(push.channel->str, push.channel->len);
    }
    if (push.said) {
        sum(push.bytes, push.length);
    }
}

static void check_place(void *argument, const irx__place *place)
{
    (void)argument;
    must(place->port > 0);
    must(place->host[0] != '\0' && memchr(place->host, '\0', sizeof place->host));
    for (const char *at = place->host; *at; at++) {
        must((unsigned char)*at > ' ' && *at != 0x7f);
    }
}

static void read_places(const redisReply *reply)
{
    const irx__place by = {"host", 1};
    irx__place to;
    if (irx__place_moved(reply, &by, &to)) {
        must(reply->type == REDIS_REPLY_ERROR);
        check_place(NULL, &to);
    }
    irx__place_nodes(reply, check_place, NULL);
}

static void read_one(const redisReply *reply, irx__redis_table *table)
{
    irx__redis_greeting greeting;
    irx_error error;
    irx__redis_meaning meaning = IRX_REDIS_UNCLEAR;
    unsigned gone = 0;

    if (reply->type == REDIS_REPLY_ERROR) {
        must(irx__redis_explain(reply, "redis://host", &meaning, &error) < 0);
        must(memchr(error.text, '\0', sizeof error.text));
    }
    if (irx__redis_is_brief(reply)) {
        read_brief(reply, IRX_OP_READ);
        read_brief(reply, IRX_OP_RENEW);
        read_brief(reply, IRX_OP_PUBLISH);
    } else {
        read_answer(reply, table);
    }
    read_pushed(reply);
    read_places(reply);
    if (irx__redis_read_greeting(reply, "interrex:store", &greeting, &error) == 0) {
        must(memchr(greeting.policy, '\0', sizeof greeting.policy));
    }
    bool told = irx__redis_read_gone(reply, count, &gone);
    must(gone == (told ? reply->elements : 0));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    redisReader *reader = redisReaderCreate();
    void *reply = NULL;
    irx__redis_table table = {0}; /* each reply of the input updates it */

    must(reader);
    reader->maxelements = 2 << 16;
    redisReaderFeed(reader, (const char *)bytes, length);
    while (redisReaderGetReply(reader, &reply) == REDIS_OK && reply) {
        read_one(reply, &table);
        freeReplyObject(reply);
    }
    irx__shared_table_drop(table.rows);
    redisReaderFree(reader);
    return 0;
}
