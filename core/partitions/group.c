/* Decides a member's share of the partitions, and when it reports another member as down.
 *
 * A killed member keeps its row until the group's leader evicts it, and a frozen one for as long as it
 * has its presence. So each member keeps a sentry on one partition of the next member that has any,
 * and reports that member when the partition is abandoned. The others repeat the report, so that it
 * outlives its author. A member that finds itself reported begins another life. */
#include "partitions/group.h"

#include "engine/rules.h"

#include <stdlib.h>

void irx__group_free(irx__group *g)
{
    free(g->peers);
    free(g->claimants);
    memset(g, 0, sizeof *g);
}

void irx__group_begin(irx__group *g, const irx__partition_list *list, uint32_t weight)
{
    irx__group_free(g);
    g->card = (irx__card){.count = list->count, .digest = list->digest, .weight = weight};
    g->watched = g->unowned = list->count;
    g->weight = weight;
    g->doubted_ns = g->card_at_ns = IRX_NEVER;
}

bool irx__group_take(irx__group *g, const irx_member *rows, size_t count, const char *metas)
{
    irx__peer *peers = calloc(count + 1, sizeof *peers);
    irx__claimant *claimants = calloc(count + 1, sizeof *claimants);
    if (!peers || !claimants) {
        free(peers);
        free(claimants);
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        irx__peer *peer = &peers[i];
        const char *meta = rows[i].meta_length > 0 ? metas + rows[i].meta_at : "";
        peer->session = rows[i].session;
        const bool has_card = irx__card_read(meta, rows[i].meta_length, &peer->card);
        peer->agrees =
            has_card && peer->card.count == g->card.count && peer->card.digest == g->card.digest;
        peer->is_candidate = rows[i].candidate;
        peer->is_rival = !peer->agrees && (has_card || peer->is_candidate);
        if (!peer->agrees) {
            peer->card = (irx__card){0};
        }
    }
    free(g->peers);
    free(g->claimants);
    g->peers = peers;
    g->claimants = claimants;
    g->peer_count = count;
    g->is_planned = false;
    return true;
}

static irx__peer *find(const irx__group *g, irx_id session)
{
    for (size_t i = 0; i < g->peer_count; i++) {
        if (irx_id_equal(g->peers[i].session, session)) {
            return &g->peers[i];
        }
    }
    return NULL;
}

/* ---- joining --------------------------------------------------------------------------------- */

/* Rows with other partitions may be those of dead members, so the group's leader decides: this member
 * is in the wrong if that has other partitions and lives. If this member leads, it evicts the dead. A
 * rival that remains is frozen, since it would have led first, or else it is ineligible and alive. */
static void admit(irx__group *g, const irx__group_facts *facts)
{
    bool has_rival = false, has_idle_rival = false;
    for (size_t i = 0; i < g->peer_count; i++) {
        has_rival = has_rival || g->peers[i].is_rival;
        has_idle_rival = has_idle_rival || (g->peers[i].is_rival && !g->peers[i].is_candidate);
    }
    if (has_rival && irx_id_equal(facts->holder, facts->session)) {
        g->rivalled_ns = g->rivalled_ns == 0 ? facts->now_ns : g->rivalled_ns;
        const bool has_waited = facts->now_ns - g->rivalled_ns >= facts->timeout_ns / 2 * 3;
        g->is_admitted = has_waited && !has_idle_rival;
        g->is_mismatched = has_waited && has_idle_rival;
        return;
    }
    const irx__peer *holder = find(g, facts->holder);
    g->rivalled_ns = 0;
    g->is_admitted = !has_rival || (holder && holder->agrees) || IRX__LEFT_OUT(SHARE_AGREED);
    g->is_mismatched = !g->is_admitted && holder && facts->is_holder_alive;
}

/* After a store's restart the members come back one by one, and the first must not take everything.
 * After a pause of this member, an answer from before it would make any leader look silent. */
static void note_disturbance(irx__group *g, const irx__group_facts *facts)
{
    const irx__group_facts *last = &g->last;
    const bool is_disturbed = !facts->is_connected || !irx_id_equal(facts->epoch, last->epoch) ||
                              (!irx_id_none(last->process) && irx_id_none(facts->process));
    if (g->is_admitted && is_disturbed && IRX__RULE(SHARE_FROZEN)) {
        g->frozen_until_ns = g->calm_until_ns = facts->now_ns + 2 * facts->timeout_ns;
    }
    if (g->is_admitted && facts->now_ns - last->now_ns > facts->timeout_ns / 3 * 2 &&
        facts->now_ns >= g->frozen_until_ns) {
        g->calm_until_ns = facts->now_ns + facts->timeout_ns;
    }
    g->last = *facts;
}

/* ---- who is down ----------------------------------------------------------------------------- */

static size_t count_reports(const irx__group *g, irx_id session, uint32_t life)
{
    size_t reports = 0;
    for (size_t i = 0; i < g->peer_count; i++) {
        reports += irx__card_reports(&g->peers[i].card, session, life);
    }
    return reports;
}

/* A card has room for only so many, so the reports that no other card has come first. */
static void repeat_reports(irx__group *g, irx__peer *self)
{
    self->card = g->card;
    while (count_reports(g, self->session, g->card.life) > 0 && IRX__RULE(SHARE_RETURNS)) {
        g->card.life++;
    }
    size_t down = 0;
    for (size_t i = 0; i < g->peer_count; i++) {
        irx__peer *peer = &g->peers[i];
        peer->is_down = peer != self && count_reports(g, peer->session, peer->card.life) > 0;
        down += peer->is_down;
    }
    g->card.down_count = 0;
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < g->peer_count && g->card.down_count < IRX__DOWN_MAX; i++) {
            const irx__peer *peer = &g->peers[i];
            const bool is_first = down > IRX__DOWN_MAX &&
                                  irx__card_reports(&self->card, peer->session, peer->card.life) &&
                                  count_reports(g, peer->session, peer->card.life) == 1;
            if (peer->is_down && is_first == (pass == 0)) {
                g->card.down[g->card.down_count++] = (irx__down){peer->session.lo, peer->card.life};
            }
        }
    }
    self->card = g->card;
}

/* A member that has only just been assigned a partition may have to wait for a takeover delay. */
static void judge(irx__group *g, const irx__group_facts *facts)
{
    if (g->watched == g->card.count || facts->verdict == IRX__VERDICT_NONE ||
        facts->now_ns < g->calm_until_ns) {
        g->doubted_ns = IRX_NEVER;
        return;
    }
    g->doubted_ns = g->doubted_ns < facts->now_ns ? g->doubted_ns : facts->now_ns;
    const bool is_sure = (facts->verdict == IRX__VERDICT_ABANDONED && g->suspect_leads) ||
                         facts->now_ns - g->doubted_ns >= 2 * facts->timeout_ns;
    if (is_sure && IRX__RULE(SHARE_REPORTED)) {
        /* In a full list it replaces a report that others have too. */
        g->card.down_count -= g->card.down_count == IRX__DOWN_MAX;
        g->card.down[g->card.down_count++] = g->suspect;
        g->card_at_ns = facts->now_ns;
        g->is_planned = false;
    }
}

/* One of this owner's partitions, if possible one that it leads, and the watched one before others. */
static size_t telling_partition(const irx__group *g, size_t owner)
{
    size_t best = g->card.count;
    int best_score = 0;
    for (size_t p = 0; p < g->card.count; p++) {
        const int score = 1 + 2 * irx__set_has(&g->peers[owner].card.leads, p) + (p == g->watched);
        if (g->owners[p] == owner && score > best_score) {
            best = p;
            best_score = score;
        }
    }
    return best;
}

static void choose_watched(irx__group *g, size_t self)
{
    size_t next = (self + 1) % g->peer_count;
    while (next != self && g->claimants[next].held == 0) {
        next = (next + 1) % g->peer_count;
    }
    const irx__peer *peer = &g->peers[next];
    const size_t watched = next == self ? g->card.count : telling_partition(g, next);
    if (watched != g->watched || peer->session.lo != g->suspect.session ||
        peer->card.life != g->suspect.life) {
        g->doubted_ns = IRX_NEVER;
    }
    g->watched = watched;
    g->suspect = (irx__down){peer->session.lo, peer->card.life};
    g->suspect_leads = watched < g->card.count && irx__set_has(&peer->card.leads, watched);
}

/* ---- the share ------------------------------------------------------------------------------- */

/* A partition is given up only once its next owner has claimed it, and so has shown that it lives. */
static void take_share(irx__group *g, size_t self)
{
    irx__set claimed = {0}, led = {0};
    for (size_t i = 0; i < g->peer_count; i++) {
        if (i != self && g->claimants[i].weight > 0) {
            irx__set_add(&claimed, &g->peers[i].card.claims);
        }
        if (!g->peers[i].is_down) {
            irx__set_add(&led, &g->peers[i].card.leads);
        }
    }
    for (size_t p = 0; p < g->card.count; p++) {
        const bool is_kept =
            irx__set_has(&g->share, p) && !irx__set_has(&claimed, p) && IRX__RULE(SHARE_AWAITS);
        irx__set_put(&g->card.claims, p, g->owners[p] == self);
        irx__set_put(&g->share, p, g->owners[p] == self || is_kept);
    }
    g->unowned = g->card.count - irx__set_size(&led, g->card.count);
}

static void plan(irx__group *g, irx__peer *self)
{
    repeat_reports(g, self);
    for (size_t i = 0; i < g->peer_count; i++) {
        const irx__peer *peer = &g->peers[i];
        g->claimants[i] = (irx__claimant){.weight = peer->is_down ? 0 : peer->card.weight,
                                          .claims = &peer->card.claims,
                                          .leads = &peer->card.leads};
    }
    irx__assign(g->claimants, g->peer_count, g->owners, g->card.count);
    take_share(g, (size_t)(self - g->peers));
    choose_watched(g, (size_t)(self - g->peers));
    g->is_planned = true;
}

static void decide(irx__group *g, const irx__group_facts *facts)
{
    const uint32_t weight = facts->is_willing ? g->weight : 0;
    if (weight != g->card.weight || !irx__set_equals(facts->leads, &g->card.leads)) {
        g->is_planned = false;
    }
    if (!g->is_planned && g->card_at_ns == IRX_NEVER) {
        g->card_at_ns = facts->now_ns + facts->timeout_ns / 10;
    }
    g->card_at_ns = weight != g->card.weight ? facts->now_ns : g->card_at_ns;
    g->card.weight = weight;
    g->card.leads = *facts->leads;
    if (weight == 0) {
        g->card.claims = g->share = (irx__set){0};
    }
    note_disturbance(g, facts);
    irx__peer *self = find(g, facts->session);
    if (!self || facts->now_ns < g->frozen_until_ns) {
        g->doubted_ns = IRX_NEVER;
        return;
    }
    if (!g->is_admitted) {
        admit(g, facts);
    }
    if (g->is_admitted && !g->is_planned) {
        const size_t watched = g->watched;
        plan(g, self);
        if (g->watched != watched) {
            return; /* the verdict is about another partition */
        }
    }
    judge(g, facts);
    if (g->is_admitted && !g->is_planned) {
        plan(g, self);
    }
}

/* Every member reads every card that is written, which would slow a takeover down. So only a report or
 * a new weight is written at once. */
void irx__group_advance(irx__group *g, const irx__group_facts *facts)
{
    decide(g, facts);
    g->is_card_due = facts->now_ns >= g->card_at_ns;
    g->card_at_ns = g->is_card_due ? IRX_NEVER : g->card_at_ns;
}
