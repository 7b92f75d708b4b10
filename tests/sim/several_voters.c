/* Does with changes.c what roster.c and desk.c do. Server i is the voter named i + 1. Removed voters keep
 * running, which is worse than the documented procedure allows, so nobody may give up on them. */
#include "world.h"

enum { LISTS_MAX = 6 };

/* Sets of servers. In none do the voters that were added make a majority by themselves. */
static const uint32_t COURSES[SIM_COURSES][LISTS_MAX + 1] = {
    {0x1f, 0x0f, 0x07},             /* five become three */
    {0x07, 0x0f, 0x1f},             /* three become five */
    {0x07, 0x0f, 0x0e},             /* one is replaced */
    {0x7f, 0x7e, 0x7c, 0x78, 0x70}, /* seven become three */
    {0x1f, 0x3f, 0x3e, 0x7e, 0x7c}, /* two of five are replaced */
    {0x0f, 0x1f, 0x0f, 0x07},       /* a change is undone */
};

static const uint32_t *course_of(const sim_plan *plan)
{
    return COURSES[plan->course - 1];
}

static int last_of(const sim_plan *plan)
{
    int last = 0;
    while (course_of(plan)[last + 1] != 0) {
        last++;
    }
    return last;
}

uint32_t sim_voters_last(const sim_plan *plan)
{
    return plan->course > 0 ? course_of(plan)[last_of(plan)] : irx__server_bit(plan->servers) - 1;
}

static irx__voters list_of(const sim_world *w, int index)
{
    irx__voters voters = {0};
    for (int i = 0; i < IRX_MAJORITY_SERVERS_MAX; i++) {
        if ((course_of(w->plan)[index] & irx__server_bit(i)) != 0) {
            voters.names[voters.count++] = (uint64_t)i + 1;
        }
    }
    return voters;
}

/* ---- the plan -------------------------------------------------------------------------------- */

/* The calls come close together, often while the members are split into two sides. */
void sim_voters_draw(sim_plan *plan, uint64_t *random)
{
    plan->course = 1 + (int)sim_draw(random, SIM_COURSES);
    plan->length_ms += 15000;
    const int64_t begin_ms = 6000 + (int64_t)sim_draw(random, 3000);
    const uint32_t side = (uint32_t)sim_draw(random, 128);
    const uint64_t spread_ms = UINT64_C(1) << sim_draw(random, 14);
    for (int i = 0; i < IRX_MAJORITY_SERVERS_MAX; i++) {
        if ((side & irx__server_bit(i)) != 0 && spread_ms < 128) {
            sim_plan_add(plan, (sim_fault){begin_ms - 2000, SIM_REFUSE, i, 8000, 1});
        }
    }
    for (int i = 0; i < plan->members; i++) {
        const uint32_t apart = sim_draw(random, 2) == 0 ? side : ~side & 0x7f;
        if (apart != 0 && sim_draw(random, 4) != 0) {
            sim_plan_add(plan, (sim_fault){begin_ms - (int64_t)sim_draw(random, 3000), SIM_CUT, i,
                                           1000 + (int64_t)sim_draw(random, 12000), apart});
        }
        for (int k = sim_draw(random, 4) == 0 ? last_of(plan) : 0; k < last_of(plan); k++) {
            int64_t at_ms = begin_ms + (int64_t)sim_draw(random, spread_ms);
            sim_plan_add(plan, (sim_fault){at_ms, SIM_VOTERS, i, 0, 0});
        }
        if (sim_draw(random, 3) == 0) {
            int64_t at_ms = begin_ms + (int64_t)sim_draw(random, spread_ms);
            sim_plan_add(plan, (sim_fault){at_ms, SIM_CRASH, i, 20, 0});
        }
    }
}

/* ---- members --------------------------------------------------------------------------------- */

static void advance(sim_world *w, int who)
{
    sim_member *m = &w->members[who];
    uint32_t voters = 0;
    irx__changes_advance(&m->voting.changes, &m->servers, sim_local(w, m), IRX_NEVER);
    const irx__voters *list = irx__changes_in_force(&m->voting.changes);
    for (size_t i = 0; i < list->count; i++) {
        voters |= irx__server_bit((int)list->names[i] - 1);
    }
    if (voters != m->voters) {
        sim_say(w, "%d counts by servers %#x", who + 1, voters);
        sim_several_count_by(w, who, voters);
    }
}

static void configure(const sim_world *w, sim_voting *voting, int index)
{
    const irx__voters voters = list_of(w, index);
    irx__changes_init(&voting->changes, &voters);
    voting->changes.without = w->plan->without;
    voting->told = index;
}

/* A server's own process never leads, and sees every seal at once. */
static void inform_servers(sim_world *w)
{
    static const irx__majority idle = {0};
    for (int i = 0; i < IRX_MAJORITY_SERVERS_MAX; i++) {
        irx__changes *own = &w->servers[i].voting.changes;
        for (int k = 0; k < IRX_MAJORITY_SERVERS_MAX; k++) {
            const sim_server *s = &w->servers[k];
            irx__changes_hear(
                own, &(irx__heard){(uint64_t)k + 1, s->epoch, 0, s->voting.changes.sealed});
        }
        irx__changes_advance(own, &idle, 0, IRX_NEVER);
    }
}

/* The election has run for a while with the first list. */
void sim_voters_begin(sim_world *w)
{
    for (int i = 0; i < IRX_MAJORITY_SERVERS_MAX && w->plan->course > 0; i++) {
        configure(w, &w->servers[i].voting, 0);
        if ((course_of(w->plan)[0] & irx__server_bit(i)) != 0) {
            w->servers[i].voting.changes.sealed = (irx__edition){1, list_of(w, 0)};
        }
    }
    for (int i = 0; i < w->plan->members && w->plan->course > 0; i++) {
        inform_servers(w);
        configure(w, &w->members[i].voting, 0);
        advance(w, i);
    }
}

/* A process is started with the last complete list or the next, as the docs say. It cannot tell a list
 * from before an undone change from the same one after it, so there it keeps what it knew. */
void sim_voters_start(sim_world *w, int who)
{
    sim_voting *voting = &w->members[who].voting;
    if (w->plan->course > 0 && w->plan->course < SIM_COURSES) {
        int index = w->complete_list + (voting->told > w->complete_list ? 1 : 0);
        configure(w, voting, w->calm ? voting->told : index);
        advance(w, who);
    }
}

static void tell(const sim_world *w, sim_voting *voting, int64_t now_ns)
{
    if (voting->told < last_of(w->plan)) {
        const irx__voters voters = list_of(w, ++voting->told);
        irx__changes_want(&voting->changes, &voters, now_ns);
    }
}

/* A server's process is told when the member of its number is. */
void sim_voters_tell(sim_world *w, int who)
{
    sim_member *m = &w->members[who];
    for (int i = who; i < IRX_MAJORITY_SERVERS_MAX; i += w->plan->members) {
        tell(w, &w->servers[i].voting, 0);
    }
    inform_servers(w);
    m->voting.changes.has_begun = true; /* a voter hears its own store at once */
    tell(w, &m->voting, sim_local(w, m));
    advance(w, who);
}

void sim_voters_calm(sim_world *w)
{
    for (int i = 0; i < w->plan->members * LISTS_MAX && w->plan->course > 0; i++) {
        sim_voters_tell(w, i / LISTS_MAX);
    }
}

void sim_voters_stamp(sim_world *w, sim_post *request)
{
    if (w->plan->course > 0) {
        request->stamp =
            irx__changes_stamp(&w->members[request->member].voting.changes, &request->op);
    }
}

void sim_voters_answered(sim_world *w, const sim_post *reply)
{
    sim_member *m = &w->members[reply->member];
    if (w->plan->course > 0 && reply->result.error_code != IRX_EUNREACHABLE) {
        const irx__heard news = {reply->number + 1, reply->id, sim_local(w, m),
                                 reply->stamp.edition};
        irx__changes_hear(&m->voting.changes, &news);
        advance(w, reply->member);
    }
}

void sim_voters_settled(sim_world *w)
{
    for (int i = 0; i < w->plan->members && w->plan->course > 0; i++) {
        if (w->members[i].handle && irx__changes_pending(&w->members[i].voting.changes)) {
            sim_fail(w, SIM_INV_LIVENESS, "member %d never completes the change of the voters",
                     i + 1);
        }
    }
}

/* ---- servers --------------------------------------------------------------------------------- */

static void note_completion(sim_world *w)
{
    for (int index = w->complete_list + 1; index <= last_of(w->plan); index++) {
        const irx__voters list = list_of(w, index);
        size_t count = 0;
        for (size_t i = 0; i < list.count; i++) {
            const irx__edition *sealed = &w->servers[list.names[i] - 1].voting.changes.sealed;
            count += irx__voters_equal(&sealed->voters, &list) ? 1 : 0;
        }
        w->complete_list = count > list.count / 2 ? index : w->complete_list;
    }
}

bool sim_voters_serve(sim_world *w, const sim_post *request)
{
    sim_server *s = &w->servers[request->number];
    if (w->plan->course == 0) {
        return true;
    }
    if (!irx__changes_admit(&s->voting.changes, &request->stamp, request->op.kind)) {
        return false;
    }
    if (irx__changes_seal(&s->voting.changes, &request->stamp, &request->op, &s->ledger)) {
        sim_say(w, "server %d seals edition %llu", (int)request->number + 1,
                (unsigned long long)request->stamp.edition.number);
        note_completion(w);
        inform_servers(w);
        sim_store_push(w, request->member);
    }
    return true;
}

/* A restart forgets the seal. That is safe only between changes, as the docs say. */
void sim_voters_restart(sim_world *w, int server)
{
    if (w->plan->course > 0 && w->calm) {
        w->servers[server].voting.changes.sealed = (irx__edition){0};
    }
}
