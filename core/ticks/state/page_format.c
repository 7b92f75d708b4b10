/* A page of the job ledger as JSON: an object with one record per job.
 *
 *     {"nightly":{"rule":"0 3 * * * UTC","dueMs":…,"outcome":"done","tick":…,…},"":{"more":true}}
 *
 * A record that 0.2 has stored has only `rule` and `dueMs`. */
#include "base/utf8.h"
#include "ticks/state/page_json.h"

#include <stdlib.h>
#include <string.h>

/* What is printed of a record. Each form also lacks what the ones before it lack. */
typedef enum form {
    WHOLE,
    FEW_OLD_FAILURES, /* an old failure is one from which its job has recovered */
    WITHOUT_OLD_FAILURES,
    FEW_RUNS,
    WITHOUT_RUNS,
    SHARED_ERRORS, /* an error that several jobs have is stored once */
    SHORT_MESSAGE, /* of the others */
    ONLY_SHARED_ERRORS,
    WITHOUT_FAILURE,
    WITHOUT_STEPS,
    TIGHT,
    WITHOUT_SUCCESS
} form;

enum { FEW_PAST_RUNS = 4, OLD_FAILURES_KEPT = 4, SHORT_MESSAGE_MAX = 40 };

/* ---- reading --------------------------------------------------------------------------------- */

/* An outcome of a later version counts as an end. */
static irx_job_outcome outcome_of(const char *word)
{
    for (irx_job_outcome outcome = IRX_JOB_NONE; outcome <= IRX_JOB_INTERRUPTED; outcome++) {
        if (!word || strcmp(word, irx_job_outcome_text(outcome)) == 0) {
            return outcome;
        }
    }
    return IRX_JOB_DONE;
}

/* Pairs of a length and a count, up to the first that is none. */
static void read_steps(yyjson_val *array, irx__tick_step *steps)
{
    for (size_t i = 0; i < IRX__STEPS_KEPT; i++) {
        const uint64_t length = yyjson_get_uint(yyjson_arr_get(array, 2 * i));
        const uint64_t count = yyjson_get_uint(yyjson_arr_get(array, 2 * i + 1));
        if (length == 0 || length > IRX_TICK_MAX || count == 0 || count > IRX_TICK_MAX) {
            return;
        }
        steps[i] = (irx__tick_step){(int64_t)length, (int64_t)count};
    }
}

/* Each gap is [first, end, count, cause, is_estimated]. Reads up to the first malformed one. */
static void read_gaps(yyjson_val *array, irx__gap *gaps)
{
    for (size_t i = 0; i < IRX__GAPS_KEPT; i++) {
        int64_t numbers[5];
        for (size_t j = 0; j < 5; j++) {
            yyjson_val *number = yyjson_arr_get(yyjson_arr_get(array, i), j);
            if (!yyjson_is_uint(number) || yyjson_get_uint(number) > IRX_TICK_MAX) {
                return;
            }
            numbers[j] = yyjson_get_sint(number);
        }
        if (numbers[2] == 0 || numbers[3] >= IRX__GAP_CAUSES) {
            return;
        }
        gaps[i] = (irx__gap){numbers[0], numbers[1], numbers[2], (irx__gap_cause)numbers[3],
                             numbers[4] != 0};
    }
}

static void read_runner(yyjson_val *object, char runner[IRX__RUNNER_MAX + 1])
{
    const char *text = yyjson_get_str(yyjson_obj_get(object, "runner"));
    if (text && strlen(text) <= IRX__RUNNER_MAX) {
        memcpy(runner, text, strlen(text) + 1);
    }
}

static irx__pause pause_of(yyjson_val *object)
{
    const int64_t from_ms = number_of(object, "paused", 0);
    const int64_t resumed_ms = number_of(object, "resumed", 0);
    const int64_t until_ms = resumed_ms > 0 ? resumed_ms : number_of(object, "until", 0);
    if (from_ms == 0) {
        return (irx__pause){0};
    }
    return (irx__pause){from_ms, until_ms, resumed_ms > 0, number_of(object, "pausedAt", from_ms)};
}

static irx__removal removal_of(yyjson_val *object)
{
    return (irx__removal){number_of(object, "at", 0), number_of(object, "grace", 0),
                          number_of(object, "passed", 0)};
}

static irx__drain_note drain_of(yyjson_val *object)
{
    return (irx__drain_note){(uint64_t)number_of(object, "term", 0), number_of(object, "from", 0),
                             number_of(object, "until", 0)};
}

static irx__attempts attempts_of(yyjson_val *object)
{
    return (irx__attempts){
        .spent = number_of(object, "spent", 0),
        .again_ms = number_of(object, "again", 0),
        .is_exempt = yyjson_is_true(yyjson_obj_get(object, "exempt")),
        .is_unstarted = yyjson_is_true(yyjson_obj_get(object, "unstarted")),
        .is_last = yyjson_is_true(yyjson_obj_get(object, "last")),
        .is_made_up = yyjson_is_true(yyjson_obj_get(object, "madeUp")),
    };
}

static irx__manual_run manual_run_of(yyjson_val *object)
{
    irx__manual_run run = {
        .tick = number_of(object, "tick", 0),
        .at_ms = number_of(object, "at", 0),
        .duration_ms = number_of(object, "ms", -1),
        .term = (uint64_t)number_of(object, "term", 0),
        .outcome = outcome_of(yyjson_get_str(yyjson_obj_get(object, "outcome"))),
    };
    read_runner(object, run.runner);
    return run;
}

/* `errors` are the page's shared ones. False without memory. */
static bool read_failure(yyjson_val *object, yyjson_val *errors, irx__tick_record *record)
{
    if (!yyjson_is_obj(object)) {
        return true;
    }
    irx__failure *failure = record->failure = calloc(1, sizeof *failure);
    if (!failure) {
        return false;
    }
    const int64_t index = number_of(object, "same", -1);
    yyjson_val *texts = index >= 0 ? yyjson_arr_get(errors, (size_t)index) : object;
    const bool is_of_last_run = index >= 0 && record->tick != IRX__NO_TICK;
    failure->tick = number_of(object, "tick", is_of_last_run ? record->tick : 0);
    failure->at_ms = number_of(object, "at", 0);
    if (is_of_last_run) {
        memcpy(failure->runner, record->runner, sizeof failure->runner);
    }
    read_runner(object, failure->runner);
    irx__make_printable(failure->runner);
    irx__failure_text(failure->name, sizeof failure->name,
                      yyjson_get_str(yyjson_obj_get(texts, "name")));
    irx__failure_text(failure->message, sizeof failure->message,
                      yyjson_get_str(yyjson_obj_get(texts, "text")));
    return true;
}

static bool read_record(yyjson_val *object, yyjson_val *errors, irx__tick_record *record)
{
    const char *outcome = yyjson_get_str(yyjson_obj_get(object, "outcome"));
    const char *schedule = yyjson_get_str(yyjson_obj_get(object, "rule"));
    const int64_t attempt = number_of(object, "attempt", 0);
    *record = (irx__tick_record){
        .tick = number_of(object, "tick", IRX__NO_TICK),
        .previous = number_of(object, "prev", IRX__NO_TICK),
        .open = number_of(object, "open", IRX__NO_TICK),
        .before_jump = number_of(object, "jump", IRX__NO_TICK),
        .next = number_of(object, "dueMs", 0),
        .at_ms = number_of(object, "at", 0),
        .duration_ms = number_of(object, "ms", -1),
        .term = (uint64_t)number_of(object, "term", 0),
        .by = number_of(object, "by", -1),
        .crashed = (uint64_t)number_of(object, "crashed", 0),
        .skipped = number_of(object, "skipped", IRX__NO_TICK),
        .skips = number_of(object, "skips", 0),
        .is_blocked = yyjson_is_true(yyjson_obj_get(object, "blocked")),
        .attempt = attempt < INT32_MAX ? (uint32_t)attempt : INT32_MAX,
        .outcome = outcome_of(outcome),
        .is_brief = !outcome,
        .schedule = schedule ? strdup(schedule) : NULL,
        .attempts = attempts_of(object),
        .abort_mark = number_of(object, "abort", 0),
        .queued = number_of(object, "queued", 0),
        .queued_until_ms = number_of(object, "queuedUntil", 0),
        .pause = pause_of(object),
        .removal = removal_of(yyjson_obj_get(object, "removed")),
        .misses.count = number_of(object, "misses", 0),
        .success = number_of(object, "ok", IRX__NO_TICK),
        .older = {number_of(object, "okMs", 0), number_of(object, "undone", 0),
                  number_of(object, "failed", 0)},
        .interruptions = number_of(object, "cuts", 0),
        .manual = manual_run_of(yyjson_obj_get(object, "manual")),
        .poll = irx__poll_record_of(yyjson_obj_get(object, "poll")),
    };
    read_steps(yyjson_obj_get(object, "steps"), record->steps);
    read_runner(object, record->runner);
    read_gaps(yyjson_obj_get(object, "gaps"), record->misses.gaps);
    irx__past_runs_read(record, yyjson_get_str(yyjson_obj_get(object, "runs")));
    return read_failure(yyjson_obj_get(object, "error"), errors, record) &&
           (!schedule || record->schedule);
}

static bool is_ledger(yyjson_val *root)
{
    yyjson_obj_iter each = yyjson_obj_iter_with(root);
    for (yyjson_val *key; (key = yyjson_obj_iter_next(&each));) {
        yyjson_val *value = yyjson_obj_iter_get_val(key);
        const bool is_record = yyjson_obj_get(value, "outcome") || yyjson_obj_get(value, "dueMs");
        if (strlen(yyjson_get_str(key)) != yyjson_get_len(key) ||
            (yyjson_get_len(key) > 0 && !is_record)) {
            return false;
        }
    }
    return yyjson_is_obj(root);
}

static bool read_jobs(irx__ticks *ticks, irx__page *page, yyjson_val *root)
{
    yyjson_val *errors = yyjson_obj_get(yyjson_obj_get(root, ""), "errors");
    yyjson_obj_iter each = yyjson_obj_iter_with(root);
    for (yyjson_val *key; (key = yyjson_obj_iter_next(&each));) {
        yyjson_val *value = yyjson_obj_iter_get_val(key);
        if (yyjson_get_len(key) == 0) {
            page->has_more = yyjson_is_true(yyjson_obj_get(value, "more"));
            page->reset_ms = number_of(value, "reset", 0);
            page->declared_term = (uint64_t)number_of(value, "by", 0);
            page->drain = drain_of(yyjson_obj_get(value, "drain"));
            continue;
        }
        irx__job *job = irx__job_get(ticks, yyjson_get_str(key));
        if (!job) {
            return false;
        }
        /* A later page may have outlived the loss of an earlier one. Its copy is the stale one. */
        if (job->page && job->page <= page) {
            continue;
        }
        irx__job_place(ticks, job, NULL);
        const bool is_whole = read_record(value, errors, &job->record);
        irx__job_place(ticks, job, page);
        if (!is_whole) {
            return false;
        }
    }
    return true;
}

bool irx__page_load(irx__ticks *ticks, irx__page *page, const char *text, size_t length)
{
    while (page->jobs.first) {
        irx__job_wake(ticks, page->jobs.first);
        irx__job_place(ticks, page->jobs.first, NULL);
    }
    page->has_more = page->is_foreign = false;
    page->reset_ms = 0;
    page->declared_term = 0;
    page->drain = (irx__drain_note){0};
    if (length == 0) {
        return true;
    }
    yyjson_read_err error;
    yyjson_doc *document = yyjson_read_opts((char *)text, length, 0, NULL, &error);
    if (!document && error.code == YYJSON_READ_ERROR_MEMORY_ALLOCATION) {
        return false;
    }
    yyjson_val *root = yyjson_doc_get_root(document);
    page->is_foreign = !is_ledger(root);
    const bool is_whole = page->is_foreign || read_jobs(ticks, page, root);
    yyjson_doc_free(document);
    return is_whole;
}

/* ---- writing --------------------------------------------------------------------------------- */

static bool add_steps(yyjson_mut_doc *document, yyjson_mut_val *to, const irx__tick_step *steps)
{
    yyjson_mut_val *array = yyjson_mut_obj_add_arr(document, to, "steps");
    bool ok = array;
    for (size_t i = 0; ok && i < IRX__STEPS_KEPT && steps[i].count > 0; i++) {
        ok = yyjson_mut_arr_add_int(document, array, steps[i].length) &&
             yyjson_mut_arr_add_int(document, array, steps[i].count);
    }
    return ok;
}

static bool add_gaps(yyjson_mut_doc *document, yyjson_mut_val *to, const irx__gap *gaps)
{
    yyjson_mut_val *array = yyjson_mut_obj_add_arr(document, to, "gaps");
    bool ok = array;
    for (const irx__gap *gap = gaps; ok && gap < gaps + IRX__GAPS_KEPT && gap->count > 0; gap++) {
        const int64_t numbers[] = {gap->first, gap->end, gap->count, gap->cause, gap->is_estimated};
        ok = yyjson_mut_arr_append(array, yyjson_mut_arr_with_sint64(document, numbers, 5));
    }
    return ok;
}

static bool add_pause(yyjson_mut_doc *document, yyjson_mut_val *to, const irx__pause *pause)
{
    const char *end = pause->is_resumed ? "resumed" : "until";
    return yyjson_mut_obj_add_int(document, to, "paused", pause->from_ms) &&
           (pause->until_ms == 0 || yyjson_mut_obj_add_int(document, to, end, pause->until_ms));
}

static bool add_removal(yyjson_mut_doc *document, yyjson_mut_val *record,
                        const irx__removal *removal)
{
    yyjson_mut_val *to = yyjson_mut_obj_add_obj(document, record, "removed");
    return yyjson_mut_obj_add_int(document, to, "at", removal->at_ms) &&
           yyjson_mut_obj_add_int(document, to, "grace", removal->grace_ms) &&
           (removal->passed_ms == 0 ||
            yyjson_mut_obj_add_int(document, to, "passed", removal->passed_ms));
}

static bool add_drain(yyjson_mut_doc *document, yyjson_mut_val *own, const irx__drain_note *note)
{
    yyjson_mut_val *to = yyjson_mut_obj_add_obj(document, own, "drain");
    return yyjson_mut_obj_add_uint(document, to, "term", note->term) &&
           yyjson_mut_obj_add_int(document, to, "from", note->from_ms) &&
           yyjson_mut_obj_add_int(document, to, "until", note->until_ms);
}

static bool add_attempts(yyjson_mut_doc *document, yyjson_mut_val *to,
                         const irx__tick_record *record)
{
    const irx__attempts *attempts = &record->attempts;
    return (attempts->spent == 0 ||
            yyjson_mut_obj_add_int(document, to, "spent", attempts->spent)) &&
           (attempts->again_ms == 0 ||
            yyjson_mut_obj_add_int(document, to, "again", attempts->again_ms)) &&
           (!attempts->is_exempt || yyjson_mut_obj_add_true(document, to, "exempt")) &&
           (!attempts->is_unstarted || yyjson_mut_obj_add_true(document, to, "unstarted")) &&
           (!attempts->is_last || yyjson_mut_obj_add_true(document, to, "last")) &&
           (!attempts->is_made_up || yyjson_mut_obj_add_true(document, to, "madeUp")) &&
           (record->abort_mark == 0 ||
            yyjson_mut_obj_add_int(document, to, "abort", record->abort_mark));
}

static bool add_manual_run(yyjson_mut_doc *document, yyjson_mut_val *record,
                           const irx__manual_run *run)
{
    yyjson_mut_val *to = yyjson_mut_obj_add_obj(document, record, "manual");
    return yyjson_mut_obj_add_str(document, to, "outcome", irx_job_outcome_text(run->outcome)) &&
           (run->tick == 0 || yyjson_mut_obj_add_int(document, to, "tick", run->tick)) &&
           yyjson_mut_obj_add_int(document, to, "at", run->at_ms) &&
           (run->duration_ms < 0 || yyjson_mut_obj_add_int(document, to, "ms", run->duration_ms)) &&
           yyjson_mut_obj_add_uint(document, to, "term", run->term) &&
           yyjson_mut_obj_add_str(document, to, "runner", run->runner);
}

static bool add_failure(yyjson_mut_doc *document, yyjson_mut_val *record,
                        const irx__failure *failure, form how)
{
    char text[IRX__MESSAGE_MAX + 1];
    irx__failure_text(text, how < SHORT_MESSAGE ? sizeof text : SHORT_MESSAGE_MAX + 1,
                      failure->message);
    yyjson_mut_val *to = yyjson_mut_obj_add_obj(document, record, "error");
    return yyjson_mut_obj_add_int(document, to, "tick", failure->tick) &&
           yyjson_mut_obj_add_int(document, to, "at", failure->at_ms) &&
           yyjson_mut_obj_add_str(document, to, "runner", failure->runner) &&
           (!failure->name[0] || yyjson_mut_obj_add_str(document, to, "name", failure->name)) &&
           (!text[0] || yyjson_mut_obj_add_strcpy(document, to, "text", text));
}

static bool add_shared_failure(yyjson_mut_doc *document, yyjson_mut_val *object,
                               const irx__tick_record *record, size_t index)
{
    const irx__failure *failure = record->failure;
    const bool has_run = record->tick != IRX__NO_TICK && !record->is_brief;
    yyjson_mut_val *to = yyjson_mut_obj_add_obj(document, object, "error");
    return yyjson_mut_obj_add_int(document, to, "at", failure->at_ms) &&
           yyjson_mut_obj_add_uint(document, to, "same", index) &&
           ((has_run && failure->tick == record->tick) ||
            yyjson_mut_obj_add_int(document, to, "tick", failure->tick)) &&
           ((has_run && strcmp(failure->runner, record->runner) == 0) ||
            yyjson_mut_obj_add_str(document, to, "runner", failure->runner));
}

static bool add_runs(yyjson_mut_doc *document, yyjson_mut_val *to, const irx__tick_record *record,
                     size_t most)
{
    char text[IRX__PAST_RUNS_SIZE];
    irx__past_runs_print(record, most, text);
    const irx__older_runs older = irx__runs_before(record, most);
    return yyjson_mut_obj_add_strcpy(document, to, "runs", text) &&
           (older.success_ms == 0 ||
            yyjson_mut_obj_add_int(document, to, "okMs", older.success_ms)) &&
           (older.first == 0 || yyjson_mut_obj_add_int(document, to, "undone", older.first)) &&
           (older.failed == 0 || yyjson_mut_obj_add_int(document, to, "failed", older.failed)) &&
           (record->interruptions == 0 || record->outcome == IRX_JOB_DONE ||
            yyjson_mut_obj_add_int(document, to, "cuts", record->interruptions));
}

static bool add_history(yyjson_mut_doc *document, yyjson_mut_val *to,
                        const irx__tick_record *record, form how, bool is_brief)
{
    const int64_t success = irx__last_success(record);
    const bool is_implied = success == record->tick && !is_brief && record->outcome == IRX_JOB_DONE;
    bool ok = success == IRX__NO_TICK || is_implied || how == WITHOUT_SUCCESS ||
              yyjson_mut_obj_add_int(document, to, "ok", success);
    if (record->past_count > 0 && how < WITHOUT_RUNS && !is_brief) {
        ok = ok &&
             add_runs(document, to, record, how < FEW_RUNS ? record->past_count : FEW_PAST_RUNS);
    }
    if (record->misses.count > 0 && how < TIGHT) {
        ok = ok && yyjson_mut_obj_add_int(document, to, "misses", record->misses.count) &&
             (how >= WITHOUT_RUNS || add_gaps(document, to, record->misses.gaps));
    }
    return ok;
}

static bool add_record(yyjson_mut_doc *document, yyjson_mut_val *to, const irx__tick_record *record,
                       form how)
{
    const bool is_tight = how >= TIGHT;
    const struct {
        const char *key;
        int64_t value;
        int64_t absent;
    } numbers[] = {
        {"tick", record->tick, IRX__NO_TICK},
        {"prev", record->previous, IRX__NO_TICK},
        {"jump", record->before_jump, IRX__NO_TICK},
        {"at", record->at_ms, 0},
        {"ms", record->duration_ms, -1},
        {"term", (int64_t)record->term, 0},
        {"attempt", record->attempt, 0},
        {"open", record->open, IRX__NO_TICK},
        {"by", record->by == (int64_t)record->term && record->by != 0 ? -1 : record->by, -1},
        {"crashed",
         !is_tight && irx__scheduled_by(record, record->crashed) ? (int64_t)record->crashed : 0, 0},
        {"skipped", record->skipped, IRX__NO_TICK},
        {"skips", is_tight ? 0 : record->skips, 0},
        {"queued", how < WITHOUT_STEPS ? record->queued : 0, 0},
        {"queuedUntil", how < WITHOUT_STEPS ? record->queued_until_ms : 0, 0},
    };
    bool ok = !record->schedule || yyjson_mut_obj_add_str(document, to, "rule", record->schedule);
    const bool is_brief = record->is_brief || (is_tight && record->schedule && record->next > 0);
    if (record->next > 0 || is_brief) {
        ok = ok && yyjson_mut_obj_add_int(document, to, "dueMs", record->next);
    }
    if (record->pause.from_ms > 0) {
        ok = ok && add_pause(document, to, &record->pause) &&
             (record->pause.began_ms == record->pause.from_ms || is_tight ||
              yyjson_mut_obj_add_int(document, to, "pausedAt", record->pause.began_ms));
    }
    if (record->poll.by > 0) {
        ok = ok && irx__poll_record_add(document, to, &record->poll, is_tight);
    }
    if (record->manual.outcome != IRX_JOB_NONE && how < WITHOUT_STEPS) {
        ok = ok && add_manual_run(document, to, &record->manual);
    }
    if (is_brief) {
        return ok && add_history(document, to, record, how, true);
    }
    ok = ok &&
         yyjson_mut_obj_add_str(document, to, "outcome", irx_job_outcome_text(record->outcome));
    for (size_t i = 0; ok && i < sizeof numbers / sizeof numbers[0]; i++) {
        ok = numbers[i].value == numbers[i].absent ||
             yyjson_mut_obj_add_int(document, to, numbers[i].key, numbers[i].value);
    }
    if (record->removal.at_ms > 0 && !is_tight) {
        ok = ok && add_removal(document, to, &record->removal);
    }
    if (record->is_blocked) {
        ok = ok && yyjson_mut_obj_add_true(document, to, "blocked");
    }
    if (how < WITHOUT_STEPS && record->steps[0].count > 0) {
        ok = ok && add_steps(document, to, record->steps);
    }
    ok = ok && add_history(document, to, record, how, false);
    return ok && (is_tight || record->runner[0] == '\0' ||
                  yyjson_mut_obj_add_str(document, to, "runner", record->runner));
}

static bool has_old_failure(const irx__job *job)
{
    return job->record.failure && irx__has_recovered(&job->record);
}

/* The time after which this form keeps old failures. */
static int64_t old_failures_after(const irx__page *page, form how)
{
    if (how != FEW_OLD_FAILURES) {
        return how == WHOLE ? -1 : INT64_MAX;
    }
    int64_t newest[OLD_FAILURES_KEPT + 1] = {0};
    for (const irx__job *job = page->jobs.first; job; job = job->next) {
        int64_t at_ms = has_old_failure(job) ? job->record.failure->at_ms : 0;
        for (size_t i = 0; i <= OLD_FAILURES_KEPT; i++) {
            const int64_t other_ms = newest[i];
            newest[i] = at_ms > other_ms ? at_ms : other_ms;
            at_ms = at_ms > other_ms ? other_ms : at_ms;
        }
    }
    return newest[OLD_FAILURES_KEPT];
}

static char *print(const irx__page *page, form how, size_t *length)
{
    yyjson_mut_doc *document = yyjson_mut_doc_new(NULL);
    yyjson_mut_val *root = yyjson_mut_obj(document);
    yyjson_mut_doc_set_root(document, root);
    const int64_t old_after_ms = old_failures_after(page, how);
    const bool shares = how >= SHARED_ERRORS && how < WITHOUT_FAILURE;
    const irx__shared_errors shared =
        shares ? irx__shared_errors_of(page) : (irx__shared_errors){0};
    bool ok = root;
    for (const irx__job *job = page->jobs.first; ok && job; job = job->next) {
        if (!job->is_reset) {
            yyjson_mut_val *to = yyjson_mut_obj_add_obj(document, root, job->name);
            const irx__failure *failure = job->record.failure;
            const bool shows_failure = failure && how < WITHOUT_FAILURE &&
                                       (failure->at_ms > old_after_ms || !has_old_failure(job));
            const size_t index =
                shows_failure ? irx__shared_error_index(&shared, failure) : shared.count;
            ok = to && add_record(document, to, &job->record, how) &&
                 (index < shared.count ? add_shared_failure(document, to, &job->record, index)
                                       : !shows_failure || how == ONLY_SHARED_ERRORS ||
                                             add_failure(document, to, failure, how)) &&
                 (how == WITHOUT_SUCCESS || add_attempts(document, to, &job->record));
        }
    }
    const bool has_reset = page->reset_ms > 0 && how < WITHOUT_SUCCESS;
    const bool is_declared = page->declared_term > 0 && how < WITHOUT_SUCCESS;
    const bool has_drain = page->drain.term > 0 && how < TIGHT;
    if (ok && (page->has_more || has_reset || is_declared || has_drain || shared.count > 0)) {
        yyjson_mut_val *own = yyjson_mut_obj_add_obj(document, root, "");
        ok = (!page->has_more || yyjson_mut_obj_add_true(document, own, "more")) &&
             (!is_declared || yyjson_mut_obj_add_uint(document, own, "by", page->declared_term)) &&
             (!has_drain || add_drain(document, own, &page->drain)) &&
             (shared.count == 0 || irx__shared_errors_add(document, own, &shared)) &&
             (!has_reset || yyjson_mut_obj_add_int(document, own, "reset", page->reset_ms));
    }
    char *text = ok ? yyjson_mut_write(document, 0, length) : NULL;
    yyjson_mut_doc_free(document);
    return text;
}

/* A page that 504ac8a filled has no room for whole records. It keeps the brief form, which still
 * prevents a second start. */
char *irx__page_print(const irx__ticks *ticks, irx__page *page, size_t *length)
{
    char *text = print(page, WHOLE, length);
    page->is_tight = false;
    for (form how = WHOLE + 1; text && *length > ticks->page_bytes && how <= WITHOUT_SUCCESS;
         how++) {
        free(text);
        text = print(page, how, length);
        page->is_tight = how >= TIGHT;
    }
    return text;
}
