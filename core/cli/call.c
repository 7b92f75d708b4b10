/* `interrex ask` and `jobs --run`: makes one call, and tells by its exit status whether the handler may have run. */
#include "base/json.h"
#include "base/url_shown.h"
#include "cli/cli.h"
#include "cli/moment.h"
#include "features/groups/ownership.h"
#include "os/clock.h"
#include "os/signals.h"
#include "os/terminal.h"

#include <errno.h>
#include <string.h>
#include <yyjson/yyjson.h>

enum { DEPTH_MAX = 1000 /* as in Node.js and Python */, MESSAGE_SIZE = 1024 };

static int status_of(int code)
{
    switch (code) {
    case IRX_EHANDLER:
    case IRX_ESKIPPED:
    case IRX_ETOOLARGE: return CLI_NOT_SO;
    case IRX_EUNKNOWN:
    case IRX_ETIMEOUT:
    case IRX_ECANCELLED: return CLI_LOST;
    default: return CLI_UNAVAILABLE;
    }
}

int cli_call_failed(const irx_event *answer)
{
    yyjson_doc *document = yyjson_read(answer->data, answer->length, 0);
    yyjson_val *failure = yyjson_doc_get_root(document);
    const char *message = yyjson_get_str(yyjson_obj_get(failure, "message"));
    const char *type = yyjson_get_str(yyjson_obj_get(failure, "name"));
    const bool has_type = type && strcmp(type, "Error") != 0;
    if (answer->error.code == IRX_EHANDLER && message) {
        char shown[MESSAGE_SIZE];
        irx__url_show_within(message, shown, sizeof shown);
        cli_say("%s: %s%s%s", answer->error.text, has_type ? type : "", has_type ? ": " : "",
                shown);
    } else {
        cli_say_error(&answer->error);
    }
    yyjson_doc_free(document);
    return status_of(answer->error.code);
}

static int print_answer(const irx_event *answer)
{
    if (answer->error.code != 0) {
        return cli_call_failed(answer);
    }
    if (answer->length == 0) {
        return CLI_DONE;
    }
    if (irx__terminal_is_present()) {
        cli_print_foreign(answer->data, answer->length, true);
    } else {
        fwrite(answer->data, 1, answer->length, stdout);
    }
    fputc('\n', stdout);
    return CLI_DONE;
}

/* A signal cancels the call, which aborts its handler. */
static irx_event *await_answer(irx_election *election, uint64_t ticket)
{
    for (;;) {
        irx_event *event;
        while (irx_election_next_event(election, &event, 0) == 0) {
            if (event->kind == IRX_ANSWERED) {
                return event;
            }
            irx_event_free(event);
        }
        irx__signals_fd ready[] = {{.fd = irx_election_event_fd(election)}, {.fd = -1}};
        irx__signals_wait(ready, irx__clock_boot_ns() + INT64_C(1000000000));
        for (irx__signal one; irx__signals_next(&one);) {
            if (one.meaning == IRX__SIGNAL_STOP || one.meaning == IRX__SIGNAL_HANGUP) {
                irx_election_cancel(election, ticket);
            }
        }
    }
}

/* With a `job`, only the timeout of `call` counts. Its `tick` is -1 if none is given. */
static int ask(irx_election *election, const irx_call *call, const char *job, int64_t tick)
{
    uint64_t ticket;
    irx_error error;
    if (!irx__signals_catch()) {
        cli_say("cannot catch signals: %s", strerror(errno));
        return CLI_INTERNAL;
    }
    const int failed =
        tick >= 0 ? irx_election_run_tick(election, job, tick, call->timeout_ms, &ticket, &error)
        : job     ? irx_election_run_now(election, job, call->timeout_ms, &ticket, &error)
                  : irx_election_ask(election, call, &ticket, &error);
    if (failed) {
        cli_say_error(&error);
        return error.code == IRX_ECONFIG || error.code == IRX_ETOOLARGE ? CLI_USAGE
                                                                        : CLI_UNAVAILABLE;
    }
    irx_event *answer = await_answer(election, ticket);
    const int status = print_answer(answer);
    irx_event_free(answer);
    return status;
}

/* A wrong name or key would otherwise show only as a timeout or a missing handler. */
static bool check_members(irx_election *election, const char *key)
{
    irx_member_info *members = NULL;
    size_t count = 0;
    irx__ownership ownership = {0};
    const bool is_known = irx_election_members(election, &members, &count) == 0 && count > 0 &&
                          irx__ownership_read(&ownership, election, members, count) == 0;
    const bool is_right = !is_known || (ownership.count > 0) == (bool)key;
    if (count == 0) {
        cli_say("this election has no member: waiting for one");
    } else if (!is_right) {
        cli_say(key ? "--key needs a group of partitions, but this is an ordinary election"
                    : "this is a group of partitions: give the --key whose owner is to answer");
    }
    irx__ownership_free(&ownership);
    irx_members_free(members);
    return is_right;
}

int64_t cli_call_wait(const cli_arguments *arguments, int64_t default_ms)
{
    const char *wait = arguments->given[CLI_WAIT];
    const int64_t wait_ms = wait ? cli_time(wait) : default_ms;
    if (wait_ms == 0) {
        cli_say("--wait is 0: a call needs time for its answer");
    }
    return wait_ms < INT32_MAX ? wait_ms : INT32_MAX;
}

static int look_and_ask(cli_arguments *arguments, irx_call call, const char *job, int64_t tick)
{
    call.timeout_ms = cli_call_wait(arguments, IRX_CALL_DEFAULT_MS);
    int status = CLI_USAGE;
    irx_election *election = call.timeout_ms > 0 ? cli_look(arguments, &status) : NULL;
    if (election) {
        status = job ? cli_unmask_job(arguments, CLI_RUN_NOW, election) : CLI_DONE;
    }
    if (election && status == CLI_DONE && cli_is_needed(arguments, election, tick, &status)) {
        const char *whole = job ? arguments->given[CLI_RUN_NOW] : NULL;
        status = check_members(election, call.key) ? ask(election, &call, whole, tick) : CLI_USAGE;
        /* With --if-needed, the exit status does not tell whether a run has started. */
        const bool tells = irx__terminal_is_present() || arguments->given[CLI_IF_NEEDED];
        if (job && status == CLI_DONE && tells) {
            cli_say("job \"%s\" has started; interrex jobs shows its outcome", job);
        }
    }
    irx_election_close(election);
    return status;
}

int cli_ask(cli_arguments *arguments)
{
    const char *payload = arguments->rest_count > 1 ? arguments->rest[1] : "";
    if (arguments->rest_count > 1 && !irx__json_valid_within(payload, strlen(payload), DEPTH_MAX)) {
        cli_say("the payload is not valid JSON, or is nested more than %d levels deep; a string "
                "needs its own quotes, as in '\"text\"'",
                DEPTH_MAX);
        return CLI_USAGE;
    }
    const irx_call call = {.name = arguments->rest[0],
                           .data = payload,
                           .length = strlen(payload),
                           .key = arguments->given[CLI_KEY]};
    return look_and_ask(arguments, call, NULL, -1);
}

int cli_run_now(cli_arguments *arguments)
{
    const char *text = arguments->given[CLI_TICK];
    int64_t tick = -1;
    if (text && !cli_read_tick(text, &tick)) {
        cli_say("--tick is \"%s\": it must be a time with its zone, such as 2030-01-31T03:00:00Z, "
                "or Unix milliseconds",
                text);
        return CLI_USAGE;
    }
    return look_and_ask(arguments, (irx_call){0}, arguments->given[CLI_RUN_NOW], tick);
}
