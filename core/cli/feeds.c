/* The verb feeds: shows the feeds of an election, and moves the position of one. The position is in the
 * queue's Redis, which only the feed's owner writes to, so this file asks the owner. A position that
 * comes from the last report instead is always marked as such. */
#include "base/written.h"
#include "cli/backends.h"
#include "cli/feed_request.h"
#include "cli/position.h"
#include "os/terminal.h"
#include "ticks/ticks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* An owner that cannot reach its queue does not answer, and then its last error is wanted soon. */
enum { READ_MS = 3000 };
/* Besides the exit statuses: the store carries no calls, which was not reported. */
enum { NO_CALLS = -1 };
/* The bytes by which a cause is recognized in a message. */
enum { CAUSE_HEAD = 40 };

typedef struct listing {
    cli_arguments *arguments;
    char parent[IRX_NAME_MAX + 1];
    size_t found;
} listing;

typedef struct feed {
    const char *name;
    irx_election *election;
    irx_leader owner;
    irx__feed_report report;
    yyjson_doc *answer; /* owns the text of an exact position */
    bool is_exact;
} feed;

/* ---- printing -------------------------------------------------------------------------------- */

static void begin_field(const char *title)
{
    if (irx__terminal_is_present()) {
        cli_print(stdout, "\n  %-15s", title);
    } else {
        fputc('\t', stdout);
    }
}

static void print_field(const char *title, const char *text)
{
    begin_field(title);
    cli_print_foreign(text, strlen(text), false);
}

static bool shows_cause(const irx__feed_report *report)
{
    return report->has_events && report->is_failing && report->cause;
}

/* An error's message ends with its cause, or is cut within it. That part is left to the cause's field. */
static size_t error_length(const irx__feed_report *report)
{
    const char *error = report->error;
    for (const char *at = error; shows_cause(report) && (at = strstr(at, ": ")) != 0; at++) {
        if (*report->cause &&
            strncmp(at + 2, report->cause, strnlen(report->cause, CAUSE_HEAD)) == 0) {
            return (size_t)(at - error);
        }
    }
    return strlen(error);
}

/* These come last, because scripts count the columns. */
static void print_details(const feed *f)
{
    const irx__feed_report *report = &f->report;
    const int64_t lag_ms = irx__feed_lag_ms(report, &f->owner);
    begin_field("lag");
    if (lag_ms >= 0) {
        cli_print(stdout, "%.1fs", (double)lag_ms / 1e3);
    } else {
        fputc('-', stdout);
    }
    begin_field("events");
    cli_print(stdout, "%" PRId64, report->events);
    if (shows_cause(report)) {
        begin_field("failed at");
        cli_print_position(&report->error_position);
        print_field("cause", report->cause);
    }
    if (report->advice && report->remedy) {
        print_field("remedy", report->advice);
        fputc(':', stdout);
        print_field("", report->remedy);
    }
}

static void print_feed(const listing *l, const feed *f)
{
    const irx__feed_report *report = &f->report;
    if (l->arguments->given[CLI_JSON]) {
        fputc('{', stdout);
        irx__feed_report_print(stdout, f->name, &f->owner, report);
        cli_print(stdout, ",\"isExact\":%s}\n", f->is_exact ? "true" : "false");
        return;
    }
    char at[IRX__TICK_TEXT_SIZE];
    cli_print(stdout, "%s", f->name);
    print_field("state", irx__feed_state(report, &f->owner));
    print_field("owner", irx_id_none(f->owner.session) ? "-" : f->owner.label);
    begin_field("position");
    cli_print_position(&report->position);
    print_field("last progress",
                report->progress_at_ms > 0 ? irx__tick_text(report->progress_at_ms, at) : "-");
    print_field("last error",
                report->error_at_ms > 0 ? irx__tick_text(report->error_at_ms, at) : "-");
    if (report->error_at_ms > 0) {
        fputc(' ', stdout);
        cli_print_foreign(report->error, error_length(report), false);
    }
    if (report->has_events) {
        print_details(f);
    }
    fputc('\n', stdout);
    if (!f->is_exact) {
        fflush(stdout);
        cli_say("%s: this is the last reported position; the stored one may be later", f->name);
    }
}

/* ---- asking the owner ------------------------------------------------------------------------ */

/* Returns the exit status or NO_CALLS; a failure was reported. `answer` may be null. */
static int call_owner(const feed *f, const irx_call *call, yyjson_doc **answer)
{
    uint64_t ticket;
    irx_error error;
    if (irx_election_ask(f->election, call, &ticket, &error) != 0) {
        if (error.code == IRX_EUNSUPPORTED) {
            return NO_CALLS;
        }
        cli_say_error(&error);
        return error.code == IRX_ETOOLARGE ? CLI_USAGE : CLI_UNAVAILABLE;
    }
    irx_event *event;
    while (irx_election_next_event(f->election, &event, -1) == 0) {
        if (event->kind == IRX_ANSWERED && event->ticket == ticket) {
            int status = CLI_DONE;
            if (event->error.code != 0) {
                status = event->error.code == IRX_EUNSUPPORTED ? NO_CALLS : cli_call_failed(event);
            }
            if (status == CLI_DONE && answer) {
                /* Python sends None as no bytes. */
                *answer = event->length > 0 ? yyjson_read(event->data, event->length, 0)
                                            : yyjson_read("null", 4, 0);
            }
            irx_event_free(event);
            return status;
        }
        irx_event_free(event);
    }
    return CLI_INTERNAL;
}

static int ask(const listing *l, const feed *f, irx_call call, yyjson_doc **answer)
{
    call.timeout_ms = cli_call_wait(l->arguments, IRX_CALL_DEFAULT_MS);
    const int status = call_owner(f, &call, answer);
    return status == NO_CALLS ? cli_feed_request(l->arguments, f->owner.session, &call, answer)
                              : status;
}

/* An answer shows that the owner lives, which saves waiting for its next renewal. */
static void find_owner(const listing *l, feed *f)
{
    const cli_sighting first = cli_sight(f->election);
    const irx_call call = {.name = "position", .timeout_ms = cli_call_wait(l->arguments, READ_MS)};
    irx_status status;
    irx_election_status(f->election, &status);
    if (!irx_id_none(status.leader.session) && call_owner(f, &call, &f->answer) == CLI_DONE) {
        f->is_exact = irx__position_read(yyjson_doc_get_root(f->answer), &f->report.position);
        irx_election_status(f->election, &status);
    } else {
        cli_await_life(f->election, first, &status);
    }
    f->owner = status.leader;
}

static bool has_owner(const feed *f)
{
    if (irx_id_none(f->owner.session)) {
        cli_say("the feed %s has no owner to do that: start an instance that is a candidate for it",
                f->name);
    }
    return !irx_id_none(f->owner.session);
}

static int unfence(const listing *l, const feed *f)
{
    return has_owner(f) ? ask(l, f, (irx_call){.name = "unfence"}, NULL) : CLI_UNAVAILABLE;
}

static int seek(const listing *l, feed *f)
{
    /* A report without a position may be out of date, and the type must be kept. */
    if (!f->answer && f->report.position.kind == IRX__POSITION_NONE &&
        !irx_id_none(f->owner.session)) {
        const int status = ask(l, f, (irx_call){.name = "position"}, &f->answer);
        if (status != CLI_DONE) {
            return status;
        }
        irx__position_read(yyjson_doc_get_root(f->answer), &f->report.position);
    }
    const char *typed = l->arguments->given[CLI_SEEK];
    irx__position position = {0};
    if (typed &&
        !cli_read_position(typed, f->report.position.kind, f->report.is_failing, &position)) {
        return CLI_USAGE;
    }
    if (!has_owner(f)) {
        return CLI_UNAVAILABLE;
    }
    irx__written payload;
    FILE *to = irx__written_begin(&payload);
    if (!to) {
        return CLI_INTERNAL;
    }
    fputs("{\"position\":", to);
    irx__position_print(to, &position);
    fputc('}', to);
    if (!irx__written_end(&payload, to)) {
        return CLI_INTERNAL;
    }
    /* Owners of 0.10 know a conditional seek by this name. */
    const char *name = l->arguments->given[CLI_IF_NEEDED] ? "remedy" : "seek";
    const irx_call call = {.name = name, .data = payload.text, .length = payload.length};
    yyjson_doc *answer = NULL;
    const int status = ask(l, f, call, &answer);
    const bool has_recovered = yyjson_is_false(yyjson_doc_get_root(answer));
    yyjson_doc_free(answer);
    free(payload.text);
    if (has_recovered) {
        cli_say("%s: nothing was changed, because the feed has recovered", f->name);
        f->report.remedy = NULL;
    } else if (status == CLI_DONE) {
        if (f->report.position.kind !=
            IRX__POSITION_NONE) { /* so that a wrong seek can be undone */
            fprintf(stderr, "interrex: %s: the position before the seek was ", f->name);
            irx__position_print(stderr, &f->report.position);
            fputc('\n', stderr);
        }
        f->report.position = position;
        f->is_exact = true;
    }
    return status;
}

/* ---- the verb -------------------------------------------------------------------------------- */

static bool is_seeking(const cli_arguments *arguments)
{
    return arguments->given[CLI_SEEK] || arguments->given[CLI_RESET_FEED];
}

static bool is_changing(const cli_arguments *arguments)
{
    return is_seeking(arguments) || arguments->given[CLI_UNFENCE];
}

/* These three return the exit status. */
static int visit(listing *l, const char *election_name)
{
    int status;
    irx_options_set(l->arguments->options, "name", election_name);
    feed f = {.name = irx__feed_name_in(election_name, l->parent),
              .election = cli_look(l->arguments, &status)};
    if (!f.election) {
        return status;
    }
    if (irx__feed_report_read(f.election, &f.report)) {
        find_owner(l, &f);
    }
    if (f.report.document || !irx_id_none(f.owner.session)) {
        l->found++;
        status = is_seeking(l->arguments) ? seek(l, &f) : CLI_DONE;
        if (status == CLI_DONE && l->arguments->given[CLI_UNFENCE]) {
            status = unfence(l, &f);
        }
        if (status == CLI_DONE && is_changing(l->arguments) && f.report.remedy) {
            f.report.remedy = NULL; /* it must not be run a second time */
            cli_say("%s: done; the state and the error below change at the owner's next attempt",
                    f.name);
        }
        if (status == CLI_DONE) {
            print_feed(l, &f);
        }
    }
    yyjson_doc_free(f.answer);
    irx__feed_report_free(&f.report);
    irx_election_close(f.election);
    return status;
}

static int visit_one(listing *l, const char *name)
{
    char whole[IRX_NAME_MAX + 1];
    if (snprintf(whole, sizeof whole, "%s" IRX__FEED_INFIX "%s", l->parent, name) > IRX_NAME_MAX) {
        cli_say("the feed's name is too long: NAME.feed.FEED has at most %d characters",
                IRX_NAME_MAX);
        return CLI_USAGE;
    }
    return visit(l, whole);
}

static int visit_all(listing *l)
{
    const irx_medium_class *class;
    irx_url url;
    if (!cli_read_url(l->arguments, &url, &class)) {
        return CLI_USAGE;
    }
    cli_names all = {0};
    int worst = cli_names_read(&all, l->arguments, class, &url) ? CLI_DONE : CLI_UNAVAILABLE;
    if (worst == CLI_DONE && !all.listed) {
        cli_say("the backend did not list its feeds; ask for one: interrex feeds --name NAME FEED");
        worst = cli_backend_of(class)->list ? CLI_UNAVAILABLE : CLI_USAGE;
    }
    for (size_t i = 0; i < all.count; i++) {
        if (irx__feed_name_in(all.names[i], l->parent)) {
            const int status = visit(l, all.names[i]);
            worst = status ? status : worst;
        }
    }
    free(all.names);
    return all.out_of_memory ? CLI_INTERNAL : worst;
}

static bool check_usage(const cli_arguments *arguments)
{
    if (!*arguments->options->settings.name) {
        cli_say("--name is missing: it is required to identify the election");
    } else if (arguments->given[CLI_SEEK] && arguments->given[CLI_RESET_FEED]) {
        cli_say("--seek and --reset exclude each other");
    } else if (arguments->given[CLI_IF_NEEDED] && !is_seeking(arguments)) {
        cli_say("--if-needed goes with --seek or --reset");
    } else if (is_changing(arguments) && arguments->rest_count == 0) {
        cli_say(
            "--seek, --reset and --unfence need the feed's name: interrex feeds --name NAME FEED");
    } else if (arguments->rest_count > 0 && strstr(arguments->rest[0], "://")) {
        cli_say("feeds does not take \"%s\": pass a URL with --url",
                cli_masked(arguments->rest[0]));
    } else {
        return cli_call_wait(arguments, READ_MS) > 0;
    }
    return false;
}

int cli_feeds(cli_arguments *arguments)
{
    if (!check_usage(arguments)) {
        return CLI_USAGE;
    }
    listing l = {.arguments = arguments};
    snprintf(l.parent, sizeof l.parent, "%s", arguments->options->settings.name);
    const char *name = arguments->rest[0];
    const int status = name ? visit_one(&l, name) : visit_all(&l);
    if (status == CLI_DONE && l.found == 0) {
        cli_say("%s has no feed%s%s", l.parent, name ? " called " : "", name ? name : "");
        if (is_seeking(arguments)) {
            cli_say("to set a position before the first run, deploy the feed with requirePosition");
        }
        return CLI_NOT_SO;
    }
    return status;
}
