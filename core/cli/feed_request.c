/* The request is the metadata of an observer, and the answer is in the owner's. A request names one session
 * of the owner, so that no successor carries it out a second time. */
#include "cli/feed_request.h"

#include "os/clock.h"
#include "os/random.h"

#include <string.h>

enum { POLL_MS = 250, ID_SIZE = 33, UNANSWERED = -1 };

/* Returns the exit status, or UNANSWERED. */
static int read_answer(irx_election *election, irx_id owner, const char *id, yyjson_doc **answer)
{
    irx_member_info *member;
    if (irx_election_member(election, owner, &member) != 0) {
        return UNANSWERED;
    }
    yyjson_doc *meta = yyjson_read(member->meta, member->meta_length, 0);
    yyjson_val *ours = yyjson_obj_get(yyjson_doc_get_root(meta), "interrexFeed");
    yyjson_val *outcome = yyjson_obj_get(yyjson_obj_get(ours, "answers"), id);
    const char *result = yyjson_get_str(yyjson_obj_get(outcome, "result"));
    const char *error = yyjson_get_str(yyjson_obj_get(outcome, "error"));
    int status = UNANSWERED;
    if (error) {
        cli_say("the owner failed: %s", error);
        status = CLI_NOT_SO;
    } else if (result) {
        if (answer) {
            *answer = yyjson_read(result, strlen(result), 0);
        }
        status = CLI_DONE;
    }
    yyjson_doc_free(meta);
    irx_members_free(member);
    return status;
}

static int await_answer(irx_election *election, irx_id owner, const char *id, int64_t wait_ms,
                        yyjson_doc **answer)
{
    const int64_t until_ns = irx__clock_boot_ns() + wait_ms * 1000000;
    while (irx__clock_boot_ns() < until_ns) {
        irx_event *event;
        if (irx_election_next_event(election, &event, POLL_MS) == 0) {
            irx_event_free(event);
        } else {
            irx_election_refresh_members(election, NULL);
        }
        const int status = read_answer(election, owner, id, answer);
        if (status != UNANSWERED) {
            return status;
        }
    }
    cli_say("the owner did not answer, but may have done it: check the position before you repeat "
            "this. Without calls, it needs a --wait above the election's timeout");
    return CLI_LOST;
}

int cli_feed_request(cli_arguments *arguments, irx_id owner, const irx_call *call,
                     yyjson_doc **answer)
{
    irx_id random;
    char id[ID_SIZE], to[ID_SIZE], meta[IRX_OWN_META_MAX];
    irx__random(&random, sizeof random);
    irx_id_print(random, id);
    irx_id_print(owner, to);
    const int length = snprintf(
        meta, sizeof meta,
        "{\"interrexFeedRequest\":{\"id\":\"%s\",\"to\":\"%s\",\"name\":\"%s\",\"payload\":%.*s}}",
        id, to, call->name, call->data ? (int)call->length : 4,
        call->data ? (const char *)call->data : "null");
    if ((size_t)length >= sizeof meta) {
        cli_say("the position is too long");
        return CLI_USAGE;
    }
    int status;
    irx_options_set(arguments->options, "candidate", "false");
    irx_options_set(arguments->options, "meta", meta);
    irx_election *election = cli_open(arguments, false, &status);
    if (election) {
        status = await_answer(election, owner, id, call->timeout_ms, answer);
        irx_election_close(election);
    }
    return status;
}
