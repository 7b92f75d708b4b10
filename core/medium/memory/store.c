/* Named stores in this process's memory, behind one lock, so that media on several loops may share
 * one: who has them open, who is present, and what they have to be told. A store lives as long as
 * somebody has it open. It must never call back: what others have to be told is marked or queued,
 * and their loops are woken. */
#include "medium/memory/store.h"

#include "base/error.h"
#include "medium/inprocess/turn.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static IRX__QUEUE(irx__memory_store) stores;

static bool is_present(const irx__memory_store *store, irx_id process)
{
    if (irx_id_none(process)) {
        return false;
    }
    for (const irx__memory_user *user = store->users.first; user; user = user->next) {
        if (irx_id_equal(user->process, process)) {
            return true;
        }
    }
    return false;
}

static irx__memory_seat *mark_of(const irx_seat *seat)
{
    return seat->data;
}

static void wake(irx__memory_user *user)
{
    irx__turn_wake(user->medium);
}

/* Queues a message for every seat of an election. A user without memory misses it: messages may be
 * lost. */
static void broadcast(irx__memory_store *store, const irx__memory_election *election,
                      const void *bytes, size_t length)
{
    for (irx__memory_user *user = store->users.first; user; user = user->next) {
        for (irx_seat *seat = user->seats.first; seat; seat = seat->next) {
            if (mark_of(seat)->election == election && !irx_id_none(user->process)) {
                irx__messages_put(&user->queue, seat, bytes, length);
                wake(user);
            }
        }
    }
}

/* Something happened in an election: everybody else there should look. */
static void push(irx__memory_store *store, const irx__memory_election *election,
                 const irx_seat *sender)
{
    for (irx__memory_user *user = store->users.first; user; user = user->next) {
        for (irx_seat *seat = user->seats.first; seat; seat = seat->next) {
            if (mark_of(seat)->election == election && seat != sender) {
                mark_of(seat)->hinted = true;
                wake(user);
            }
        }
    }
}

static void mark_gone(irx__memory_store *store, irx_id process)
{
    for (irx__memory_user *user = store->users.first; user; user = user->next) {
        for (irx_seat *seat = user->seats.first; seat; seat = seat->next) {
            if (irx_id_equal(seat->watched, process)) {
                mark_of(seat)->gone = true;
                wake(user);
            }
        }
    }
}

static void end_presence(irx__memory_user *user)
{
    irx_id process = user->process;
    user->process = (irx_id){0, 0};
    irx__messages_drop(&user->queue, NULL);
    if (!irx_id_none(process)) {
        mark_gone(user->store, process);
    }
}

static void free_store(irx__memory_store *store)
{
    IRX__QUEUE_REMOVE(&stores, store);
    while (store->elections) {
        irx__memory_election *election = store->elections;
        store->elections = election->next;
        irx__kept_free(&election->kept);
        free(election);
    }
    free(store);
}

int irx__memory_open(irx__memory_user *user, const char *key, irx_error *error)
{
    pthread_mutex_lock(&lock);
    irx__memory_store *store = stores.first;
    while (store && strcmp(store->key, key) != 0) {
        store = store->next;
    }
    if (!store && (store = calloc(1, sizeof *store + strlen(key) + 1))) {
        strcpy(store->key, key);
        store->epoch = irx__random_id();
        IRX__QUEUE_PREPEND(&stores, store);
    }
    if (store) {
        user->store = store;
        IRX__QUEUE_PREPEND(&store->users, user);
    }
    pthread_mutex_unlock(&lock);
    return store ? 0 : irx__error_set(error, IRX_ENOMEM, "out of memory for a store");
}

void irx__memory_leave(irx__memory_user *user)
{
    if (!user->store) {
        return;
    }
    pthread_mutex_lock(&lock);
    end_presence(user);
    IRX__QUEUE_REMOVE(&user->store->users, user);
    if (!user->store->users.first) {
        free_store(user->store);
    }
    user->store = NULL;
    pthread_mutex_unlock(&lock);
}

/* An election that nobody has open, and of which nothing is kept, needs no place. */
static void close_election(irx__memory_store *store, irx__memory_election *election)
{
    const irx__kept *kept = &election->kept;
    election->seats--;
    if (election->seats > 0 || kept->ledger.has_record || kept->table.count > 0) {
        return;
    }
    irx__memory_election **at = &store->elections;
    while (*at != election) {
        at = &(*at)->next;
    }
    *at = election->next;
    irx__kept_free(&election->kept);
    free(election);
}

static irx__memory_election *find_election(irx__memory_store *store, const char *name)
{
    irx__memory_election *election = store->elections;
    while (election && strcmp(election->name, name) != 0) {
        election = election->next;
    }
    if (!election && (election = calloc(1, sizeof *election))) {
        snprintf(election->name, sizeof election->name, "%s", name);
        election->next = store->elections;
        store->elections = election;
    }
    return election;
}

int irx__memory_attach(irx__memory_user *user, irx_seat *seat, irx_error *error)
{
    irx__memory_seat *mine = calloc(1, sizeof *mine);
    pthread_mutex_lock(&lock);
    if (mine) {
        mine->election = find_election(user->store, seat->name);
    }
    if (mine && mine->election) {
        seat->data = mine;
        mine->election->seats++;
        IRX__QUEUE_PREPEND(&user->seats, seat);
    }
    pthread_mutex_unlock(&lock);
    if (mine && mine->election) {
        return 0;
    }
    free(mine);
    return irx__error_set(error, IRX_ENOMEM, "out of memory for election '%s'", seat->name);
}

void irx__memory_detach(irx__memory_user *user, irx_seat *seat)
{
    pthread_mutex_lock(&lock);
    IRX__QUEUE_REMOVE(&user->seats, seat);
    irx__messages_drop(&user->queue, seat);
    close_election(user->store, mark_of(seat)->election);
    pthread_mutex_unlock(&lock);
    free(seat->data);
    seat->data = NULL;
}

void irx__memory_presence(irx__memory_user *user, irx_id process)
{
    pthread_mutex_lock(&lock);
    end_presence(user);
    user->process = process;
    pthread_mutex_unlock(&lock);
}

void irx__memory_watch(irx__memory_user *user, irx_seat *seat, irx_id process)
{
    pthread_mutex_lock(&lock);
    irx__memory_seat *mine = mark_of(seat);
    seat->watched = process;
    mine->gone = !irx_id_none(process) && !is_present(user->store, process);
    if (mine->gone) {
        wake(user);
    }
    pthread_mutex_unlock(&lock);
}

irx_id irx__memory_epoch(irx__memory_user *user)
{
    pthread_mutex_lock(&lock);
    irx_id epoch = user->store->epoch;
    pthread_mutex_unlock(&lock);
    return epoch;
}

static bool is_present_in(void *store, irx_id process)
{
    return is_present(store, process);
}

static void operate(irx__memory_user *user, irx_seat *seat, const irx_op *op, uint32_t max_members,
                    irx_result *result, irx_error *why)
{
    irx__memory_election *election = mark_of(seat)->election;
    const irx__kept_store store = {user->store->epoch, max_members, is_present_in, user->store};
    irx__kept_effect effect;
    unsigned char beat[IRX_MESSAGE_HEADER_MAX];
    irx__kept_operate(&election->kept, seat, op, &store, result, &effect, why);
    if (effect.pushes) {
        push(user->store, election, seat);
    }
    if (effect.beats) {
        broadcast(user->store, election, beat, irx__kept_beat(&election->kept, op, beat));
    }
    irx__kept_hand(&election->kept, seat, result, why);
}

void irx__memory_apply(irx__memory_user *user, irx_seat *seat, const irx_op *op,
                       uint32_t max_members, irx_result *result, irx_error *why)
{
    pthread_mutex_lock(&lock);
    operate(user, seat, op, max_members, result, why);
    pthread_mutex_unlock(&lock);
}

/* ---- messages and marks ---------------------------------------------------------------------- */

static int send_to_process(irx__memory_store *store, irx_id process, const void *bytes,
                           size_t length)
{
    irx__memory_user *user = irx_id_none(process) ? NULL : store->users.first;
    while (user && !irx_id_equal(user->process, process)) {
        user = user->next;
    }
    if (!user) {
        return IRX_ENOMEMBER;
    }
    int code = irx__messages_put(&user->queue, NULL, bytes, length);
    wake(user);
    return code;
}

int irx__memory_send(irx__memory_user *user, irx_seat *seat, irx_id to, irx_id process,
                     const void *bytes, size_t length)
{
    int code = 0;
    pthread_mutex_lock(&lock);
    if (irx_id_none(to)) {
        broadcast(user->store, mark_of(seat)->election, bytes, length);
    } else {
        code = send_to_process(user->store, process, bytes, length);
    }
    pthread_mutex_unlock(&lock);
    return code;
}

void irx__memory_take_messages(irx__memory_user *user, irx__messages *inbox)
{
    pthread_mutex_lock(&lock);
    irx__messages_move(&user->queue, inbox);
    pthread_mutex_unlock(&lock);
}

bool irx__memory_take_mark(irx__memory_user *user, irx_seat **seat, irx_id *process)
{
    pthread_mutex_lock(&lock);
    irx_seat *marked = user->seats.first;
    while (marked && !mark_of(marked)->hinted && !mark_of(marked)->gone) {
        marked = marked->next;
    }
    if (marked) {
        irx__memory_seat *mark = mark_of(marked);
        *seat = marked;
        *process = (irx_id){0, 0};
        if (mark->gone) {
            *process = marked->watched;
            marked->watched = (irx_id){0, 0};
            mark->gone = false;
        } else {
            mark->hinted = false;
        }
    }
    pthread_mutex_unlock(&lock);
    return marked;
}

void irx__memory_forget(irx__memory_user *user)
{
    lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    stores.first = stores.last = NULL;
    user->store = NULL;
}

void irx__memory_restart_store(irx__memory_user *user, bool keep_data)
{
    irx__memory_store *store = user->store;
    pthread_mutex_lock(&lock);
    store->epoch = irx__random_id();
    for (irx__memory_election *election = store->elections; election && !keep_data;
         election = election->next) {
        irx__kept_free(&election->kept);
    }
    pthread_mutex_unlock(&lock);
}
