/* Two processes with a seat each in the same election of one Redis server, for the tests that speak
 * to two at once. Included by a test program, which it gives its own. */
#ifndef REDIS_PAIR_H
#define REDIS_PAIR_H

#include "cmocka_all.h"
#include "medium/registry.h"
#include "redis_own.h"
#include "redis_rig.h"

#include <stdlib.h>
#include <string.h>

static rig *one;
static rig *two;
static rig_seat *a;
static rig_seat *b;

static const irx_id A = {1, 1};
static const irx_id B = {2, 2};

static inline int open_both(void **state)
{
    (void)state;
    redis_server_say(server, "FLUSHALL");
    one = rig_open(redis_server_url(server), "interrex");
    two = rig_open(redis_server_url(server), "interrex");
    a = rig_attach(one, "billing", "host:1");
    b = rig_attach(two, "billing", "host:2");
    rig_up_both(one);
    rig_up_both(two);
    return 0;
}

static inline int close_both(void **state)
{
    (void)state;
    rig_detach(one, a);
    rig_detach(two, b);
    rig_close(one);
    rig_close(two);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_both, close_both)

/* One of the server's own numbers. */
static inline long long stat_of(const char *name)
{
    const char *text = strstr(redis_server_say(server, "INFO stats"), name);
    assert_non_null(text);
    return strtoll(text + strlen(name) + 1, NULL, 10);
}

static inline long long output_bytes(void)
{
    return stat_of("total_net_output_bytes");
}

static inline irx_record read_as(rig *r, rig_seat *seat, irx_id session)
{
    irx_op op = rig_op(r, IRX_OP_READ, session);
    assert_int_equal(rig_do(r, seat, &op)->status, IRX_RESULT_OK);
    return seat->result.record;
}

/* ---- protocol quorum ------------------------------------------------------------------------- */

/* A holds the record of protocol quorum. */
static inline irx_record take(irx_takeover takeover)
{
    irx_op create = rig_op(one, IRX_OP_CREATE, A);
    create.incarnation = rig_id(0xabc);
    create.takeover = takeover;
    create.protocol = IRX_PROTOCOL_QUORUM;
    irx_record found = rig_do(one, a, &create)->record;
    assert_int_equal(found.protocol, IRX_PROTOCOL_QUORUM);
    assert_int_equal(found.voter_count, 0);
    irx_op claim = rig_claim(one, IRX_OP_CLAIM, A, &found);
    claim.protocol = IRX_PROTOCOL_QUORUM;
    assert_int_equal(rig_do(one, a, &claim)->status, IRX_RESULT_OK);
    return a->result.record;
}

/* With the list as it is in the record. */
static inline irx_op renewal(const irx_record *held)
{
    irx_op op = rig_renew(one, held, held->beat + 1);
    op.protocol = IRX_PROTOCOL_QUORUM;
    op.list = held->list;
    op.voter_count = held->voter_count;
    memcpy(op.voters, held->voters, sizeof op.voters);
    return op;
}

/* A renewal that writes a longer list: A, B, C and so on. */
static inline irx_record add_voters(const irx_record *held, uint32_t count)
{
    irx_op op = renewal(held);
    op.list = held->list + 1;
    op.list_changed = true;
    op.voter_count = count;
    for (uint32_t i = 0; i < count; i++) {
        op.voters[i] = (irx_id){i + 1, i + 1};
    }
    assert_int_equal(rig_do(one, a, &op)->status, IRX_RESULT_OK);
    return a->result.record;
}

#endif
