/* Decides what a leader inherits and writes, and what counts as published. It must never let a version
 * be shown or acknowledged that a later leader could go back on while the stores keep their data. */
#include "medium/majority/heritage.h"

#include "ledger/ledger.h"
#include "medium/majority/standing.h"

/* How long a claim waits for a missing voter that may be the only one with the newest value. */
enum { PATIENCE_HOLDS = 8 };

static bool is_majority(const irx__majority *m, uint32_t stores)
{
    return __builtin_popcount(stores) >= irx__majority_least(m);
}

/* ---- what the stores hold -------------------------------------------------------------------- */

void irx__heritage_note(irx__majority *m, irx_version stored)
{
    uint64_t ballot = irx__version_ballot(stored);
    m->newest = irx__version_is_newer(stored, m->newest) ? stored : m->newest;
    m->highest_led = ballot > m->highest_led ? ballot : m->highest_led;
    m->highest_term = ballot > m->highest_term ? ballot : m->highest_term;
}

void irx__heritage_answered(irx__majority *m)
{
    for (int i = 0; i < m->count && m->newest.term == 0; i++) {
        m->servers[i].is_original = m->servers[i].answered != 0;
    }
}

/* A version of a later ballot says nothing for this one: its leader may never have seen it. */
static uint32_t find_holders(const irx__majority *m, irx_version stored)
{
    uint32_t holders = 0;
    for (int i = 0; i < m->count; i++) {
        irx_version held = m->servers[i].record.value;
        bool counts = irx__version_ballot(held) == irx__version_ballot(stored) ||
                      !irx__rule_counts(m, IRX_MAJORITY_CHOSEN);
        if (m->servers[i].has_record && counts && !irx__version_is_newer(stored, held)) {
            holders |= irx__server_bit(i);
        }
    }
    return holders;
}

bool irx__majority_is_chosen(const irx__majority *m, irx_version stored)
{
    return is_majority(m, find_holders(m, stored));
}

bool irx__majority_shows(const irx__majority *m, irx_version stored)
{
    return irx__majority_is_chosen(m, stored) ||
           (!irx__rule_counts(m, IRX_MAJORITY_INHERIT) && irx__same_version(stored, m->writes));
}

/* The stores that are still held by the claim that this member won last. */
static uint32_t find_own(const irx__majority *m)
{
    uint32_t own = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        if (irx__is_held_by(s, m->op.session) && s->record.term == m->won_term &&
            irx__is_current(m, s)) {
            own |= irx__server_bit(i);
        }
    }
    return own;
}

/* ---- inheriting ------------------------------------------------------------------------------ */

/* Do the witnesses meet every majority, or is there nobody else to wait for? */
static bool are_enough(const irx__majority *m, uint32_t witnesses, uint32_t blank)
{
    int voters = m->count - m->vacant;
    return __builtin_popcount(witnesses) + irx__majority_least(m) > voters ||
           __builtin_popcount(witnesses | blank) == voters;
}

static bool have_a_value(const irx__majority *m, uint32_t stores)
{
    bool found = false;
    for (int i = 0; i < m->count; i++) {
        found =
            found || ((stores & irx__server_bit(i)) != 0 && m->servers[i].record.value.term > 0);
    }
    return found;
}

/* A store without a value may have lost the newest one, even if it has been claimed since, unless it has
 * been there from the beginning. Where none that is heard has a value, only a store that was never claimed
 * is in doubt. */
static bool are_witnesses(const irx__majority *m, uint32_t taken, uint32_t heard)
{
    bool is_published = have_a_value(m, heard);
    uint32_t blank = 0, original = 0;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        uint64_t term = is_published ? s->record.value.term : s->record.term;
        blank |= term == 0 ? irx__server_bit(i) : 0;
        original |= is_published && s->is_original ? irx__server_bit(i) : 0;
    }
    return are_enough(m, taken & (~blank | original), heard & blank) ||
           !irx__rule_counts(m, IRX_MAJORITY_WITNESS);
}

uint32_t irx__heritage_plan(irx__majority *m, uint32_t open, int64_t now_ns)
{
    /* Nobody else has led since, if these grant it. */
    uint32_t own = open & find_own(m), heard = 0;
    m->continues = is_majority(m, own);
    m->is_blind = false;
    if (m->continues) {
        return m->writes.term > 0 ? own : open;
    }
    for (int i = 0; i < m->count; i++) {
        heard |=
            m->servers[i].answered != 0 && irx__is_awaited(&m->servers[i]) ? irx__server_bit(i) : 0;
    }
    if (are_witnesses(m, open, heard)) {
        return open;
    }
    if (!have_a_value(m, heard)) { /* an election that has no value must not wait for one */
        m->doubts = 0;
        m->is_blind = m->highest_led > 0;
        return open;
    }
    if (m->doubts == 0) {
        m->doubts_since_ns = now_ns;
    }
    m->doubts++;
    m->is_blind = now_ns - m->doubts_since_ns >= PATIENCE_HOLDS * m->longest_hold_ns;
    return m->is_blind ? open : 0;
}

static void inherit(irx__majority *m, irx_version source)
{
    bool stamps = source.term > 0 && irx__rule_counts(m, IRX_MAJORITY_INHERIT);
    m->source = source;
    m->writes = stamps ? irx__version_stamp(source, m->won_term) : source;
    m->is_grounded = false;
}

/* What this member published last stays the value, also against one from before the terms went back. */
static void inherit_own(irx__majority *m)
{
    if (m->risk == IRX_RISK_TERMS) {
        m->source = m->writes;
        m->writes = (irx_version){m->won_term, 0}; /* members may have been shown that one */
        m->is_grounded = false;
    } else if (!irx__majority_is_chosen(m, m->writes)) {
        /* Not otherwise: where claim and write take too long together, the next claim gets through. */
        inherit(m, m->writes);
    }
}

bool irx__heritage_take(irx__majority *m, const irx_record *record)
{
    uint32_t won = 0, answered = 0;
    for (int i = 0; i < m->count; i++) {
        won |= m->servers[i].won ? irx__server_bit(i) : 0;
        answered |= m->servers[i].answered == m->op.id ? irx__server_bit(i) : 0;
    }
    bool has_own = m->continues && irx__version_origin(m->writes).term > 0;
    bool is_witnessed = has_own || !have_a_value(m, answered) || are_witnesses(m, won, answered);
    bool is_above = irx__version_ballot(m->newest) < record->term ||
                    !irx__rule_counts(m, IRX_MAJORITY_OUTRANKED);
    if (!is_above || !(is_witnessed || (m->is_blind && m->doubts > 0))) {
        return false;
    }
    m->risk = m->continues && m->highest_led > m->won_term ? IRX_RISK_TERMS
              : m->is_blind                                ? IRX_RISK_VALUE
                                                           : IRX_RISK_NONE;
    m->won_term = record->term;
    m->won_incarnation = record->incarnation;
    if (has_own) {
        inherit_own(m);
    } else {
        inherit(m, m->newest);
    }
    return true;
}

bool irx__heritage_is_secure(const irx__majority *m)
{
    return m->writes.term == 0 || irx__majority_shows(m, m->writes);
}

bool irx__heritage_is_hopeless(const irx__majority *m)
{
    uint32_t possible = find_own(m) & ~m->refused;
    for (int i = 0; i < m->count; i++) {
        const irx__majority_server *s = &m->servers[i];
        bool may_grant = s->claimed && s->answered != m->op.id && irx__is_awaited(s);
        possible |= may_grant ? irx__server_bit(i) : 0;
    }
    return !is_majority(m, possible | find_holders(m, m->writes));
}

/* A value turns up under a leader that found none only if stores lost their data: it is better to have it
 * back than to lose it. */
void irx__heritage_renew(irx__majority *m)
{
    bool is_open = m->writes.term == 0 || !irx__rule_counts(m, IRX_MAJORITY_INHERIT);
    if (is_open && irx__version_is_newer(m->newest, m->writes) &&
        irx__version_ballot(m->newest) < m->won_term) {
        inherit(m, m->newest);
    }
}

/* ---- writing --------------------------------------------------------------------------------- */

uint32_t irx__majority_spread(irx__majority *m)
{
    uint32_t own = m->writes.term > 0 ? find_own(m) & ~m->sent : 0, lacking = 0;
    for (int i = 0; i < m->count; i++) {
        if (irx__version_is_newer(m->writes, m->servers[i].record.value)) {
            lacking |= own & irx__server_bit(i);
        }
    }
    if (m->op.kind == IRX_OP_RELEASE || (m->op.kind == IRX_OP_CLAIM && !m->has_taken)) {
        return 0; /* these records are about to change */
    }
    m->sent |= lacking;
    return lacking;
}

irx_op irx__majority_write(const irx__majority *m, int server, irx_version version)
{
    return (irx_op){
        .kind = IRX_OP_PUBLISH,
        .generation = m->op.generation,
        .epoch = m->servers[server].epoch,
        .session = m->op.session,
        .process = m->op.process,
        .protocol = m->op.protocol,
        .takeover = m->op.takeover,
        .incarnation = m->won_incarnation,
        .term = m->won_term,
        .version = version,
    };
}

/* A publish that was given up may still arrive somewhere, so its version is never used again. */
irx__majority_publish irx__majority_number(irx__majority *m, uint64_t term)
{
    m->numbered = (irx_version){term, m->numbered.term == term ? m->numbered.index + 1 : 1};
    return (irx__majority_publish){.version = m->numbered};
}

/* The first publish of an election waits until a majority holds a stamp of no value. Should it then
 * fail, the next leader finds that stamp, and writes its own over whatever a minority has. So a leader
 * that finds nothing has nothing to write. */
static void choose_writing(irx__majority *m, irx__majority_publish *publish)
{
    m->is_grounded = m->is_grounded || !irx__rule_counts(m, IRX_MAJORITY_ANNOUNCE) ||
                     (m->writes.term > 0 && irx__majority_is_chosen(m, m->writes));
    if (m->is_grounded) {
        publish->writing = publish->version;
    } else if (m->writes.term > 0) {
        publish->writing = m->writes;
    } else {
        publish->writing = irx__version_stamp(m->writes, m->won_term);
    }
    if (irx__version_is_newer(publish->writing, m->writes)) {
        m->writes = m->source = publish->writing;
    }
}

irx__progress irx__majority_progress(irx__majority *m, irx__majority_publish *publish,
                                     uint32_t reachable)
{
    bool is_new = publish->writing.term == 0,
         is_sent = irx__same_version(publish->writing, publish->version);
    uint32_t holders = is_new ? 0 : find_holders(m, publish->writing);
    if (is_sent && is_majority(m, holders)) {
        return IRX_PROGRESS_DONE;
    }
    if (!is_sent && publish->version.term != m->won_term) {
        return is_new ? IRX_PROGRESS_REFUSED : IRX_PROGRESS_UNKNOWN;
    }
    if (!is_sent && (is_new || m->is_grounded || is_majority(m, holders))) {
        m->is_grounded = m->is_grounded || !is_new;
        choose_writing(m, publish);
        publish->asked = reachable;
        m->sent |= reachable;
        return IRX_PROGRESS_SEND;
    }
    if (is_majority(m, holders | publish->asked)) {
        return IRX_PROGRESS_WAITS;
    }
    return holders != 0 || irx__rule_counts(m, IRX_MAJORITY_UNSURE) ? IRX_PROGRESS_UNKNOWN
                                                                    : IRX_PROGRESS_REFUSED;
}
