/* Gathers the facts that problem_rules.h judges. It decides nothing itself. */
#include "features/problems/problems.h"

#include "base/written.h"
#include "features/groups/grouping.h"
#include "features/groups/ownership.h"
#include "features/jobs/jobs.h"
#include "features/problems/problem_rules.h"
#include "features/work/declared_work.h"
#include "ledger/note.h"
#include "medium/seat.h"
#include "os/clock.h"
#include "runtime/fork.h"

#include <inttypes.h>
#include <string.h>

typedef struct survey {
    irx__problems list;
    irx__problem_facts facts; /* of the election that is being judged */
    irx__problems *removed;
    irx__disclosure disclosure;
    char leader[IRX_LABEL_MAX + 1]; /* that of the facts */
} survey;

irx__command_place irx__command_place_of(const irx__settings *settings, const char *url)
{
    const char *space = settings->has_namespace ? settings->namespace_name : NULL;
    return (irx__command_place){settings->name, space, url, &settings->access};
}

/* False if the election is stopped. */
static bool read_facts(survey *s, irx_election *e)
{
    const irx__election_view *v = irx__view_of(e);
    const char *url = s->disclosure == IRX__WITH_URL ? v->url->shown : NULL;
    s->facts = (irx__problem_facts){
        .place = irx__command_place_of(&v->settings, url),
        .hides_errors = s->disclosure == IRX__PUBLIC,
        .now_ms = irx__clock_wall_ns() / 1000000,
        .unanswered_ms = atomic_load(&v->onsets.unanswered_ms),
        .leaderless_ms = atomic_load(&v->onsets.leaderless_ms),
        .renewed_ms = atomic_load(&v->onsets.renewed_ms),
        .awaits_lease = irx__waits_length_ms(e, IRX__HANDOVER_MS) > 0,
        .is_between_ticks = atomic_load(&v->successions.is_vacancy_planned),
        .removed = s->removed,
    };
    irx__election_lock(e);
    if (v->successions.count > 0) {
        s->facts.elected_ms = v->successions.list[v->successions.count - 1].note.since_ms;
    }
    irx__election_unlock(e);
    return irx__snapshot_read(&v->snapshot).role != IRX_ROLE_STOPPED;
}

static bool is_parent_running(const irx_election *feed)
{
    for (irx_election *e = irx__runtime_state.handles; e; e = irx__view_of(e)->next_handle) {
        survey parent = {0};
        if (irx__feed_name_in(irx__view_of(feed)->settings.name, irx__view_of(e)->settings.name) &&
            irx__election_is_beside(feed, e) && read_facts(&parent, e)) {
            irx__judge_election(&parent.list, &parent.facts);
            const bool is_running = parent.list.count == 0;
            irx__problems_free(&parent.list);
            return is_running;
        }
    }
    return false;
}

/* An owner that crashes leaves its lease behind, and a standby its row. */
static bool is_retired(irx_election *feed)
{
    const irx__election_view *v = irx__view_of(feed);
    irx__election_lock(feed);
    const bool is_empty = v->roster.count == 0;
    irx__election_unlock(feed);
    return is_empty && v->options.hidden && atomic_load(&v->successions.was_given_up) &&
           !atomic_load(&irx__monitoring_of(feed)->is_expected_feed) && is_parent_running(feed);
}

static void add_feed(void *argument, irx_election *e, const char *name)
{
    survey *s = argument;
    irx__feed_report report;
    if (!read_facts(s, e) || !irx__feed_report_read(e, &report)) {
        return;
    }
    /* An observer has found the election by its name alone, which may not be that of a feed. */
    if (report.document || !irx__view_of(e)->options.hidden ||
        atomic_load(&irx__monitoring_of(e)->is_expected_feed)) {
        s->facts.is_retired = is_retired(e);
        irx__judge_feed(&s->list, &s->facts, name, &report);
    }
    irx__feed_report_free(&report);
}

static void drop_relayed(void *list, irx_election *e, const char *name)
{
    if (irx__snapshot_read(&irx__view_of(e)->snapshot).role != IRX_ROLE_STOPPED) {
        irx__drop_relayed_feed(list, name);
    }
}

static void add_job(void *argument, const char *job, const irx__tick_record *record)
{
    survey *s = argument;
    (record->poll_name ? irx__judge_poll : irx__judge_job)(&s->list, &s->facts, job, record);
}

static void add_ledger(survey *s, irx_election *e)
{
    irx_error why;
    const int64_t since_ms = irx__jobs_obstacle(e, &why);
    if (since_ms > 0) {
        irx__add_unusable_ledger(&s->list, &s->facts, since_ms, why.text);
    }
    irx__jobs_each(e, add_job, s);
}

static bool has_note(const irx__row_notes *notes, const irx__row_note *note)
{
    for (size_t i = 0; i < notes->count; i++) {
        if (notes->items[i].kind == note->kind && strcmp(notes->items[i].name, note->name) == 0) {
            return true;
        }
    }
    return false;
}

/* `leaders` has the leader's notes; null: nobody is known to lead. */
static void add_notes(survey *s, irx_id session, const char *label, const irx__row_notes *notes,
                      const irx__row_notes *leaders)
{
    char id[9];
    if (s->disclosure == IRX__PUBLIC && notes->count > 0) {
        snprintf(id, sizeof id, "%08" PRIx32, irx__short_id(session));
        label = id;
    }
    for (size_t i = 0; i < notes->count; i++) {
        s->facts.has_moved = leaders && !has_note(leaders, &notes->items[i]);
        irx__judge_note(&s->list, &s->facts, label, &notes->items[i]);
    }
}

/* Under the lock. This member's own row may have had no room for its notes. */
static void read_notes(irx_election *e, const irx_member *row, irx__row_notes *notes)
{
    if (irx_id_equal(row->session, irx__view_of(e)->session)) {
        irx__declared_work_notes(e, notes);
    } else {
        const irx__work_list list = irx__work_list_of(row, irx__view_of(e)->roster.table->metas);
        irx__row_notes_read(notes, &list);
    }
}

/* Under the lock. */
static void read_members(survey *s, const irx_election *e)
{
    const irx__election_view *v = irx__view_of(e);
    if (!irx_id_none(v->leader.session)) {
        s->facts.leader = s->leader;
        if (s->disclosure == IRX__PUBLIC || !v->leader.label[0]) {
            snprintf(s->leader, sizeof s->leader, "%08" PRIx32, irx__short_id(v->leader.session));
        } else {
            snprintf(s->leader, sizeof s->leader, "%s", v->leader.label);
        }
    }
    irx__member_set *candidates = &s->facts.candidates;
    for (size_t i = 0; i < v->roster.count && v->roster.omitted == 0; i++) {
        const irx_member *row = &v->roster.members[i];
        if (!row->candidate ||
            irx__preference_is_idle(irx__preference_of(row, v->roster.table->metas))) {
            continue;
        }
        if (candidates->count == IRX__FAILED_ON_MAX) {
            candidates->count = 0;
            return;
        }
        candidates->ids[candidates->count++] = irx__short_id(row->session);
    }
}

static void add_rows(survey *s, irx_election *e)
{
    const irx__election_view *v = irx__view_of(e);
    irx__row_notes notes;
    irx__row_notes of_leader;
    irx__election_lock(e);
    read_members(s, e);
    const irx_member *leader = irx__roster_find(e, v->leader.session);
    const irx__row_notes *leaders = leader ? &of_leader : nullptr;
    if (leader) {
        read_notes(e, leader, &of_leader);
    }
    for (size_t i = 0; i < v->roster.count; i++) {
        const irx_member *row = &v->roster.members[i];
        if (!irx_id_equal(row->session, v->session)) {
            read_notes(e, row, &notes);
            add_notes(s, row->session, row->label, &notes, leaders);
        }
    }
    irx__declared_work_notes(e, &notes);
    const irx_id session = v->session;
    irx__election_unlock(e);
    add_notes(s, session, v->settings.label, &notes, leaders);
}

/* An observer does not follow the group, so it times what it finds from one call to the next. */
static void observe_partitions(survey *s, irx_election *e)
{
    irx_member_info *members;
    size_t count;
    irx__ownership o = {0};
    if (irx_election_members(e, &members, &count) || irx__ownership_read(&o, e, members, count)) {
        s->list.is_out_of_memory = true;
    }
    const size_t unowned = irx__set_size(&o.unowned, o.count);
    const size_t unworked = irx__set_size(&o.unworked, o.count);
    irx__election_note_idle(e, unowned + unworked > 0);
    irx__judge_partitions(&s->list, &s->facts, unowned, unworked,
                          atomic_load(&irx__view_of(e)->onsets.idle_ms));
    irx__ownership_free(&o);
    irx_members_free(members);
}

static void add_partitions(survey *s, irx_election *e)
{
    const irx__grouping *g = irx__grouping_of(e);
    if (g) {
        irx__election_lock(e);
        irx__judge_partitions(&s->list, &s->facts, g->unowned, g->unworked,
                              atomic_load(&irx__view_of(e)->onsets.idle_ms));
        irx__election_unlock(e);
    } else if (irx__view_of(e)->options.hidden) {
        observe_partitions(s, e);
    }
}

static void add_election(survey *s, irx_election *e)
{
    if (!read_facts(s, e)) {
        return;
    }
    irx__judge_election(&s->list, &s->facts);
    if (!irx__is_cut_off(&s->facts)) {
        add_rows(s, e);
        add_partitions(s, irx__monitor_of(e));
        add_ledger(s, irx__monitor_of(e));
    }
}

irx__problems irx__problems_of(irx_election *e, irx__disclosure disclosure)
{
    return irx__problems_and_removed(e, disclosure, NULL);
}

irx__problems irx__problems_and_removed(irx_election *e, irx__disclosure disclosure,
                                        irx__problems *removed)
{
    survey s = {.removed = removed, .disclosure = disclosure};
    add_election(&s, e);
    if (!irx__is_cut_off(&s.facts)) {
        pthread_mutex_lock(&irx__runtime_state.lock);
        irx__feeds_each(e, drop_relayed, &s.list);
        irx__feeds_each(e, add_feed, &s);
        pthread_mutex_unlock(&irx__runtime_state.lock);
    }
    irx__problems_sort(&s.list);
    if (removed) {
        irx__problems_sort(removed);
    }
    return s.list;
}

irx__problems irx__problems_of_handle(irx_election *e)
{
    survey s = {0};
    const char *infix = strstr(irx__view_of(e)->settings.name, IRX__FEED_INFIX);
    if (infix) {
        add_feed(&s, e, infix + strlen(IRX__FEED_INFIX));
    } else {
        add_election(&s, e);
    }
    if (!infix && s.list.count > 0) {
        irx__feeds_each(e, drop_relayed, &s.list);
    }
    return s.list;
}

/* A partition that has just returned to this member still has the ledger of its last stay. */
irx__problems irx__problems_of_partition(irx_election *e)
{
    survey s = {0};
    if (irx__holds(e, NULL) && read_facts(&s, e) &&
        s.facts.now_ms - s.facts.elected_ms >= IRX__HANDOVER_MS) {
        irx__jobs_each(e, add_job, &s);
    }
    return s.list;
}

int irx_election_problems(irx_election *e, bool shows_url, char **json)
{
    *json = NULL;
    if (!e) {
        return IRX_ESTATE;
    }
    const int failed = atomic_load(&irx__view_of(e)->forked) ? irx__enter(e) : 0;
    if (failed) {
        return failed;
    }
    irx__problems list = irx__problems_of(e, shows_url ? IRX__WITH_URL : IRX__PUBLIC);
    irx__written written = {0};
    FILE *to = list.is_out_of_memory ? NULL : irx__written_begin(&written);
    if (to) {
        irx__problems_print(to, &list, SIZE_MAX);
        irx__written_end(&written, to);
        *json = written.text;
    }
    irx__problems_free(&list);
    return *json ? 0 : IRX_ENOMEM;
}
