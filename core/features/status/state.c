/* What the status page shows: an election as one of its members sees it, as JSON, the same in every
 * language. The fencing token is not among it: a resource would take it for the leader's word. */
#include "runtime/state.h"

#include "base/digits.h"
#include "base/json.h"
#include "base/written.h"
#include "features/features.h"
#include "features/feeds/feed_report.h"
#include "features/groups/ownership.h"
#include "features/jobs/jobs.h"
#include "features/locks/locks.h"
#include "features/problems/problems.h"
#include "features/status/redaction.h"
#include "os/clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS_MAX = 100, JOBS_MAX = 100, FEEDS_MAX = 100, LOCKS_MAX = 100, LINES_MAX = 40 };
enum { PROBLEMS_MAX = 100, FILTER_SIZE = 512 };

typedef struct state {
    irx_election *election;
    const char *name;
    bool details;
    bool is_reading;
    irx_status status;
    irx_member_info *members;
    size_t member_count;
    irx__ownership ownership;
    char *history;
    irx__problems problems;
    irx__problems removed;
    char filter[FILTER_SIZE]; /* a part of the names of the jobs to list */
    char other_case[FILTER_SIZE];
} state;

/* The first parameter with this key, as a form encodes it. Any others belong to the application. */
static void read_filter(const char *query, const char *key, char filter[FILTER_SIZE])
{
    while (*query && strncmp(query, key, strlen(key)) != 0) {
        query += strcspn(query, "&");
        query += *query == '&';
    }
    query += *query ? strlen(key) : 0;
    size_t used = 0;
    for (; *query && *query != '&' && used + 1 < FILTER_SIZE; query++) {
        const int byte = *query == '%' ? irx__hex_byte(query + 1) : -1;
        filter[used++] = (char)(byte > 0 ? byte : *query == '+' ? ' ' : *query);
        query += byte > 0 ? 2 : 0;
    }
    filter[used] = '\0';
}

static void write_leader_and_meta(FILE *to, const state *s)
{
    const irx_leader *leader = &s->status.leader;
    if (irx_id_none(leader->session)) {
        fputs("null", to);
        return;
    }
    irx_member_info row = {0};
    for (size_t i = 0; i < s->member_count; i++) {
        row = irx_id_equal(s->members[i].session, leader->session) ? s->members[i] : row;
    }
    fputc('{', to);
    irx__state_leader_fields(to, leader);
    fputs(",\"meta\":", to);
    irx__json_any(to, row.meta, row.meta_length);
    fputc('}', to);
}

static void write_history(FILE *to, const char *history)
{
    const char *from = history + strlen(history);
    for (int lines = 0; from > history; from--) {
        if (from[-1] == '\n' && lines++ == LINES_MAX) {
            break;
        }
    }
    for (const char *line = from; *line; line += strcspn(line, "\n") + 1) {
        fputs(line == from ? "" : ",", to);
        irx__json_text(to, line, strcspn(line, "\n"));
    }
}

static bool has_problem(const void *problems, const char *job)
{
    return irx__problems_name_job(problems, job);
}

static void write_locks(FILE *to, irx_election *e)
{
    irx__election_lock(e);
    const bool are_observed = irx__monitoring_of(e)->observed_locks;
    if (are_observed) {
        fprintf(to, ",\"locksOfAll\":true,%s", irx__monitoring_of(e)->observed_locks);
    }
    irx__election_unlock(e);
    if (!are_observed) {
        fputs(",\"locks\":", to);
        fprintf(to, ",\"lockCount\":%zu", irx__locks_print(to, e, LOCKS_MAX));
    }
}

static void write_check_command(FILE *to, const irx_election *e)
{
    const irx__command_place place = irx__command_place_of(&irx__view_of(e)->settings, NULL);
    char *command = IRX__REMEDY(&place, "check");
    if (command) {
        fputs(",\"checkCommand\":", to);
        irx__json_text(to, command, strlen(command));
    }
    free(command);
}

static void write_state(FILE *to, const state *s)
{
    const irx_status *status = &s->status;
    fputs("{\"name\":", to);
    irx__json_text(to, s->name, strlen(s->name));
    fputs(s->details ? "," : ",\"details\":false,", to);
    if (irx_id_none(status->session)) {
        fputs("\"id\":null", to);
    } else {
        irx__state_id_field(to, status->session);
    }
    fputs(",\"leader\":", to);
    write_leader_and_meta(to, s);
    fprintf(to, ",\"connected\":%s,\"guarantee\":\"%s\",\"remainingMs\":",
            status->connected ? "true" : "false", irx_guarantee_text(status->guarantee));
    if (status->remaining_ms > 0 && status->remaining_ms < INT64_MAX) {
        fprintf(to, "%" PRId64, status->remaining_ms);
    } else {
        fputs("null", to);
    }
    fprintf(to, ",\"memberCount\":%zu,\"members\":[", s->member_count);
    for (size_t i = 0; i < s->member_count && i < MEMBERS_MAX; i++) {
        fputs(i == 0 ? "" : ",", to);
        irx__state_member(to, &s->members[i],
                          irx__state_priority(s->election, s->members[i].session));
    }
    fputs("],\"successions\":", to);
    irx__successions_print(to, s->election, s->details);
    fputs(",\"history\":[", to);
    write_history(to, s->details ? s->history : "");
    irx_error conflict;
    fputs("],\"jobConflict\":", to);
    if (irx_election_job_conflict(s->election, &conflict)) {
        irx__json_text(to, conflict.text, strlen(conflict.text));
    } else {
        fputs("null", to);
    }
    fprintf(to, ",\"isReading\":%s", s->is_reading ? "true" : "false");
    fprintf(to, ",\"problemCount\":%zu,\"problems\":", s->problems.count);
    irx__problems_print(to, &s->problems, PROBLEMS_MAX);
    fprintf(to, ",\"removedCount\":%zu,\"removed\":", s->removed.count);
    irx__problems_print(to, &s->removed, PROBLEMS_MAX);
    fputs(",\"feeds\":", to);
    fprintf(to, ",\"feedCount\":%zu", irx__feeds_print(to, s->election, FEEDS_MAX));
    write_locks(to, s->election);
    fprintf(to, ",\"now\":%" PRId64, irx__clock_wall_ns() / 1000000);
    fprintf(to, ",\"timeoutMs\":%" PRId64, irx__view_of(s->election)->options.timeout_ns / 1000000);
    write_check_command(to, s->election);
    const irx__job_choice polls = {JOBS_MAX, has_problem, &s->problems, "", "", true};
    fputs(",\"polls\":", to);
    fprintf(to, ",\"pollCount\":%zu", irx__jobs_print(to, irx__monitor_of(s->election), &polls));
    const irx__job_choice jobs = {JOBS_MAX,  has_problem,   &s->problems,
                                  s->filter, s->other_case, false};
    fputs(",\"jobs\":", to);
    fprintf(to, ",\"jobCount\":%zu,\"partitions\":",
            irx__jobs_print(to, irx__monitor_of(s->election), &jobs));
    irx__ownership_print(to, &s->ownership, MEMBERS_MAX);
    fputc('}', to);
}

static void drop_meta(irx_member_info *member)
{
    member->meta = NULL;
    member->meta_length = 0;
}

/* `partitions` says what the cards do, and they can take 4 KB each. */
static void drop_unshown_metas(state *s)
{
    for (size_t i = 0; i < s->ownership.owner_count; i++) {
        drop_meta(&s->members[s->ownership.owners[i].member - s->members]);
    }
    for (size_t i = 0; !s->details && i < s->member_count; i++) {
        drop_meta(&s->members[i]);
    }
}

/* Null without memory. */
static char *print_redacted(const state *s)
{
    irx__written whole = {0}, shown = {0};
    FILE *to = irx__written_begin(&whole);
    if (!to) {
        return NULL;
    }
    write_state(to, s);
    if (irx__written_end(&whole, to) && (to = irx__written_begin(&shown)) != 0) {
        irx__redact(to, whole.text, s->details);
        irx__written_end(&shown, to);
    }
    free(whole.text);
    return shown.text;
}

static void drop_former_leader(state *s)
{
    if (!irx__state_names_former_leader(s->election, &s->status)) {
        return;
    }
    for (size_t i = 0; i < s->member_count; i++) {
        if (irx_id_equal(s->members[i].session, s->status.leader.session)) {
            s->members[i].role = IRX_ROLE_FOLLOWER;
        }
    }
    s->status.leader = (irx_leader){0};
}

int irx_election_state(irx_election *election, char **json)
{
    return irx_election_state_for(election, "", false, json);
}

int irx_election_state_for(irx_election *election, const char *query, bool details, char **json)
{
    *json = NULL;
    state s = {.election = election, .details = details};
    read_filter(query ? query : "", "job=", s.filter);
    read_filter(query ? query : "", "jobCase=", s.other_case);
    int failed = irx_election_status(election, &s.status);
    if (!failed) {
        failed = irx_election_members(election, &s.members, &s.member_count);
    }
    if (!failed) {
        drop_former_leader(&s);
        failed = irx__ownership_read(&s.ownership, election, s.members, s.member_count);
        drop_unshown_metas(&s);
    }
    if (!failed) {
        failed = irx_election_history(election, &s.history);
    }
    if (!failed) {
        /* First, so that a reading that ends in between cannot vouch for a list that lacks it. */
        s.is_reading = atomic_load(&irx__monitoring_of(election)->awaits_monitor) ||
                       irx__jobs_are_awaited(irx__monitor_of(election));
        s.problems =
            irx__problems_and_removed(election, details ? IRX__DETAILS : IRX__PUBLIC, &s.removed);
        failed = s.problems.is_out_of_memory ? IRX_ENOMEM : 0;
    }
    if (!failed) {
        s.name = irx__view_of(election)->settings.name;
        *json = print_redacted(&s);
    }
    irx__problems_free(&s.problems);
    irx__problems_free(&s.removed);
    irx__ownership_free(&s.ownership);
    irx_members_free(s.members);
    irx_text_free(s.history);
    return failed || *json ? failed : IRX_ENOMEM;
}
