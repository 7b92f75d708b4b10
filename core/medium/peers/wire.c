/* Numbers have eight bytes, the most significant first; a text has its length before it. What a frame
 * says that it can't is no frame: nothing of it is believed. */
#include "medium/peers/wire.h"

#include "base/digits.h"
#include "medium/server/record.h"
#include "os/libc.h"

#include <stdlib.h>
#include <string.h>

enum { ROWS_MAX = 65536, ROW_LEAST = 8 * 8 };

void irx__full_name(char full[IRX__FULL_NAME_SIZE], const char *namespace_name, const char *name)
{
    snprintf(full, IRX__FULL_NAME_SIZE, "%s\t%s", namespace_name, name);
}

static void block(irx__wire *wire, void *bytes, size_t length)
{
    if (wire->to) {
        wire->bad = fwrite(bytes, 1, length, wire->to) != length || wire->bad;
    } else if (wire->left < length) {
        wire->bad = true;
        wire->left = 0;
        memset(bytes, 0, length);
    } else {
        memcpy(bytes, wire->at, length);
        wire->at += length;
        wire->left -= length;
    }
}

/* Returns what was written, or read: from 0 to `most`. */
static uint64_t number(irx__wire *wire, uint64_t value, uint64_t most)
{
    uint64_t bytes = htobe64(value);
    block(wire, &bytes, sizeof bytes);
    value = be64toh(bytes);
    wire->bad = wire->bad || value > most;
    return wire->bad ? 0 : value;
}

uint64_t irx__wire_number(irx__wire *wire, uint64_t value, uint64_t most)
{
    return number(wire, value, most);
}

static bool flag(irx__wire *wire, bool value)
{
    return number(wire, value, 1) == 1;
}

static int64_t time_ns(irx__wire *wire, int64_t value)
{
    return (int64_t)number(wire, (uint64_t)value, INT64_MAX);
}

void irx__wire_id(irx__wire *wire, irx_id *id)
{
    id->hi = number(wire, id->hi, UINT64_MAX);
    id->lo = number(wire, id->lo, UINT64_MAX);
}

void irx__wire_text(irx__wire *wire, char *text, size_t size)
{
    size_t length = number(wire, wire->to ? strlen(text) : 0, size - 1);
    block(wire, text, length);
    if (!wire->to) {
        text[length] = '\0';
        wire->bad = wire->bad || strlen(text) != length;
    }
}

irx__word irx__wire_word(irx__wire *wire, irx__word word)
{
    return (irx__word)number(wire, word, IRX__WORD_SAID);
}

void irx__wire_greeting(irx__wire *wire, irx__greeting *greeting)
{
    char who[16] = "interrex peer 2"; /* another version says another number */
    if (!wire->to) {
        *greeting = (irx__greeting){0};
    }
    irx__wire_text(wire, who, sizeof who);
    wire->bad = wire->bad || strcmp(who, "interrex peer 2") != 0;
    irx__wire_id(wire, &greeting->draw);
    greeting->is_sealed = flag(wire, greeting->is_sealed);
}

void irx__wire_packet(irx__wire *wire, irx__packet *packet)
{
    enum { FORM = 0x69727802 }; /* another version has another */
    wire->bad = number(wire, FORM, UINT64_MAX) != FORM || wire->bad;
    packet->word = irx__wire_word(wire, packet->word);
    irx__wire_id(wire, &packet->draw);
    irx__wire_id(wire, &packet->pass);
    packet->number = number(wire, packet->number, UINT64_MAX);
}

void irx__wire_version(irx__wire *wire, irx_version *of)
{
    of->term = number(wire, of->term, IRX__NUMBER_MAX);
    of->index = number(wire, of->index, IRX__NUMBER_MAX);
}

void irx__wire_edition(irx__wire *wire, irx__edition *edition)
{
    irx__voters *voters = &edition->voters;
    edition->number = number(wire, edition->number, IRX__NUMBER_MAX);
    voters->count = number(wire, voters->count, IRX_MAJORITY_SERVERS_MAX);
    for (size_t i = 0; i < voters->count; i++) {
        voters->names[i] = number(wire, voters->names[i], UINT64_MAX);
    }
}

static void stamp_of_voters(irx__wire *wire, irx__stamp *stamp)
{
    irx__wire_edition(wire, &stamp->edition);
    stamp->seals = flag(wire, stamp->seals);
    stamp->insists = flag(wire, stamp->insists);
}

/* ---- operations ------------------------------------------------------------------------------ */

/* All but whose it is: its sender knows that. */
static void operation(irx__wire *wire, irx_op *op)
{
    op->kind = (irx_op_kind)number(wire, op->kind, IRX_OP_KINDS - 1);
    op->protocol = (irx_protocol)number(wire, op->protocol, IRX_PROTOCOL_QUORUM);
    op->takeover = (irx_takeover)number(wire, op->takeover, UINT8_MAX);
    irx__wire_id(wire, &op->epoch);
    irx__wire_id(wire, &op->session);
    irx__wire_id(wire, &op->process);
    irx__wire_id(wire, &op->incarnation);
    irx__wire_id(wire, &op->successor);
    op->join = number(wire, op->join, UINT64_MAX);
    op->term = number(wire, op->term, IRX__NUMBER_MAX);
    op->beat = number(wire, op->beat, IRX__NUMBER_MAX);
    op->hold_ns = time_ns(wire, op->hold_ns);
    op->candidate = flag(wire, op->candidate);
    op->first_term = flag(wire, op->first_term);
    op->leave = flag(wire, op->leave);
    op->push = flag(wire, op->push);
    irx__wire_id(wire, &op->expected.incarnation);
    irx__wire_id(wire, &op->expected.session);
    op->expected.term = number(wire, op->expected.term, UINT64_MAX);
    op->expected.beat = number(wire, op->expected.beat, UINT64_MAX);
    irx__wire_version(wire, &op->version);
}

/* Bytes that are read where they lie. */
static void borrowed(irx__wire *wire, const void **bytes, size_t *length, size_t most)
{
    *length = number(wire, *length, most);
    if (wire->to) {
        block(wire, (void *)*bytes, *length);
    } else {
        wire->bad = wire->bad || wire->left < *length;
        *length = wire->bad ? 0 : *length;
        *bytes = wire->at;
        wire->at += *length;
        wire->left -= *length;
    }
}

static void end(irx__wire *wire)
{
    wire->bad = wire->bad || (!wire->to && wire->left > 0);
}

void irx__wire_ask(irx__wire *wire, irx__ask *ask)
{
    if (!wire->to) {
        *ask = (irx__ask){0};
    }
    irx__wire_text(wire, ask->name, sizeof ask->name);
    irx__wire_text(wire, ask->label, sizeof ask->label);
    ask->table = number(wire, ask->table, UINT64_MAX);
    irx__wire_version(wire, &ask->value);
    ask->voters = number(wire, ask->voters, UINT64_MAX);
    ask->voter = number(wire, ask->voter, UINT64_MAX);
    irx__wire_id(wire, &ask->store);
    operation(wire, &ask->op);
    if (ask->op.kind == IRX_OP_PUBLISH) {
        borrowed(wire, &ask->op.data, &ask->op.length, IRX_VALUE_MAX);
    } else {
        borrowed(wire, &ask->meta, &ask->meta_length, IRX_META_MAX);
    }
    ask->has_stamp = wire->to ? ask->has_stamp : wire->left > 0;
    if (ask->has_stamp) {
        stamp_of_voters(wire, &ask->stamp);
    }
    end(wire);
    wire->bad = wire->bad || ask->name[0] == '\0';
}

/* ---- answers --------------------------------------------------------------------------------- */

static void record(irx__wire *wire, irx_record *r)
{
    r->format = (uint32_t)number(wire, r->format, UINT32_MAX);
    r->protocol = (irx_protocol)number(wire, r->protocol, IRX_PROTOCOL_QUORUM);
    r->takeover = (irx_takeover)number(wire, r->takeover, UINT8_MAX);
    r->presence_seen = flag(wire, r->presence_seen);
    irx__wire_id(wire, &r->incarnation);
    irx__wire_id(wire, &r->session);
    irx__wire_id(wire, &r->process);
    irx__wire_id(wire, &r->epoch);
    irx__wire_id(wire, &r->successor);
    r->term = number(wire, r->term, IRX__NUMBER_MAX);
    r->beat = number(wire, r->beat, IRX__NUMBER_MAX);
    r->hold_ns = time_ns(wire, r->hold_ns);
    irx__wire_text(wire, r->label, sizeof r->label);
    irx__wire_version(wire, &r->value);
}

static void row(irx__wire *wire, irx_member *member, char *metas, size_t *used)
{
    irx__wire_id(wire, &member->session);
    irx__wire_id(wire, &member->process);
    member->join = number(wire, member->join, UINT64_MAX);
    member->candidate = flag(wire, member->candidate);
    irx__wire_text(wire, member->label, sizeof member->label);
    member->meta_length = (uint32_t)number(wire, member->meta_length, IRX_META_MAX);
    member->meta_at = wire->to ? member->meta_at : *used;
    wire->bad = wire->bad || (!wire->to && member->meta_length > wire->left);
    *used += member->meta_length;
    if (member->meta_length > 0 && !wire->bad) {
        block(wire, metas + member->meta_at, member->meta_length);
    }
}

/* No more is made room for than so many bytes can hold. */
static void table(irx__wire *wire, irx__reply *reply)
{
    size_t used = 0;
    reply->member_count = number(wire, reply->member_count, ROWS_MAX);
    if (!wire->to) {
        wire->bad = wire->bad || reply->member_count > wire->left / ROW_LEAST;
        reply->members = wire->bad ? NULL : calloc(reply->member_count + 1, sizeof *reply->members);
        reply->metas = malloc(wire->left + 1);
        wire->bad = wire->bad || !reply->members || !reply->metas;
    }
    for (size_t i = 0; i < reply->member_count && !wire->bad; i++) {
        row(wire, &reply->members[i], reply->metas, &used);
    }
}

void irx__wire_value(irx__wire *wire, void **bytes, size_t *length)
{
    *length = number(wire, *length, IRX_VALUE_MAX);
    if (!wire->to) {
        wire->bad = wire->bad || *length > wire->left;
        *bytes = wire->bad ? NULL : malloc(*length + 1);
        wire->bad = wire->bad || !*bytes;
    }
    if (!wire->bad && *length > 0) {
        block(wire, *bytes, *length);
    }
}

void irx__reply_fail(irx__reply *reply, irx_outcome status, const irx_error *why)
{
    *reply = (irx__reply){.result = {.status = status, .error_code = why->code}};
    memcpy(reply->why, why->text, sizeof reply->why);
}

void irx__reply_free(irx__reply *reply)
{
    free(reply->members);
    free(reply->metas);
    free(reply->value);
    reply->members = NULL;
    reply->metas = NULL;
    reply->value = NULL;
}

void irx__wire_reply(irx__wire *wire, irx__reply *reply)
{
    irx_result *result = &reply->result;
    if (!wire->to) {
        *reply = (irx__reply){0};
    }
    result->status = (irx_outcome)number(wire, result->status, IRX_RESULT_UNKNOWN);
    result->error_code = -(int)number(wire, (uint64_t)-result->error_code, UINT8_MAX);
    irx__wire_text(wire, reply->why, sizeof reply->why);
    irx__wire_id(wire, &result->epoch);
    result->join = number(wire, result->join, UINT64_MAX);
    result->has_record = flag(wire, result->has_record);
    if (result->has_record) {
        record(wire, &result->record);
    }
    reply->table = number(wire, reply->table, UINT64_MAX);
    reply->has_table = flag(wire, reply->has_table);
    if (reply->has_table) {
        table(wire, reply);
    }
    reply->has_value = flag(wire, reply->has_value);
    if (reply->has_value) {
        irx__wire_value(wire, &reply->value, &reply->value_length);
    }
    reply->is_twin = flag(wire, reply->is_twin);
    reply->has_sealed = wire->to ? reply->has_sealed : wire->left > 0;
    if (reply->has_sealed) {
        irx__wire_edition(wire, &reply->sealed);
    }
    end(wire);
    if (wire->bad && !wire->to) {
        irx__reply_free(reply);
    }
}

/* ---- messages -------------------------------------------------------------------------------- */

void irx__wire_letter(irx__wire *wire, irx__letter *letter)
{
    if (!wire->to) {
        *letter = (irx__letter){0};
    }
    irx__wire_text(wire, letter->name, sizeof letter->name);
    irx__wire_id(wire, &letter->to);
    irx__wire_flag(wire, &letter->wants_to_know);
    borrowed(wire, &letter->bytes, &letter->length, IRX_MESSAGE_MAX + IRX_MESSAGE_HEADER_MAX);
    end(wire);
}

void irx__wire_flag(irx__wire *wire, bool *is)
{
    *is = flag(wire, *is);
}

/* ---- what a stream says ---------------------------------------------------------------------- */

void irx__put_id(irx__wire *wire, void *id)
{
    irx__wire_id(wire, id);
}

void irx__put_name(irx__wire *wire, void *name)
{
    irx__wire_text(wire, name, IRX__FULL_NAME_SIZE);
}

void irx__put_ask(irx__wire *wire, void *ask)
{
    irx__wire_ask(wire, ask);
}

void irx__put_reply(irx__wire *wire, void *reply)
{
    irx__wire_reply(wire, reply);
}

void irx__put_letter(irx__wire *wire, void *letter)
{
    irx__wire_letter(wire, letter);
}

void irx__put_flag(irx__wire *wire, void *is)
{
    irx__wire_flag(wire, is);
}

uint64_t irx__wire_digest(const irx_member *members, size_t count, const char *metas)
{
    uint64_t digest = IRX__FNV1A;
    for (size_t i = 0; i < count; i++) {
        const irx_member *m = &members[i];
        digest = irx__fnv1a(digest, &m->session, sizeof m->session);
        digest = irx__fnv1a(digest, &m->process, sizeof m->process);
        digest = irx__fnv1a(digest, &m->join, sizeof m->join);
        digest = irx__fnv1a(digest, m->candidate ? "+" : "-", 1);
        digest = irx__fnv1a(digest, m->label, strlen(m->label) + 1);
        digest = irx__fnv1a(digest, metas ? metas + m->meta_at : "", m->meta_length);
    }
    return digest;
}
