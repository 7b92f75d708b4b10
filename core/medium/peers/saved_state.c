/* What a peer saves, as bytes. Who leads is no part of it. A restored record must never count as current: like
 * a server's that came from a backup, it is of no epoch, so it is claimed only after a hold.
 *
 *     format, owner, voters, (name, incarnation, highest term, version, value)…, checksum */
#include "base/digits.h"
#include "base/error.h"
#include "base/written.h"
#include "medium/peers/keeper.h"
#include "medium/server/record.h"

#include <stdlib.h>

enum { CHECKSUM = 8 };
#define FORMAT UINT64_C(0x6972787374617401) /* "irxstat", version 1 */

/* These two read or write, as the wire is. */
static void head(irx__wire *wire, uint64_t *owner, irx__voters *voters)
{
    wire->bad = irx__wire_number(wire, FORMAT, UINT64_MAX) != FORMAT;
    *owner = irx__wire_number(wire, *owner, UINT64_MAX);
    voters->count = irx__wire_number(wire, voters->count, IRX_MAJORITY_SERVERS_MAX);
    for (size_t i = 0; i < voters->count; i++) {
        voters->names[i] = irx__wire_number(wire, voters->names[i], UINT64_MAX);
    }
}

static void body(irx__wire *wire, irx__kept_election *election)
{
    irx__kept *kept = &election->kept;
    irx__wire_id(wire, &kept->ledger.record.incarnation);
    election->highest_term = irx__wire_number(wire, election->highest_term, IRX__NUMBER_MAX);
    irx__wire_version(wire, &kept->ledger.record.value);
    irx__wire_value(wire, &kept->value, &kept->value_length);
}

char *irx__saved_write(irx__keeper *keeper, size_t *length)
{
    irx__written written;
    irx__wire wire = {.to = irx__written_begin(&written)};
    uint64_t owner = keeper->owner;
    irx__voters voters = keeper->voters;
    if (!wire.to) {
        return NULL;
    }
    head(&wire, &owner, &voters);
    for (const irx__kept_election *at = keeper->elections; at; at = at->next) {
        irx__kept_election copy = *at; /* a wire that fails clears what it is given */
        if (copy.highest_term > 0) {
            irx__wire_text(&wire, copy.name, sizeof copy.name);
            body(&wire, &copy);
        }
    }
    wire.bad = fflush(wire.to) != 0 || wire.bad;
    irx__wire_number(&wire, wire.bad ? 0 : irx__fnv1a(IRX__FNV1A, written.text, written.length),
                     UINT64_MAX);
    if (!irx__written_end(&written, wire.to)) {
        return NULL;
    }
    if (wire.bad) {
        free(written.text);
        return NULL;
    }
    *length = written.length;
    return written.text;
}

static bool is_whole(const unsigned char *bytes, size_t length)
{
    if (length < CHECKSUM) {
        return false;
    }
    irx__wire end = {.at = bytes + length - CHECKSUM, .left = CHECKSUM};
    return irx__wire_number(&end, 0, UINT64_MAX) ==
           irx__fnv1a(IRX__FNV1A, bytes, length - CHECKSUM);
}

/* Voters change one at a time, so a cluster has some other voter in common with what it was. */
static bool is_our_cluster(const irx__keeper *keeper, const irx__voters *then)
{
    for (size_t i = 0; i < then->count; i++) {
        if (then->names[i] != keeper->self && irx__voters_have(&keeper->voters, then->names[i])) {
            return true;
        }
    }
    return then->count == 1 || keeper->voters.count == 1;
}

static void read_election(irx__keeper *keeper, irx__wire *wire)
{
    char name[IRX__FULL_NAME_SIZE];
    irx__wire_text(wire, name, sizeof name);
    irx__kept_election *election = irx__keeper_find(keeper, name);
    if (!election || election->kept.ledger.has_record) {
        wire->bad = true;
        return;
    }
    election->kept.ledger = (irx__ledger){
        .has_record = true,
        .record = {.format = IRX_FORMAT,
                   .protocol = IRX_PROTOCOL_LEASE,
                   .takeover = IRX_TAKEOVER_SAFE},
    };
    body(wire, election);
    election->kept.ledger.record.term = election->highest_term;
}

static int refuse(irx__keeper *keeper, const char *where, const char *what, irx_error *error)
{
    irx__keeper_empty(keeper);
    return irx__error_set(error, IRX_EFOREIGN,
                          "%.240s %s: remove it, and this voter catches up from the others", where,
                          what);
}

int irx__saved_read(irx__keeper *keeper, const void *bytes, size_t length, const char *where,
                    irx_error *error)
{
    uint64_t owner = 0;
    irx__voters voters = {0};
    if (!is_whole(bytes, length)) {
        return refuse(keeper, where, "is damaged", error);
    }
    irx__wire wire = {.at = bytes, .left = length - CHECKSUM};
    head(&wire, &owner, &voters);
    if (!wire.bad && owner != keeper->owner) {
        return refuse(keeper, where, "belongs to another voter or election", error);
    }
    if (!wire.bad && !is_our_cluster(keeper, &voters)) {
        return refuse(keeper, where, "belongs to another cluster", error);
    }
    irx__keeper_empty(keeper);
    while (!wire.bad && wire.left > 0) {
        read_election(keeper, &wire);
    }
    /* It is saved again before it is shown: its writer may have died before the last sync. */
    keeper->changes++;
    return wire.bad ? refuse(keeper, where, "cannot be read by this version", error) : 0;
}
