/* The record as servers keep it: a text for each of its fields, in the same order everywhere. */
#ifndef IRX_SERVER_RECORD_H
#define IRX_SERVER_RECORD_H

#include "base/digits.h"
#include "interrex_engine.h"
#include "ledger/lock_batch.h"

/* Terms and beats stay under 2^53, so that every language can hold them. */
#define IRX__NUMBER_MAX ((UINT64_C(1) << 53) - 1)

#define IRX__FIELD_MAP(X)                                                                          \
    X(FORMAT, "format")                                                                            \
    X(INCARNATION, "incarnation")                                                                  \
    X(TERM, "term")                                                                                \
    X(SESSION, "session")                                                                          \
    X(PROCESS, "process")                                                                          \
    X(LABEL, "label")                                                                              \
    X(BEAT, "beat")                                                                                \
    X(HOLD, "hold")                                                                                \
    X(PROTOCOL, "protocol")                                                                        \
    X(TAKEOVER, "takeover")                                                                        \
    X(PRESENCE_SEEN, "presence_seen")                                                              \
    X(EPOCH, "epoch")                                                                              \
    X(SUCCESSOR, "successor")                                                                      \
    X(VALUE_TERM, "value_term")                                                                    \
    X(VALUE_INDEX, "value_index")                                                                  \
    X(LIST, "list")     /* this one and the next under protocol quorum alone */                    \
    X(VOTERS, "voters") /* 32 digits each, with nothing between them */

typedef enum irx__field {
#define X(name, text) IRX__FIELD_##name,
    IRX__FIELD_MAP(X)
#undef X
        IRX__FIELDS
} irx__field;

extern const char *const irx__field_names[IRX__FIELDS];

/* Reads one field, after those that stand before it. False where it says what it can not, unless
 * the record is of a newer format: what that changed is not ours to judge. */
bool irx__read_field(irx__field field, irx__span text, irx_record *record);

/* The texts that those fields have. */
const char *irx__protocol_text(irx_protocol protocol);
const char *irx__takeover_text(irx_takeover takeover);
/* Returns `digits`, which are none for none. */
const char *irx__id_text(irx_id id, char digits[33]);

/* Up to IRX_LABEL_MAX bytes, and no zero among them. */
bool irx__read_label(irx__span text, char label[IRX_LABEL_MAX + 1]);

/* Reads whom a TAKE has met: the session, term, beat, hold, label and process. */
enum { IRX__HOLDER_FIELDS = 6 };
bool irx__read_holder(const irx__span fields[IRX__HOLDER_FIELDS], irx__lock_item *item);

#endif
