/* Running a job now is a call with one name for all jobs: a scheduler may learn its jobs only once it
 * leads. Its handler fails with the code that says why the job did not start, which becomes the call's. */
#include "features/calls/run_now.h"

#include "base/error.h"
#include "base/json.h"
#include "base/written.h"
#include "ticks/ticks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <yyjson/yyjson.h>

enum { JOB_SHOWN_MAX = 80 };

static int ask(irx_election *election, const char *job, int64_t tick, int64_t timeout_ms,
               uint64_t *ticket, irx_error *error)
{
    int failed = irx__tick_check_text("job name", job, error);
    irx__written payload = {0};
    FILE *to = failed ? NULL : irx__written_begin(&payload);
    if (to && tick != IRX__NO_TICK) {
        fputs("{\"job\":", to);
        irx__json_text(to, job, strlen(job));
        fprintf(to, ",\"tick\":%" PRId64 "}", tick);
    } else if (to) {
        irx__json_text(to, job, strlen(job));
    }
    if (to && irx__written_end(&payload, to)) {
        const irx_call call = {.name = IRX_RUN_NOW,
                               .data = payload.text,
                               .length = payload.length,
                               .timeout_ms = timeout_ms};
        failed = irx_election_ask(election, &call, ticket, error);
    } else if (!failed) {
        failed = irx__error_set(error, IRX_ENOMEM, "out of memory for a call");
    }
    free(payload.text);
    return failed;
}

int irx_election_run_now(irx_election *election, const char *job, int64_t timeout_ms,
                         uint64_t *ticket, irx_error *error)
{
    return ask(election, job, IRX__NO_TICK, timeout_ms, ticket, error);
}

int irx_election_run_tick(irx_election *election, const char *job, int64_t tick, int64_t timeout_ms,
                          uint64_t *ticket, irx_error *error)
{
    const int failed = irx__once_check(&(irx_once){.job = job, .tick = tick}, error);
    return failed ? failed : ask(election, job, tick, timeout_ms, ticket, error);
}

/* 0: it is none of the library's. */
static int code_named(const char *name)
{
    static const struct {
        const char *name;
        int code;
    } codes[] = {
#define X(symbol, number, word, text) {word, number},
        IRX_ERROR_MAP(X)
#undef X
    };
    for (size_t i = 0; name && i < sizeof codes / sizeof codes[0]; i++) {
        if (strcmp(name, codes[i].name) == 0) {
            return codes[i].code;
        }
    }
    return 0;
}

bool irx__is_run_now(const irx__call_frame *request)
{
    return request->name_length == strlen(IRX_RUN_NOW) &&
           memcmp(request->name, IRX_RUN_NOW, request->name_length) == 0;
}

/* The name of the call means nothing to whoever asked for a job. */
static void name_job(const irx__call_frame *request, irx_error *error)
{
    static const char CALL[] = "the call \"" IRX_RUN_NOW "\"";
    const irx_error was = *error;
    if (strncmp(was.text, CALL, strlen(CALL)) == 0 && request->length <= JOB_SHOWN_MAX) {
        irx__error_set(error, was.code, "the request to run job %.*s%s", (int)request->length,
                       (const char *)request->data, was.text + strlen(CALL));
    }
}

void irx__run_now_explain(const irx__call_frame *request, const irx__call_frame *reply,
                          irx_error *error)
{
    if (!irx__is_run_now(request)) {
        return;
    }
    name_job(request, error);
    if (error->code == IRX_ENOHANDLER) {
        irx__error_set(error, IRX_ENOHANDLER,
                       "the job was not started: the leader has no scheduler that can run a job "
                       "now, and no poll that it can run on demand");
    }
    if (error->code != IRX_EHANDLER || !reply) {
        return;
    }
    yyjson_doc *document = yyjson_read(reply->data, reply->length, 0);
    yyjson_val *root = yyjson_doc_get_root(document);
    const char *message = yyjson_get_str(yyjson_obj_get(root, "message"));
    const int code =
        code_named(yyjson_get_str(yyjson_obj_get(yyjson_obj_get(root, "details"), "code")));
    if (code != 0 && message) {
        irx__error_set(error, code, "%s", message);
    }
    yyjson_doc_free(document);
}
