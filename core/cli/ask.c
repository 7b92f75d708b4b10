/* The verbs that say something to members: resign, transfer, send. And the value that members hear. */
#include "base/json.h"
#include "base/utf8.h"
#include "base/written.h"
#include "cli/cli.h"
#include "os/terminal.h"
#include "runtime/state.h"

#include <stdlib.h>
#include <string.h>

enum { ANSWER_MS = 5000, REPEAT_MS = 500, DEPTH_MAX = 1000 /* as in Node.js and Python */ };

/* Waits until the store took the request. */
static int await_settled(irx_election *election, uint64_t ticket)
{
    irx_event *event;
    while (irx_election_next_event(election, &event, ANSWER_MS) == 0) {
        bool ours = event->kind == IRX_SETTLED && event->ticket == ticket;
        int code = event->error.code;
        if (ours && code) {
            cli_say_error(&event->error);
        }
        irx_event_free(event);
        if (ours) {
            return code ? CLI_UNAVAILABLE : CLI_DONE;
        }
    }
    cli_say("the backend did not respond within %d s", ANSWER_MS / 1000);
    return CLI_UNAVAILABLE;
}

static int refuse(int code)
{
    if (code == IRX_ENOMEMBER) {
        cli_say("no leader");
        return CLI_NOT_SO;
    }
    cli_say("%s", code != IRX_EUNSUPPORTED ? irx_error_text(code)
                                           : "this backend does not support messages; to change "
                                             "the leader, stop the leader's process");
    return CLI_UNAVAILABLE;
}

/* ---- resign, transfer ------------------------------------------------------------------------ */

static bool has_candidates(irx_election *election)
{
    irx_member_info *members;
    size_t count, candidates = 0;
    if (irx_election_members(election, &members, &count) == 0) {
        for (size_t i = 0; i < count; i++) {
            candidates += members[i].candidate;
        }
        irx_members_free(members);
    }
    return candidates > 0;
}

/* The request is repeated meanwhile: a message can be lost, and a leader ignores one that comes
 * before it has learned of its own election or of the successor. */
static bool await_event(irx_election *election, uint64_t term, irx_id successor)
{
    irx_event *event;
    for (int waited_ms = 0; waited_ms < ANSWER_MS; waited_ms += REPEAT_MS) {
        if (irx_election_next_event(election, &event, REPEAT_MS) == 0) {
            irx_event_free(event);
            return true;
        }
        irx__ask_to_yield(election, term, successor, NULL);
    }
    return false;
}

/* Waits until somebody leads anew, or nobody is left who could. */
static int await_change(irx_election *election, const irx_leader *before, irx_id successor)
{
    irx_status status;
    bool vacant = false;
    while (!(vacant && !has_candidates(election)) &&
           await_event(election, before->term, successor)) {
        irx_election_status(election, &status);
        vacant = irx_id_none(status.leader.session);
        if (!vacant && status.leader.term != before->term) {
            cli_print(stdout, "%s leads, term %llu\n", status.leader.label,
                      (unsigned long long)status.leader.term);
            return CLI_DONE;
        }
    }
    if (vacant) {
        puts("no leader");
        return CLI_DONE;
    }
    cli_say("%s is still the leader: its work may take longer to finish, or its version does not "
            "support this request",
            before->label);
    return CLI_UNAVAILABLE;
}

static int ask_leader(cli_arguments *arguments, const char *successor)
{
    int exit_status;
    irx_election *election = cli_look(arguments, &exit_status);
    if (!election || !cli_is_needed(arguments, election, -1, &exit_status)) {
        irx_election_close(election);
        return exit_status;
    }
    irx_status status;
    irx_member_info to = {0};
    uint64_t ticket;
    irx_election_status(election, &status);
    if (successor && !cli_find_member(election, successor, &to)) {
        exit_status = CLI_NOT_SO;
    } else if (successor && !to.candidate) {
        cli_say("%s is an observer and cannot lead", to.label);
        exit_status = CLI_NOT_SO;
    } else if (successor && irx_id_equal(to.session, status.leader.session)) {
        cli_print(stdout, "%s is already the leader\n", to.label);
    } else {
        int failed = irx_election_ask_to_yield(election, to.session, &ticket);
        exit_status = failed ? refuse(failed) : await_settled(election, ticket);
        if (exit_status == CLI_DONE) {
            exit_status = await_change(election, &status.leader, to.session);
        }
    }
    irx_election_close(election);
    return exit_status;
}

int cli_resign(cli_arguments *arguments)
{
    return ask_leader(arguments, NULL);
}

int cli_transfer(cli_arguments *arguments)
{
    return ask_leader(arguments, arguments->rest[0]);
}

/* ---- send ------------------------------------------------------------------------------------ */

static bool read_audience(irx_election *election, const char *whom, irx_audience *audience,
                          irx_id *member)
{
    irx_member_info found;
    *audience = IRX_TO_LEADER;
    if (!whom || strcmp(whom, "leader") == 0) {
        return true;
    }
    if (strcmp(whom, "followers") == 0 || strcmp(whom, "all") == 0) {
        *audience = *whom == 'a' ? IRX_TO_ALL : IRX_TO_FOLLOWERS;
        return true;
    }
    if (!cli_find_member(election, whom, &found)) {
        return false;
    }
    *audience = IRX_TO_MEMBER;
    *member = found.session;
    return true;
}

/* Members in Node.js and Python speak JSON: a plain text becomes a JSON text. */
static int send_text(irx_election *election, const cli_arguments *arguments, irx_audience audience,
                     irx_id member)
{
    const char *text = arguments->rest[0];
    irx__written quoted = {0};
    if (!arguments->given[CLI_JSON]) {
        FILE *to = irx__written_begin(&quoted);
        if (!to) {
            return refuse(IRX_ENOMEM);
        }
        irx__json_text(to, text, strlen(text));
        if (!irx__written_end(&quoted, to)) {
            return refuse(IRX_ENOMEM);
        }
        text = quoted.text;
    }
    uint64_t ticket;
    const size_t length = strlen(text);
    int failed = irx_election_send(election, audience, member, text, length, &ticket);
    free(quoted.text);
    if (failed == IRX_ETOOLARGE) {
        cli_say("the message has %zu bytes as JSON; the limit on this backend is %zu bytes", length,
                irx_election_message_max(election));
        return CLI_USAGE;
    }
    return failed ? refuse(failed) : await_settled(election, ticket);
}

static bool is_utf8(const char *text)
{
    const unsigned char *at = (const unsigned char *)text, *end = at + strlen(text);
    for (size_t length = 1; at < end && length > 0; at += length) {
        length = irx__utf8_length(at, end);
    }
    return at == end;
}

int cli_send(cli_arguments *arguments)
{
    const char *text = arguments->rest[0];
    if (!is_utf8(text)) {
        cli_say("the message is not valid UTF-8");
        return CLI_USAGE;
    }
    if (arguments->given[CLI_JSON] && !irx__json_valid_within(text, strlen(text), DEPTH_MAX)) {
        cli_say("--json: the message is not valid JSON, or is nested more than %d levels deep",
                DEPTH_MAX);
        return CLI_USAGE;
    }
    int exit_status;
    irx_election *election = cli_look(arguments, &exit_status);
    if (!election) {
        return exit_status;
    }
    irx_audience audience;
    irx_id member = {0, 0};
    exit_status = read_audience(election, arguments->given[CLI_TO], &audience, &member)
                      ? send_text(election, arguments, audience, member)
                      : CLI_NOT_SO;
    irx_election_close(election);
    return exit_status;
}

/* ---- value ----------------------------------------------------------------------------------- */

int cli_value(cli_arguments *arguments)
{
    int exit_status;
    irx_election *election = cli_look(arguments, &exit_status);
    if (!election) {
        return exit_status;
    }
    irx_value *value;
    if (irx_election_value(election, &value) != 0) {
        exit_status = CLI_INTERNAL;
    } else if (value->version.term == 0) {
        cli_say("no value was published");
        exit_status = CLI_NOT_SO;
    } else if (irx__terminal_is_present()) {
        cli_print_foreign(value->data, value->length, true);
        fputc('\n', stdout);
    } else {
        fwrite(value->data, 1, value->length, stdout);
        fputc('\n', stdout);
    }
    irx_value_free(value);
    irx_election_close(election);
    return exit_status;
}
