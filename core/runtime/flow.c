/* Keeps a burst of one election from looking like a silent backend, which would cost every election
 * the connection. The backend gets only a window of the application's requests, and an operation that
 * cannot overtake them waits here, where its time limit does not run while the backend answers. This
 * file must never reorder requests, nor delay an operation of a leader. A JOIN or a LEAVE waits here in
 * the same way while the backend has enough of them. Where operations of all elections queue in the
 * backend, their time limits do not run for a while either. */
#include "runtime/flow.h"

#include "engine/postpone.h"
#include "medium/seat.h"
#include "os/clock.h"
#include "runtime/election.h"

/* A write weighs as much as the largest message, and other messages weigh their bytes. A full burst
 * of those up to SMALL fits the window, so they need no tracking. */
enum { WRITE = IRX_MESSAGE_MAX, WINDOW = 8 * WRITE, SMALL = WINDOW / IRX_REQUESTS_MAX };

/* How long a PUBLISH may wait behind others. Renewals alone can keep a slow backend busy for ever. */
enum { PUBLISH_TIMEOUTS = 3 };

static size_t weight_of(const irx_election *e, const irx__request *request)
{
    const irx_medium_class *class = e->hub->class;
    if (request->kind != IRX__REQUEST_SEND) {
        return request->kind == IRX__REQUEST_PUBLISH ? WRITE : 0;
    }
    if (class->writes_messages) {
        return WRITE;
    }
    /* Of several stores, the one that carries a message may be lost without an outcome. */
    return request->length > SMALL && !class->catch_up ? request->length : 0;
}

static size_t weight_in_flight(const irx_election *e)
{
    size_t weight = 0;
    for (const irx__request *at = e->outbox.open.first; at; at = at->next) {
        weight += weight_of(e, at);
    }
    return weight;
}

static int64_t earlier(int64_t one_ns, int64_t other_ns)
{
    return one_ns < other_ns ? one_ns : other_ns;
}

void irx__flow_start(irx_election *e)
{
    e->flow = (irx__flow){.requests_ns = IRX_NEVER, .end_ns = IRX_NEVER};
}

void irx__flow_end(irx_election *e, int64_t within_ns)
{
    const int64_t now_ns = irx__clock_boot_ns();
    e->flow.requests_ns = earlier(e->flow.requests_ns, now_ns + within_ns);
    e->flow.end_ns = earlier(e->flow.end_ns, now_ns + 2 * within_ns);
}

/* ---- requests -------------------------------------------------------------------------------- */

static bool have_time(const irx_election *e)
{
    return irx__clock_boot_ns() < e->flow.requests_ns;
}

bool irx__flow_tracks(const irx_election *e, const irx__request *request)
{
    return weight_of(e, request) > 0;
}

bool irx__flow_batches(const irx_election *e, const irx__request *request)
{
    return request->is_frame && e->active && e->hub->class->writes_messages;
}

static bool has_frame_in_flight(const irx_election *e)
{
    const irx__request *at = e->outbox.open.first;
    while (at && !at->is_frame) {
        at = at->next;
    }
    return at;
}

bool irx__flow_blocks(const irx_election *e, const irx__request *request)
{
    if (!e->active) {
        return false; /* it only fails */
    }
    if (e->flow.op_id != 0 && !(e->flow.op_leaves && have_time(e))) {
        return true;
    }
    if (irx__flow_batches(e, request) && has_frame_in_flight(e)) {
        return true; /* it would wait in the backend too, where no other frame can join it */
    }
    return irx__flow_tracks(e, request) && weight_in_flight(e) >= WINDOW;
}

bool irx__flow_has_backlog(irx_election *e)
{
    return have_time(e) && irx__outbox_has_asked(e);
}

/* ---- operations ------------------------------------------------------------------------------ */

static int64_t latest_ns(const irx__flow *flow)
{
    return earlier(flow->op_by_ns, flow->end_ns);
}

static bool is_delayed_join(irx_election *e)
{
    irx__hub *hub = e->hub;
    const bool is_delayed = e->flow.op_joins && hub->class->delays_join &&
                            hub->class->delays_join(hub->medium, &e->seat);
    hub->has_delayed_joins = hub->has_delayed_joins || is_delayed;
    return is_delayed;
}

static bool has_to_wait(irx_election *e, int64_t now_ns)
{
    if (is_delayed_join(e)) {
        return true;
    }
    return now_ns < latest_ns(&e->flow) &&
           (weight_in_flight(e) > WRITE || (e->flow.op_leaves && irx__flow_has_backlog(e)));
}

/* A leader does not renew while another operation is open, and a claim's lease runs from its sending. */
static int64_t patience_ns(const irx_election *e, const irx_op *op)
{
    if (!e->hub->class->has_queue || op->kind == IRX_OP_RENEW) {
        return 0;
    }
    return e->options.timeout_ns / (irx__holds(e, NULL) ? 6 : 2);
}

/* A member's pages and locks are released up to a round trip after its own stop. */
static bool hurries(irx_election *e)
{
    irx_election *member = e->owner ? e->owner : e;
    const int64_t now_ns = irx__clock_boot_ns();
    if (member->snapshot.last.role == IRX_ROLE_DRAINING || member->closing ||
        (member->active && !member->wanted_told)) {
        member->flow.hurries_until_ns = now_ns + IRX__ANSWERED_LIMIT_MS * INT64_C(1000000);
    }
    return now_ns < member->flow.hurries_until_ns;
}

static void submit(irx_election *e, const irx_op *op)
{
    irx__hub *hub = e->hub;
    irx__hub_channel *at = &hub->channels[IRX_CHANNEL_COMMAND];
    if (at->state != IRX__HUB_UP || at->generation != op->generation) {
        return; /* the engine is about to hear that this connection is gone */
    }
    e->seat.hurries = hub->class->has_queue && hurries(e);
    e->in_flight++;
    hub->in_flight++;
    irx_op stamped = *op;
    stamped.successor = irx__succession_stamp(e, op);
    if (hub->may_roll_back && (op->kind == IRX_OP_CLAIM || op->kind == IRX_OP_CLAIM_IF_GONE)) {
        stamped.first_term = true;
    }
    hub->class->submit(hub->medium, &e->seat, &stamped);
}

static void send_op(irx_election *e, const irx_op *op)
{
    e->seat.patience_ns = patience_ns(e, op);
    e->flow.queued_until_ns =
        e->seat.patience_ns > 0 ? irx__clock_boot_ns() + e->seat.patience_ns : 0;
    submit(e, op);
}

void irx__flow_publish(irx_election *e, const irx_op *op)
{
    e->seat.patience_ns = PUBLISH_TIMEOUTS * e->options.timeout_ns;
    submit(e, op);
}

void irx__flow_submit(irx_election *e, const irx_op *op)
{
    irx__flow *flow = &e->flow;
    const int64_t now_ns = e->last_op.sent_ns;
    const bool overtakes = op->kind == IRX_OP_RENEW || op->kind == IRX_OP_READ;
    if (flow->op_id != 0) { /* abandoned; requests may have been waiting behind it */
        flow->op_id = 0;
        irx__loop_poke(e->loop, e);
    }
    flow->op_leaves = op->kind == IRX_OP_LEAVE && irx_id_equal(op->session, e->session);
    flow->op_joins = irx__op_changes_rows(op->kind);
    flow->op_by_ns = flow->op_leaves ? IRX_NEVER : now_ns + e->options.timeout_ns;
    if (!overtakes && !irx__holds(e, NULL) && has_to_wait(e, now_ns)) {
        flow->op_id = op->id;
    } else {
        send_op(e, op);
    }
}

/* A backend that writes messages runs one batch at a time, so any recent answer shows that no request
 * is stuck. Elsewhere one may be. */
static bool is_answering(const irx_election *e)
{
    return e->hub->class->writes_messages &&
           irx__clock_boot_ns() - e->hub->answered_ns < e->options.timeout_ns / 6;
}

void irx__flow_advance(irx_election *e)
{
    irx__engine_note_answering(e->engine, is_answering(e));
    if (e->flow.op_id == 0) {
        if (e->flow.queued_until_ns != 0) {
            irx__engine_postpone(e->engine, e->last_op.id,
                                 earlier(e->hub->answered_ns, e->flow.queued_until_ns));
        }
        return;
    }
    const int64_t now_ns = irx__clock_boot_ns();
    const bool waits = has_to_wait(e, now_ns);
    const irx_op *op =
        irx__engine_postpone(e->engine, e->flow.op_id, waits ? e->hub->answered_ns : now_ns);
    if (op && waits) {
        return;
    }
    e->flow.op_id = 0;
    irx__loop_poke(e->loop, e);
    if (op) {
        send_op(e, op);
    }
}

void irx__flow_joined(irx_election *e)
{
    irx__hub *hub = e->hub;
    if (!hub->has_delayed_joins) {
        return;
    }
    hub->has_delayed_joins = false;
    for (irx_election *other = hub->elections; other; other = other->next_in_hub) {
        if (other->flow.op_joins) {
            irx__flow_advance(other);
        }
    }
}

int64_t irx__flow_deadline(const irx_election *e, int64_t now_ns)
{
    if (!e->active) {
        return IRX_NEVER;
    }
    const int64_t requests_ns = e->flow.requests_ns > now_ns ? e->flow.requests_ns : IRX_NEVER;
    const bool is_limited =
        e->flow.op_id != 0 && !(e->flow.op_joins && latest_ns(&e->flow) <= now_ns);
    return is_limited ? earlier(requests_ns, latest_ns(&e->flow)) : requests_ns;
}
