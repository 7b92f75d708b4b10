/* The connection for subscriptions: the process's own channel, which is its presence, and the channels
 * of each election; and the watch, one command for all watched processes of the medium. Decides
 * nothing: a process without a subscription is GONE. What the pushes say is bus.c's. */
#include "base/error.h"
#include "medium/redis/cluster.h"
#include "medium/redis/error.h"
#include "medium/redis/internal.h"
#include "medium/redis/value.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- subscriptions --------------------------------------------------------------------------- */

void irx__redis_presence_channel(const irx_medium *medium, irx_id process, char channel[])
{
    char digits[33];
    irx_id_print(process, digits);
    snprintf(channel, IRX_REDIS_KEY_MAX, "%s%s", medium->presence_prefix, digits);
}

static void out_of_memory(irx_medium *medium, irx_channel channel)
{
    irx_error error;
    irx__error_set(&error, IRX_ENOMEM, "%.160s: out of memory", medium->server.config.url->shown);
    irx__stream_fail(&medium->connections[channel].stream, &error);
}

static irx__redis_table *table_of(const irx_seat *seat)
{
    return ((const irx__redis_seat *)seat->data)->table;
}

/* Each confirmation is a hint to all seats of the election, so only one of them subscribes. */
static bool is_first_of_its_election(const irx_seat *seat)
{
    const irx__redis_table *table = table_of(seat);
    for (seat = seat->previous; seat && table->seats > 1; seat = seat->previous) {
        if (table_of(seat) == table) {
            return false;
        }
    }
    return true;
}

static const char *channel_of(const irx_seat *seat)
{
    return ((const irx__redis_seat *)seat->data)->channel;
}

void irx__redis_subscribe_all(irx_medium *medium)
{
    char own[IRX_REDIS_KEY_MAX];
    size_t count = 2;
    size_t *lengths;
    const char **list;

    for (const irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
        count++;
    }
    list = calloc(count, sizeof *list);
    lengths = calloc(count, sizeof *lengths);
    if (!list || !lengths) {
        out_of_memory(medium, IRX_CHANNEL_PRESENCE);
    } else {
        size_t used = 0;
        const irx_id *given = medium->server.config.process;
        medium->process = given ? *given : irx__random_id();
        irx__redis_presence_channel(medium, medium->process, own);
        list[used++] = "SUBSCRIBE";
        list[used++] = own;
        for (const irx_seat *seat = medium->server.seats.first; seat; seat = seat->next) {
            if (table_of(seat)->is_subscribed && is_first_of_its_election(seat)) {
                list[used++] = channel_of(seat);
            }
        }
        for (size_t i = 0; i < used; i++) {
            lengths[i] = strlen(list[i]);
        }
        irx__redis_send(irx__redis_presence(medium), NULL, (int)used, list, lengths);
    }
    free(list);
    free(lengths);
}

static void say(irx_medium *medium, const char *command, const irx_seat *seat)
{
    if (irx__redis_presence(medium)->stream.state >= IRX_STREAM_GREETING) {
        irx__redis_say(irx__redis_presence(medium), NULL,
                       (const char *const[]){command, channel_of(seat), NULL});
    }
}

void irx__redis_subscribe(irx_medium *medium, const irx_seat *seat)
{
    if (!table_of(seat)->is_subscribed) {
        table_of(seat)->is_subscribed = true;
        say(medium, "SUBSCRIBE", seat);
    }
}

void irx__redis_unsubscribe(irx_medium *medium, const irx_seat *seat)
{
    if (table_of(seat)->is_subscribed && table_of(seat)->seats == 1) {
        say(medium, "UNSUBSCRIBE", seat);
    }
}

void irx__redis_pushed(irx_medium *medium, const redisReply *reply)
{
    irx__redis_connection *connection = irx__redis_presence(medium);
    char own[IRX_REDIS_KEY_MAX];
    irx__redis_push push;
    irx_error error;

    if (connection->stream.has_failed) {
        return;
    }
    if (reply->type == REDIS_REPLY_ERROR) {
        irx__redis_refused(medium, IRX_CHANNEL_PRESENCE, reply);
        return;
    }
    if (!irx__redis_read_push(reply, &push)) {
        irx__error_set(&error, IRX_EPROTOCOL, "%.160s pushed something that is not a message",
                       medium->server.config.url->shown);
        irx__stream_fail(&connection->stream, &error);
    } else if (push.said) {
        irx__redis_heard(medium, &push);
    } else if (push.subscribed) {
        irx__redis_presence_channel(medium, medium->process, own);
        if (!irx__redis_text_is(push.channel, own)) {
            /* Pushes before this one were lost: subscribe, then read. */
            irx__redis_tell_seats(medium, push.channel, "", 0);
        } else if (connection->stream.state != IRX_STREAM_READY) {
            irx__stream_ready(&connection->stream);
            irx__cluster_arrived(medium, IRX_CHANNEL_PRESENCE);
            irx__redis_log_in(medium);
            irx__server_present(medium, medium->process, connection->stream.dial.fd);
            irx__server_up(medium, IRX_CHANNEL_PRESENCE, medium->process);
        }
    }
}

/* ---- the watch ------------------------------------------------------------------------------- */

static void look_after(irx_medium *medium, int64_t after_ns)
{
    struct ev_loop *loop = medium->server.config.loop;
    ev_timer_stop(loop, &medium->watch);
    if (after_ns != IRX_NEVER) {
        ev_timer_set(&medium->watch, (double)after_ns * 1e-9, 0.0);
        ev_timer_start(loop, &medium->watch);
    }
}

void irx__redis_look(irx_medium *medium)
{
    look_after(medium, 0);
}

void irx__redis_unwatch(irx_medium *medium, irx_seat *seat)
{
    irx__server_unwatch(medium, seat);
}

void irx__redis_watch(irx_medium *medium, irx_seat *seat, irx_id process, int64_t every_ns)
{
    if (irx__server_watch(medium, seat, process, every_ns) != 0) {
        out_of_memory(medium, IRX_CHANNEL_COMMAND);
    }
    medium->watches_more = true;
    irx__redis_look(medium);
}

static void tell_gone(void *medium, irx_id process)
{
    irx__server_gone(medium, process);
}

static bool counted(void *owner, irx__redis_request *request, const redisReply *reply)
{
    irx_medium *medium = owner;
    irx_error error;
    (void)request;

    medium->probing = false;
    if (irx__server_hastens(medium) || medium->watches_more) {
        irx__redis_look(medium);
    }
    if (irx__redis_is_noscript(reply)) {
        irx__redis_load(medium, IRX_REDIS_GONE); /* before the next question */
    } else if (reply->type == REDIS_REPLY_ERROR) {
        bool misplaced = irx__redis_judge(medium, reply, &error) == IRX_REDIS_MISPLACED;
        if (!misplaced && !medium->warned_probe) {
            medium->warned_probe = true;
            medium->server.config.sink.warning(medium->server.config.sink.owner, &error);
        }
    } else if (!irx__redis_read_gone(reply, tell_gone, medium)) {
        irx__error_set(&error, IRX_EPROTOCOL, "%.160s did not report which processes are gone",
                       medium->server.config.url->shown);
        irx__stream_fail(&irx__redis_command(medium)->stream, &error);
    }
    return false;
}

static void send_probe(irx_medium *medium)
{
    enum { HEAD = 5 };
    size_t count = medium->server.watched_count;
    irx__redis_request *request = calloc(1, sizeof *request);
    const char **list = calloc(count + HEAD, sizeof *list);
    size_t *lengths = calloc(count + HEAD, sizeof *lengths);
    char(*processes)[33] = calloc(count, sizeof *processes);

    if (!request || !list || !lengths || !processes) {
        free(request);
        out_of_memory(medium, IRX_CHANNEL_COMMAND);
    } else {
        list[0] = "EVALSHA";
        list[1] = medium->shas[IRX_REDIS_GONE];
        list[2] = "1";
        list[3] = medium->store_key;
        list[4] = medium->presence_prefix;
        for (size_t i = 0; i < count; i++) {
            irx_id_print(medium->server.watched[i].process, processes[i]);
            list[i + HEAD] = processes[i];
        }
        for (size_t i = 0; i < count + HEAD; i++) {
            lengths[i] = strlen(list[i]);
        }
        request->reply = counted;
        medium->probing = true;
        medium->watches_more = false;
        irx__redis_send(irx__redis_command(medium), request, (int)count + HEAD, list, lengths);
    }
    free(list);
    free(lengths);
    free(processes);
}

static void on_watch(struct ev_loop *loop, ev_timer *watcher, int events)
{
    irx_medium *medium = watcher->data;
    (void)loop;
    (void)events;
    look_after(medium, irx__server_look_every_ns(medium));
    if (irx__redis_command(medium)->stream.state == IRX_STREAM_READY && !medium->probing &&
        medium->server.watched_count > 0) {
        send_probe(medium);
    }
}

void irx__redis_watch_init(irx_medium *medium)
{
    ev_init(&medium->watch, on_watch);
    medium->watch.data = medium;
}
