/* What is answered at which path. All of it is read from the election at that moment; nothing here
 * changes anything. */
#include "base/json.h"
#include "base/url_shown.h"
#include "base/written.h"
#include "cli/cli.h"
#include "cli/http.h"
#include "features/problems/problems.h"
#include "features/status/redaction.h"
#include "runtime/deaths.h"
#include "runtime/state.h"
#include "runtime/view.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* ---- the pages ------------------------------------------------------------------------------- */

static void write_leader(FILE *to, const irx_leader *leader, bool details)
{
    irx__written whole = {0};
    FILE *first = irx__written_begin(&whole);
    if (first) {
        irx__state_leader(first, leader);
        irx__written_end(&whole, first);
    }
    irx__redact(to, whole.text ? whole.text : "null", details);
    free(whole.text);
}

/* Each writes its body, and gives the status. */

static int tell_leader(FILE *to, const cli_exposure *exposure)
{
    irx_status status;
    char token[CLI_TOKEN_SIZE];
    irx_election_status(exposure->election, &status);
    if (irx__state_names_former_leader(exposure->election, &status)) {
        status.leader = (irx_leader){0};
    }
    bool leads = status.role == IRX_ROLE_LEADER;
    fprintf(to, "{\"leads\":%s,\"term\":", leads ? "true" : "false");
    if (status.leader.term > 0) {
        fprintf(to, "%" PRIu64, status.leader.term);
    } else {
        fputs("null", to);
    }
    if (leads && exposure->token) {
        fprintf(to, ",\"token\":\"%s\"", cli_token_text(&status.token, token));
    } else {
        fputs(",\"token\":null", to);
    }
    if (leads && status.remaining_ms < INT64_MAX) {
        fprintf(to, ",\"remainingMs\":%" PRId64, status.remaining_ms);
    } else {
        fputs(",\"remainingMs\":null", to);
    }
    fputs(",\"leader\":", to);
    write_leader(to, &status.leader, exposure->details);
    fputs("}\n", to);
    return leads ? 200 : 503;
}

/* With details, `text` may hold a member's label. */
static void write_finding(FILE *to, const char *kind, const char *text)
{
    const bool has_url = irx__url_occurs_in((irx__span){text, strlen(text)});
    char *masked = has_url ? irx__url_masked_copy(text) : strdup(text);
    fprintf(to, "%s: %s\n", kind, masked ? masked : "***");
    free(masked);
}

/* Where the background thread hangs nobody is answered, which whoever asks takes for a no. */
static int tell_health(FILE *to, const cli_exposure *exposure)
{
    irx_election *election = exposure->election;
    fputs("it answers\n", to);
    irx_error conflict;
    if (irx_election_job_conflict(election, &conflict)) { /* still 200: a restart would not help */
        write_finding(to, "degraded",
                      exposure->details ? conflict.text : "the candidates have different jobs");
    }
    irx__problems problems =
        irx__problems_of(election, exposure->details ? IRX__DETAILS : IRX__PUBLIC);
    for (size_t i = 0; i < problems.count; i++) {
        const irx__problem *problem = &problems.items[i];
        write_finding(to, irx__problem_kind_text(problem->kind), problem->name);
    }
    irx__problems_free(&problems);
    irx__election_ping(election);
    return 200;
}

static int tell_readiness(FILE *to, const cli_exposure *exposure)
{
    irx_status status;
    irx_election_status(exposure->election, &status);
    fputs(status.connected ? "it takes part\n" : "not connected to the backend\n", to);
    return status.connected ? 200 : 503;
}

static int tell_caught_up(FILE *to, const cli_exposure *exposure)
{
    const bool is_caught_up = irx_election_is_caught_up(exposure->election);
    fputs(is_caught_up ? "caught up\n" : "not caught up\n", to);
    return is_caught_up ? 200 : 503;
}

static void write_label(FILE *to, const char *name, const char *value)
{
    fprintf(to, "%s=\"", name);
    for (; *value; value++) {
        fprintf(to, strchr("\\\"", *value) ? "\\%c" : "%c", *value);
    }
    fputc('"', to);
}

static void tell_coverage(FILE *to, irx_election *election)
{
    const irx__coverage coverage = irx__deaths_coverage(election);
    if (coverage.can_watch) {
        fputs(
            "# HELP interrex_watched_members Local members whose crash this sidecar would report\n"
            "# TYPE interrex_watched_members gauge\n"
            "interrex_watched_members{",
            to);
        write_label(to, "name", irx__view_of(election)->settings.name);
        fprintf(to, "} %zu\n", coverage.members);
    }
}

/* A name has no control character: the library refuses it. */
static int tell_metrics(FILE *to, const cli_exposure *exposure)
{
    irx_sample *samples;
    size_t count;
    const irx_metric *last = NULL;
    if (irx_samples_take_all(&samples, &count) != 0) { /* the other elections observe its work */
        return 503;
    }
    for (const irx_sample *sample = samples; sample < samples + count; sample++) {
        const irx_metric *metric = sample->metric;
        if (metric != last) {
            fprintf(to, "# HELP %s %s\n", metric->name, metric->help);
            fprintf(to, "# TYPE %s %s\n", metric->name, metric->kind);
            last = metric;
        }
        fprintf(to, "%s{", metric->name);
        write_label(to, "name", sample->election);
        if (metric->label) {
            fputc(',', to);
            write_label(to, metric->label, sample->label_value);
        }
        if (irx_metric_second_label(metric)) {
            fputc(',', to);
            write_label(to, irx_metric_second_label(metric), irx_sample_second_label_value(sample));
        }
        fprintf(to, "} %.17g\n", sample->value);
    }
    irx_samples_free(samples);
    tell_coverage(to, exposure->election);
    return 200;
}

static void tell_event(FILE *to, const cli_exposure *exposure, const cli_request *request)
{
    char *state;
    if (irx_election_state_for(exposure->election, request->query, exposure->details, &state) ==
        0) {
        fprintf(to, "data: %s\n\n", state);
        irx_text_free(state);
    }
}

static int begin_events(FILE *to, const cli_exposure *exposure)
{
    (void)exposure;
    fputs("retry: 100\n\n", to);
    return 200;
}

static int tell_page(FILE *to, const cli_exposure *exposure)
{
    (void)exposure;
    fputs(irx_status_page(), to);
    return 200;
}

typedef struct page {
    const char *path;
    const char *type;
    int (*tell)(FILE *to, const cli_exposure *exposure);
} page;

static const page events = {"/events", "text/event-stream", begin_events};
static const page pages[] = {
    {"/", "text/html; charset=utf-8", tell_page},
    {"/leader", "application/json", tell_leader},
    {"/healthz", "text/plain; charset=utf-8", tell_health},
    {"/readyz", "text/plain; charset=utf-8", tell_readiness},
    {"/caught-up", "text/plain; charset=utf-8", tell_caught_up},
    {"/metrics", "text/plain; version=0.0.4; charset=utf-8", tell_metrics},
};

/* The page asks for its events at its own address. */
static const page *find(const cli_request *request)
{
    bool live = request->live && strcmp(request->path, "/") == 0;
    if (live || strcmp(request->path, events.path) == 0) {
        return &events;
    }
    for (size_t i = 0; i < sizeof pages / sizeof pages[0]; i++) {
        if (strcmp(request->path, pages[i].path) == 0) {
            return &pages[i];
        }
    }
    return NULL;
}

/* ---- around them ----------------------------------------------------------------------------- */

static const char *reason_of(int status)
{
    switch (status) {
    case 200: return "OK";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed\r\nAllow: GET, HEAD";
    case 408: return "Request Timeout";
    case 431: return "Request Header Fields Too Large";
    case 503: return "Service Unavailable";
    default: return "Bad Request";
    }
}

static void write_head(FILE *to, int status, const char *type)
{
    fprintf(to,
            "HTTP/1.1 %d %s\r\n"
            "Connection: close\r\n"
            "Content-Type: %s\r\n"
            "Cache-Control: no-store, no-transform\r\n"
            "Content-Security-Policy: frame-ancestors 'self'\r\n"
            "Vary: Accept\r\n"
            "X-Accel-Buffering: no\r\n"
            "X-Content-Type-Options: nosniff\r\n",
            status, reason_of(status), type);
}

static int write_body(FILE *to, const cli_exposure *exposure, const page *found, int status)
{
    if (found) {
        return found->tell(to, exposure);
    }
    fputs(status == 404 ? "Not found. The paths are /leader, /healthz, /readyz, /caught-up, "
                          "/metrics, /events and /.\n"
          : status == 403
              ? "This host name is not allowed: use localhost, or add it with --http-host.\n"
              : "The request is malformed or not supported.\n",
          to);
    return status;
}

cli_answer cli_answer_to(const cli_exposure *exposure, const cli_request *request, int status)
{
    const page *found = status == 200 ? find(request) : NULL;
    cli_answer answer = {.live = found == &events && !request->head,
                         .shows_locks = found == &events,
                         .shows_work = found == &events || (found && found->tell == tell_metrics)};
    irx__written body, whole = {0};
    FILE *to = irx__written_begin(&body);
    if (!to) {
        return answer;
    }
    status = write_body(to, exposure, found, status == 200 ? 404 : status);
    if (found == &events) {
        tell_event(to, exposure, request);
    }
    if (irx__written_end(&body, to) && (to = irx__written_begin(&whole)) != 0) {
        write_head(to, status, found ? found->type : "text/plain; charset=utf-8");
        if (found != &events) {
            fprintf(to, "Content-Length: %zu\r\n", body.length);
        }
        fputs("\r\n", to);
        fwrite(body.text, 1, request->head ? 0 : body.length, to);
        irx__written_end(&whole, to);
    }
    free(body.text);
    answer.bytes = whole.text;
    answer.length = whole.length;
    return answer;
}

cli_answer cli_answer_event(const cli_exposure *exposure, const cli_request *request)
{
    irx__written event;
    FILE *to = irx__written_begin(&event);
    if (to) {
        tell_event(to, exposure, request);
        irx__written_end(&event, to);
    }
    return (cli_answer){event.text, event.length, true, true, true};
}
