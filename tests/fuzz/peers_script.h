/* A fuzzer's input as a script that damages real traffic among peers. Random bytes alone would hardly get past
 * a greeting, a pass or an epoch. */
#ifndef PEERS_SCRIPT_H
#define PEERS_SCRIPT_H

#include "medium/registry.h"

#include <ev.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

enum { STEPS_MAX = 6, BYTES_MAX = 2048 };

static const uint8_t *script, *script_end;

static inline void must(bool good)
{
    if (!good) {
        abort();
    }
}

/* Zero once the script has ended. */
static inline uint8_t next(void)
{
    return script < script_end ? *script++ : 0;
}

/* Leaves the bytes alone, overwrites some, cuts them short or adds some; their new length. */
static inline size_t damage(unsigned char bytes[BYTES_MAX], size_t length)
{
    uint8_t how = next() % 4;
    if (how == 0) {
        return length;
    }
    size_t at = next();
    at = how == 3 ? length : (at << 8 | next()) % (length + 1);
    for (size_t count = next(); count > 0 && at < BYTES_MAX; count--) {
        bytes[at++] = next();
    }
    return how == 1 ? length : at;
}

/* Any operation of one member; they fit each other, so that it can lead and publish. */
static inline irx_op next_op(uint64_t id, irx_id epoch)
{
    const irx_id one = {1, 1};
    return (irx_op){
        .id = id,
        .kind = (irx_op_kind)(next() % IRX_OP_KINDS),
        .deadline_ns = INT64_MAX / 2,
        .protocol = IRX_PROTOCOL_LEASE,
        .takeover = IRX_TAKEOVER_FAST,
        .epoch = epoch,
        .session = one,
        .process = one,
        .incarnation = one,
        .expected.incarnation = one,
        .term = 1,
        .beat = id,
        .push = true,
        .data = "value",
        .length = 5,
    };
}

static inline void on_warning(void *owner, const irx_error *what)
{
    (void)owner;
    must(strlen(what->text) < sizeof what->text);
}

static inline irx_medium_config config_of(const irx_url *url)
{
    return (irx_medium_config){
        .url = url,
        .namespace_name = "fuzz",
        .heartbeat_ns = 1000000000,
        .max_members = 2,
        .loop = ev_loop_new(EVFLAG_NOENV),
        .sink.warning = on_warning,
    };
}

#endif
