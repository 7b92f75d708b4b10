/* Whatever etcd's gateway sends, reading it must not crash, leak or read past an end. No token may add a
 * header, and no list of presences may pass that lacks one. Input: a body, which is taken as an error,
 * a login, a transaction's answer, a line of the watch and the metrics. */
#include "medium/etcd/internal.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static void must(bool good)
{
    if (!good) {
        abort();
    }
}

static void on_hint(void *owner, irx_seat *seat)
{
    (void)owner;
    must(seat);
}

static void on_message(void *owner, irx_seat *seat, const void *bytes, size_t length)
{
    (void)owner;
    (void)seat;
    irx__fnv1a(0, bytes, length);
}

static void as_login(const irx__etcd_answer *answer)
{
    char *headers = irx__etcd_login_of(answer);
    if (headers) {
        const char *line = headers + strlen(IRX__ETCD_NEEDS_LEADER);
        must(strcmp(line + strcspn(line, "\r\n"), "\r\n") == 0);
    }
    free(headers);
}

static void as_presences(const irx_medium *medium, const irx__etcd_answer *answer)
{
    irx__etcd_presences present;
    irx__etcd_found first;
    if (irx__etcd_learn_presences(medium, answer, 0, &present)) {
        must(irx__etcd_find(answer, 0, &first) && (first.count == 0 || first.told));
        must(first.count == irx__etcd_listed(answer, 0) && present.count <= first.count);
        free(first.value);
        free(present.all);
    }
}

static void as_transaction(const irx_medium *medium, irx__etcd_seat *mine,
                           const irx__etcd_answer *answer)
{
    const irx_op join = {.kind = IRX_OP_JOIN, .session = {1, 2}, .process = {3, 4}};
    const irx__etcd_answer inner = irx__etcd_nested(answer);
    irx_error error;
    if (irx__etcd_learn(medium, mine, &join, answer, &error) == 0) {
        irx__etcd_guess(medium, mine, &join, NULL);
    }
    irx__etcd_settle(medium, mine, &join, &inner, &error);
    irx__etcd_forget(mine);
    irx__etcd_clear_table(mine->table);
}

static void as_news(irx_medium *medium, const irx__etcd_answer *answer)
{
    yyjson_val *events = yyjson_obj_get(yyjson_obj_get(answer->root, "result"), "events");
    for (size_t i = 0; i < yyjson_arr_size(events); i++) {
        irx__etcd_heard(medium, yyjson_arr_get(events, i));
    }
}

static void as_metrics(irx__span text)
{
    irx__etcd_history history;
    char story[IRX__ETCD_STORY_MAX];
    if (irx__etcd_history_read(text, &history)) {
        must(history.quota_bytes > 0 && history.used_bytes >= 0 && history.started_s >= 0);
        irx__etcd_history_worries(&history, INT64_MAX);
        irx__etcd_history_tell(&history, story);
        must(strstr(story, " quota"));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static const irx_url url;
    irx_seat seat = {.name = "cron"};
    irx__etcd_table table = {.seats = 1};
    irx__etcd_seat mine = {.seat = &seat, .table = &table, .asks_value = true};
    irx_medium medium = {.is_up = true, .process = {UINT64_C(0x9e3779b97f4a7c15), 1}};
    irx__etcd_answer answer;
    irx__etcd_meaning meaning;
    irx_error error;
    seat.data = &mine;
    medium.server.config = (irx_medium_config){.url = &url,
                                               .namespace_name = "interrex",
                                               .max_members = 8,
                                               .sink = {.hint = on_hint, .message = on_message}};
    IRX__QUEUE_APPEND(&medium.server.seats, &seat);

    as_metrics((irx__span){(const char *)bytes, length});
    must(irx__etcd_read("fuzz", 400, (const char *)bytes, length, &answer, &meaning, &error) != 0);
    if (irx__etcd_read("fuzz", 200, (const char *)bytes, length, &answer, &meaning, &error) == 0) {
        as_login(&answer);
        as_presences(&medium, &answer);
        as_transaction(&medium, &mine, &answer);
        as_news(&medium, &answer);
        irx__etcd_answer_free(&answer);
    }
    return 0;
}
