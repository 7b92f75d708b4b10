/* Decides when to connect, how long to wait after a loss, and what a lost connection costs.
 *
 * The medium opens and closes connections when it is told to. The loss of the command connection
 * costs nothing by itself: the leadership's deadline goes on counting. The loss of presence ends
 * the term under takeover fast, unless the lease is steady. */
#include "engine/engine.h"

void irx__connections_start(irx_engine *e)
{
    for (int i = 0; i < 2; i++) {
        e->channel[i].connect_at_ns = e->now_ns;
    }
    if (!e->options.has_presence) {
        e->channel[IRX_CHANNEL_PRESENCE].settled = true;
        e->channel[IRX_CHANNEL_PRESENCE].connect_at_ns = IRX_NEVER;
    }
}

static void command_up(irx_engine *e, irx_id epoch)
{
    irx__request_lost(e);
    if (irx__record_epoch(e, epoch)) {
        irx__lead_epoch_over(e);
        irx__row_check_begin(e);
    }
    e->renew_at_ns = e->now_ns;
    e->must_read = !irx__leads(e);
    e->joined = false; /* a JOIN is idempotent, and reads too */
    e->join_at_ns = 0;
    e->retry_at_ns = 0;
}

static void presence_up(irx_engine *e, irx_id process)
{
    const bool is_adopted = e->is_lock && irx_id_equal(e->process, process);
    e->process = process;
    e->joined = false; /* the row names the process */
    e->join_at_ns = 0;
    e->renew_at_ns = is_adopted ? e->renew_at_ns : e->now_ns;
    e->hinted = true; /* pushes were lost while it was down */
}

void irx__connections_up(irx_engine *e)
{
    irx_channel channel = e->input->up.channel;
    e->channel[channel].up = true;
    e->channel[channel].settled = true;
    e->channel[channel].generation = e->input->up.generation;
    e->channel[channel].connect_at_ns = IRX_NEVER;
    e->channel[channel].down_traced = 0;
    if (e->is_steady && e->told_started) { /* the others are reconnecting too */
        e->spares_until_ns = e->now_ns + e->options.timeout_ns;
        e->recovered_ns = e->now_ns;
    }
    if (channel == IRX_CHANNEL_COMMAND) {
        irx__trace(e, "connected");
        command_up(e, e->input->up.id);
    } else {
        char text[9];
        irx__trace(e, "present as process %s", irx__short(e->input->up.id, text));
        irx__trouble_present(e);
        presence_up(e, e->input->up.id);
    }
}

static void presence_lost(irx_engine *e)
{
    irx_id lost = e->process;
    e->process = (irx_id){0};
    bool recorded = irx__lead_recorded(e, lost);
    bool fast = e->options.takeover == IRX_TAKEOVER_FAST;
    bool costs = fast ? IRX__RULE(PRESENCE_LOST) : IRX__LEFT_OUT(SAFE_KEEPS);
    const bool keeps = e->is_steady && IRX__RULE(STEADY_KEEPS);
    if (irx__leads(e) && recorded && costs && !keeps && !e->options.kernel) {
        irx__lead_end(e, IRX_REASON_PRESENCE_LOST);
    }
}

static void closed(irx_engine *e, irx_channel channel)
{
    bool was_up = e->channel[channel].up;
    e->channel[channel].up = false;
    if (channel == IRX_CHANNEL_COMMAND) {
        irx__request_lost(e);
        irx__trouble_cut(e);
        e->eviction_count = 0;
    } else if (was_up) {
        e->channel[channel].settled = false; /* until the first attempt to reconnect has ended */
        presence_lost(e);
    } else {
        e->channel[channel].settled = true;
    }
}

void irx__connections_down(irx_engine *e)
{
    irx_channel channel = e->input->down.channel;
    int code = e->input->down.error_code;
    if (e->channel[channel].up && e->input->down.generation < e->channel[channel].generation) {
        return;
    }
    if (!e->channel[channel].up && e->input->down.generation == e->channel[channel].generation) {
        /* This loss is known already. Only the time of the next attempt is new. */
        e->channel[channel].connect_at_ns =
            e->now_ns + irx__backoff(e, e->input->down.attempt, e->input->down.draw);
        return;
    }
    if ((e->channel[channel].down_traced & irx__trouble_bit(code)) == 0) {
        /* A long outage would fill the history. */
        irx__trace(e, "%s connection down (%s)",
                   channel == IRX_CHANNEL_COMMAND ? "command" : "presence", irx_error_name(code));
    }
    e->channel[channel].down_traced |= irx__trouble_bit(code);
    closed(e, channel);
    irx__trouble_connection(e, channel, code);
    e->channel[channel].connect_at_ns =
        e->now_ns + irx__backoff(e, e->input->down.attempt, e->input->down.draw);
}

/* Gives up a connection that no longer answers. The runtime tells every election that shares it. */
void irx__connections_drop(irx_engine *e, irx_channel channel)
{
    if (!e->channel[channel].up) {
        return;
    }
    irx_output *output = irx__output(e, IRX_OUT_DISCONNECT);
    output->channel.channel = channel;
    output->channel.generation = e->channel[channel].generation;
    closed(e, channel);
    e->channel[channel].connect_at_ns = e->now_ns + irx__backoff(e, 1, irx__random_next(e));
}

void irx__connections_advance(irx_engine *e)
{
    for (int i = 0; i < 2; i++) {
        if (e->channel[i].up || e->channel[i].connect_at_ns == IRX_NEVER) {
            continue;
        }
        if (e->now_ns < e->channel[i].connect_at_ns) {
            irx__want(e, e->channel[i].connect_at_ns);
            continue;
        }
        e->channel[i].connect_at_ns = IRX_NEVER;
        irx__output(e, IRX_OUT_CONNECT)->channel.channel = (irx_channel)i;
    }
}
