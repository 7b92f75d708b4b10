/* Looks for the jobs and feeds that `check --expect` names. No stored state tells a deploy from a loss, so
 * work counts as missing only once this command has watched its absence for as long as a vacancy may last. */
#include "cli/check.h"
#include "features/jobs/jobs.h"
#include "features/problems/problem_rules.h"
#include "features/work/declared_work.h"
#include "os/clock.h"
#include "runtime/view.h"

#include <stdlib.h>
#include <string.h>

enum {
    LOOK_MS = 200,
    ABSENT_MS = IRX__LEADERLESS_MS,
    UNTOLD_MS = ABSENT_MS + 15000, /* the members take 10 s to list their jobs to a new leader */
    FORGOTTEN_PAUSE_MS = 24 * 3600000,
    UNMARKED_MS = 190000 /* a steady leader marks an overdue job within three minutes */
};

/* ---- one look -------------------------------------------------------------------------------- */

/* What the first reading shows may be what a dead leader left. Unlike cli_await_life, this never waits. A
 * successor has to renew too, because for a moment the ledger still shows its predecessor's jobs as live. */
static cli_presence leader_of(irx_election *election, cli_sighting *first, cli_presence vacant)
{
    const irx__election_view *v = irx__view_of(election);
    irx__election_lock(election);
    const irx_id holder = v->roster.holder;
    const int64_t renewed_ns = v->roster.holder_news_ns;
    irx__election_unlock(election);
    irx_status status;
    irx_election_status(election, &status);
    if (atomic_load(&v->onsets.unanswered_ms) > 0) {
        return CLI_WORK_UNREAD;
    }
    if (status.leader.term == 0 || atomic_load(&v->onsets.leaderless_ms) > 0) {
        return vacant;
    }
    if (!irx_id_equal(holder, status.leader.session)) {
        return CLI_WORK_UNCONFIRMED;
    }
    const bool is_new = first->term != status.leader.term;
    if (is_new) {
        *first = (cli_sighting){status.leader.term, renewed_ns};
    }
    const bool is_alive = v->options.kernel ? !is_new : renewed_ns != first->renewed_ns;
    return is_alive ? CLI_WORK_PRESENT : CLI_WORK_UNCONFIRMED;
}

static int64_t elected_ms_of(irx_election *election)
{
    const irx__successions *successions = &irx__view_of(election)->successions;
    irx__election_lock(election);
    const int64_t elected_ms =
        successions->count > 0 ? successions->list[successions->count - 1].note.since_ms : 0;
    irx__election_unlock(election);
    return elected_ms;
}

typedef struct search {
    cli_expected *found; /* one for each --expect */
    const cli_checked *checked;
    cli_presence leader;
    int64_t elected_ms;
} search;

static void offer(const search *s, const char *name, cli_expected answer)
{
    for (size_t i = 0; i < s->checked->arguments->expected_count; i++) {
        cli_expected *best = &s->found[i];
        if (answer.presence > best->presence && strcmp(best->name, name) == 0) {
            answer.name = best->name;
            answer.where = s->checked;
            *best = answer;
        }
    }
}

/* node-cron and Celery leave a job that was due at the election unmarked until its next tick. */
static bool may_await_mark(const search *s, const irx__tick_record *record)
{
    return record->next > 0 && record->next <= s->elected_ms &&
           irx__last_interval(record) >= ABSENT_MS &&
           irx__clock_wall_ns() / 1000000 - s->elected_ms < UNMARKED_MS;
}

static cli_presence presence_of_job(const search *s, const irx__tick_record *record)
{
    const bool was_withdrawn = record->by == 0;
    if (!record->schedule && !was_withdrawn && !record->is_unscheduled) {
        return CLI_WORK_UNDECLARED;
    }
    if (s->leader < CLI_WORK_UNCONFIRMED || record->is_led) {
        return s->leader;
    }
    /* A listed job counts only if a candidate has it, which look() asks. */
    if (!record->is_unscheduled && !record->is_listed) {
        return CLI_WORK_UNTOLD;
    }
    return may_await_mark(s, record) ? CLI_WORK_UNMARKED : CLI_WORK_UNSCHEDULED;
}

static cli_presence presence_of_poll(const search *s, const irx__tick_record *record)
{
    if (s->leader < CLI_WORK_UNCONFIRMED || record->is_led || record->is_listed) {
        return s->leader;
    }
    return record->is_unscheduled ? CLI_WORK_UNSCHEDULED : CLI_WORK_UNTOLD;
}

static void offer_job(void *argument, const char *job, const irx__tick_record *record)
{
    const search *s = argument;
    const bool is_forgotten = irx__job_open_pause_ms(record) >= FORGOTTEN_PAUSE_MS;
    const cli_expected answer = {
        .presence = record->poll_name ? presence_of_poll(s, record) : presence_of_job(s, record),
        .is_poll = record->poll_name,
        .paused_ms = is_forgotten ? record->pause.began_ms : 0,
    };
    for (size_t i = 0; i < s->checked->arguments->expected_count; i++) {
        if (irx__job_is_named(job, record, s->found[i].name)) {
            offer(s, s->found[i].name, answer);
        }
    }
}

/* A poll has no record under a leader of version 0.10, or on a backend without a ledger. */
static bool leader_lists(irx_election *election, const char *name)
{
    irx__election_lock(election);
    const irx__work_list list = irx__declared_work_of_leader(election);
    irx__election_unlock(election);
    return list.count <= IRX__WORK_LISTED_MAX && !list.is_summary &&
           !irx__work_list_lacks(&list, irx__work_digest(name));
}

static void offer_feed(const search *s, cli_observer *feed)
{
    irx_election *election = feed->election;
    const cli_presence vacant = cli_feed_exists(feed) ? CLI_WORK_UNOWNED : CLI_WORK_UNRECORDED;
    offer(s,
          irx__feed_name_in(irx__view_of(election)->settings.name,
                            irx__view_of(s->checked->election)->settings.name),
          (cli_expected){.presence = leader_of(election, &feed->first, vacant),
                         .is_feed = true,
                         .since_ms = atomic_load(&irx__view_of(election)->onsets.renewed_ms)});
}

static void look(cli_expected *found, cli_checked *c)
{
    cli_discard_events(c->election, 0);
    search s = {found, c, leader_of(c->election, &c->first, CLI_WORK_LEADERLESS),
                elected_ms_of(c->election)};
    irx__jobs_each(c->election, offer_job, &s);
    for (size_t i = 0; i < c->arguments->expected_count; i++) {
        const bool is_unrecorded = found[i].presence == CLI_WORK_UNRECORDED;
        if (irx__jobs_standby_has(c->election, found[i].name) ||
            (is_unrecorded && leader_lists(c->election, found[i].name))) {
            offer(&s, found[i].name,
                  (cli_expected){.presence = s.leader, .paused_ms = found[i].paused_ms});
        }
    }
    for (cli_observer *feed = c->feeds; feed; feed = feed->next) {
        cli_discard_events(feed->election, 0);
        offer_feed(&s, feed);
    }
}

/* ---- the wait -------------------------------------------------------------------------------- */

/* The store may not list its feeds, and a deploy may be about to start this one. */
static void observe_as_feed(cli_checked *c, const char *feed)
{
    char name[IRX_NAME_MAX + 1];
    irx__settings scratch;
    irx_error error;
    if (snprintf(name, sizeof name, "%s" IRX__FEED_INFIX "%s",
                 irx__view_of(c->election)->settings.name, feed) > IRX_NAME_MAX ||
        irx__option_apply(&scratch, "name", name, &error) != 0) {
        return; /* only a job can have such a name */
    }
    char *guest = cli_url_of_guest(c->arguments);
    (void)cli_observers_add(&c->feeds, c->arguments, guest ? guest : cli_url(c->arguments), name);
    free(guest);
}

static bool is_open(cli_presence presence, int64_t watched_ms)
{
    switch (presence) {
    case CLI_WORK_PRESENT:
    case CLI_WORK_UNDECLARED: return false;
    case CLI_WORK_UNCONFIRMED: return true; /* its lease ends this */
    case CLI_WORK_UNREAD:
    case CLI_WORK_UNTOLD: return watched_ms < UNTOLD_MS;
    default: return watched_ms < ABSENT_MS;
    }
}

/* Work that was once found stays found. Any other answer is taken anew. */
static void look_at_all(cli_expected *expected, cli_checked *all, size_t count)
{
    const cli_arguments *arguments = all->arguments;
    cli_presence least = CLI_WORK_UNRECORDED;
    for (size_t i = 0; i < count; i++) {
        if (!all[i].election ||
            atomic_load(&irx__view_of(all[i].election)->onsets.unanswered_ms) > 0) {
            least = CLI_WORK_UNREAD;
        }
    }
    for (size_t i = 0; i < arguments->expected_count; i++) {
        if (expected[i].presence < CLI_WORK_UNDECLARED) {
            expected[i] =
                (cli_expected){.name = arguments->expected[i], .presence = least, .where = all};
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (all[i].election) {
            look(expected, &all[i]);
        }
    }
}

static void await_all(cli_expected *expected, cli_checked *all, size_t count)
{
    const int64_t began_ms = irx__clock_boot_ns() / 1000000;
    bool is_observed[CLI_EXPECTED_MAX] = {0}, is_told[CLI_EXPECTED_MAX] = {0};
    for (;;) {
        const int64_t watched_ms = irx__clock_boot_ns() / 1000000 - began_ms;
        bool waits = false;
        for (size_t i = 0; i < all->arguments->expected_count; i++) {
            const cli_expected *it = &expected[i];
            waits = waits || is_open(it->presence, watched_ms);
            if (it->presence >= CLI_WORK_UNCONFIRMED) {
                continue;
            }
            for (size_t k = 0; k < count && !is_observed[i]; k++) {
                observe_as_feed(&all[k], it->name);
            }
            is_observed[i] = true;
            if (watched_ms >= IRX__HANDOVER_MS && !is_told[i]) {
                cli_say("waiting to see whether an instance has \"%s\"", it->name);
                is_told[i] = true;
            }
        }
        if (!waits) {
            return;
        }
        cli_discard_events(all->election, LOOK_MS);
        look_at_all(expected, all, count);
    }
}

void cli_watch_expected(cli_expected *expected, cli_checked *all, size_t count)
{
    const int64_t began_ms = irx__clock_wall_ns() / 1000000;
    const size_t expected_count = all->arguments->expected_count;
    if (expected_count == 0) {
        return;
    }
    memset(expected, 0, expected_count * sizeof *expected);
    look_at_all(expected, all, count);
    size_t reached = 0;
    while (reached < count && all[reached].election) {
        reached++;
    }
    if (reached == count) {
        await_all(expected, all, count);
    }
    for (size_t i = 0; i < expected_count; i++) {
        expected[i].since_ms = expected[i].since_ms > 0 ? expected[i].since_ms : began_ms;
    }
}
