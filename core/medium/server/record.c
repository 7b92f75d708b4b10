/* Decides what each field of a record may say. It must never take a number or an identifier that is
 * not exactly one. */
#include "medium/server/record.h"

#include <string.h>

const char *const irx__field_names[IRX__FIELDS] = {
#define X(name, text) [IRX__FIELD_##name] = text,
    IRX__FIELD_MAP(X)
#undef X
};

const char *irx__protocol_text(irx_protocol protocol)
{
    return protocol == IRX_PROTOCOL_QUORUM ? "quorum" : "lease";
}

const char *irx__takeover_text(irx_takeover takeover)
{
    return takeover == IRX_TAKEOVER_FAST ? "fast" : "safe";
}

const char *irx__id_text(irx_id id, char digits[33])
{
    digits[0] = '\0';
    if (!irx_id_none(id)) {
        irx_id_print(id, digits);
    }
    return digits;
}

bool irx__read_label(irx__span text, char label[IRX_LABEL_MAX + 1])
{
    if (!text.text || text.length > IRX_LABEL_MAX || memchr(text.text, '\0', text.length)) {
        return false;
    }
    memcpy(label, text.text, text.length);
    label[text.length] = '\0';
    return true;
}

/* Each session once. */
static bool read_voters(irx__span text, irx_record *record)
{
    uint32_t count = 0;
    if (!text.text || text.length % 32 != 0 || text.length / 32 > IRX_VOTERS_MAX) {
        return false;
    }
    for (; count < text.length / 32; count++) {
        irx_id *voter = &record->voters[count];
        if (!irx__read_id((irx__span){text.text + 32 * count, 32}, false, voter) ||
            irx_id_none(*voter)) {
            return false;
        }
        for (uint32_t i = 0; i < count; i++) {
            if (irx_id_equal(record->voters[i], *voter)) {
                return false;
            }
        }
    }
    record->voter_count = count;
    return true;
}

static bool read_field(irx__field field, irx__span text, irx_record *record)
{
    uint64_t number = 0;
    bool good = false;

    switch (field) {
    case IRX__FIELD_FORMAT:
        good = irx__read_exact_number(text, UINT32_MAX, &number) && number > 0;
        record->format = (uint32_t)number;
        return good;
    case IRX__FIELD_INCARNATION: return irx__read_id(text, false, &record->incarnation);
    case IRX__FIELD_TERM: return irx__read_exact_number(text, IRX__NUMBER_MAX, &record->term);
    case IRX__FIELD_SESSION: return irx__read_id(text, true, &record->session);
    case IRX__FIELD_PROCESS: return irx__read_id(text, true, &record->process);
    case IRX__FIELD_LABEL: return irx__read_label(text, record->label);
    case IRX__FIELD_BEAT: return irx__read_exact_number(text, IRX__NUMBER_MAX, &record->beat);
    case IRX__FIELD_HOLD:
        good = irx__read_exact_number(text, INT64_MAX, &number);
        record->hold_ns = (int64_t)number;
        return good;
    case IRX__FIELD_PROTOCOL:
        good = irx__span_is(text, irx__protocol_text(IRX_PROTOCOL_QUORUM));
        record->protocol = good ? IRX_PROTOCOL_QUORUM : IRX_PROTOCOL_LEASE;
        return irx__span_is(text, irx__protocol_text(record->protocol));
    case IRX__FIELD_TAKEOVER:
        good = irx__span_is(text, irx__takeover_text(IRX_TAKEOVER_FAST));
        record->takeover = good ? IRX_TAKEOVER_FAST : IRX_TAKEOVER_SAFE;
        return irx__span_is(text, irx__takeover_text(record->takeover));
    case IRX__FIELD_PRESENCE_SEEN: return irx__read_flag(text, &record->presence_seen);
    case IRX__FIELD_EPOCH: return irx__read_id(text, false, &record->epoch);
    case IRX__FIELD_SUCCESSOR: return irx__read_id(text, true, &record->successor);
    case IRX__FIELD_VALUE_TERM:
        return irx__read_exact_number(text, IRX__NUMBER_MAX, &record->value.term);
    case IRX__FIELD_VALUE_INDEX: /* both, or neither */
        return irx__read_exact_number(text, IRX__NUMBER_MAX, &record->value.index) &&
               (record->value.index == 0) == (record->value.term == 0);
    case IRX__FIELD_LIST: return irx__read_exact_number(text, IRX__NUMBER_MAX, &record->list);
    case IRX__FIELD_VOTERS: return read_voters(text, record);
    case IRX__FIELDS: break;
    }
    return false;
}

bool irx__read_field(irx__field field, irx__span text, irx_record *record)
{
    return read_field(field, text, record) || record->format > IRX_FORMAT;
}

bool irx__read_holder(const irx__span fields[IRX__HOLDER_FIELDS], irx__lock_item *item)
{
    uint64_t hold_ns = 0;
    const bool good = irx__read_id(fields[0], false, &item->holder.session) &&
                      irx__read_exact_number(fields[1], IRX__NUMBER_MAX, &item->holder.term) &&
                      irx__read_exact_number(fields[2], IRX__NUMBER_MAX, &item->beat) &&
                      irx__read_exact_number(fields[3], INT64_MAX, &hold_ns) &&
                      irx__read_label(fields[4], item->holder.label) &&
                      irx__read_id(fields[5], true, &item->process);
    item->hold_ns = (int64_t)hold_ns;
    return good;
}
