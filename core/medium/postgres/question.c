/* Writes operations as the parameters of their statement, in the order that the statement's head
 * names. It decides nothing, and must never read an answer: what the sender knows already
 * comes in. */
#include "medium/postgres/question.h"

#include "medium/postgres/text.h"
#include "medium/server/record.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The values one after another, each ended by a zero; `starts` says where each is, since the bytes
 * move as they grow. */
typedef struct writer {
    irx__pg_text text;
    size_t starts[IRX_PG_VALUES_MAX];
    bool is_null[IRX_PG_VALUES_MAX];
    int count;
} writer;

static void begin(writer *to)
{
    assert(to->count < IRX_PG_VALUES_MAX);
    to->starts[to->count++] = to->text.used;
}

static void end(writer *to)
{
    irx__pg_text_put(&to->text, "", 1);
}

static void put(writer *to, const char *text)
{
    irx__pg_text_put(&to->text, text, strlen(text));
}

static void add_text(writer *to, const char *text)
{
    begin(to);
    put(to, text);
    end(to);
}

static void add_null(writer *to)
{
    to->is_null[to->count] = true;
    add_text(to, "");
}

static void add_id(writer *to, irx_id id)
{
    char digits[33];
    add_text(to, irx__id_text(id, digits));
}

static void add_number(writer *to, uint64_t number)
{
    char digits[24];
    snprintf(digits, sizeof digits, "%" PRIu64, number);
    add_text(to, digits);
}

static void add_flag(writer *to, bool flag)
{
    add_text(to, flag ? "1" : "0");
}

static void add_settings(writer *to, const irx_op *op)
{
    add_text(to, irx__protocol_text(op->protocol));
    add_text(to, irx__takeover_text(op->takeover));
}

static const char *version_of(const irx__pg_question *question)
{
    const char *version = question->members_version;
    return version && version[0] ? version : "0";
}

/* "process|- 0|1 meta|- label". */
static void put_row(irx__pg_text *text, const irx__pg_question *question)
{
    char digits[33];
    const irx_op *op = question->op;
    const char *process = irx_id_none(op->process) ? "-" : irx__id_text(op->process, digits);
    irx__pg_text_put(text, process, strlen(process));
    irx__pg_text_put(text, op->candidate ? " 1 " : " 0 ", 3);
    if (question->meta_length > 0) {
        irx__pg_text_put_hex(text, question->meta, question->meta_length);
    } else {
        irx__pg_text_put(text, "-", 1);
    }
    irx__pg_text_put(text, " ", 1);
    irx__pg_text_put(text, question->label, strlen(question->label));
}

/* ---- arrays: a parameter that has a value for each question ---------------------------------- */

static void put_row_element(writer *to, size_t index, const irx__pg_question *question)
{
    irx__pg_text text = {0};
    put_row(&text, question);
    char *row = irx__pg_text_end(&text);
    if (row) {
        irx__pg_text_put_element(&to->text, index, row);
    } else {
        to->text.failed = true;
    }
    free(row);
}

static void put_value_element(writer *to, size_t index, const irx_op *op)
{
    put(to, index == 0 ? "{\"" : ",\"");
    irx__pg_text_put_hex(&to->text, op->data, op->length);
    put(to, "\"");
}

typedef enum element {
    NAME,
    CHANNEL,
    MEMBERS_VERSION,
    VALUE_TERM,
    VALUE_INDEX,
    NEW_TERM,
    NEW_INDEX,
    INCARNATION,
    TERM,
    SESSION,
    BEAT,
    HOLD,
    PROCESS,
    JOIN,
    ROW,
    VALUE
} element;

static void put_element_of(writer *to, size_t index, const irx__pg_question *question,
                           element which)
{
    char text[33] = "";
    uint64_t number = 0;
    switch (which) {
    case NAME: irx__pg_text_put_element(&to->text, index, question->name); return;
    case CHANNEL: irx__pg_text_put_element(&to->text, index, question->channel); return;
    case MEMBERS_VERSION: irx__pg_text_put_element(&to->text, index, version_of(question)); return;
    case ROW: put_row_element(to, index, question); return;
    case VALUE: put_value_element(to, index, question->op); return;
    case INCARNATION: irx__id_text(question->op->incarnation, text); break;
    case SESSION: irx__id_text(question->op->session, text); break;
    case PROCESS: irx__id_text(question->op->process, text); break;
    case VALUE_TERM: number = question->value_version.term; break;
    case VALUE_INDEX: number = question->value_version.index; break;
    case NEW_TERM: number = question->op->version.term; break;
    case NEW_INDEX: number = question->op->version.index; break;
    case TERM: number = question->op->term; break;
    case JOIN: number = question->op->join; break;
    case BEAT: number = question->op->beat; break;
    case HOLD: number = (uint64_t)question->op->hold_ns; break;
    }
    if (which != INCARNATION && which != SESSION && which != PROCESS) {
        snprintf(text, sizeof text, "%" PRIu64, number);
    }
    irx__pg_text_put_element(&to->text, index, text);
}

static void add_arrays(writer *to, const irx__pg_question *questions, size_t count,
                       const element *elements, size_t element_count)
{
    for (size_t e = 0; e < element_count; e++) {
        begin(to);
        for (size_t i = 0; i < count; i++) {
            put_element_of(to, i, &questions[i], elements[e]);
        }
        put(to, "}");
        end(to);
    }
}

/* ---- operations ------------------------------------------------------------------------------ */

static void add_row(writer *to, const irx__pg_question *question)
{
    begin(to);
    put_row(&to->text, question);
    end(to);
}

static void add_join(writer *to, const irx__pg_question *question, uint32_t max_members)
{
    add_text(to, version_of(question));
    add_number(to, question->value_version.term);
    add_number(to, question->value_version.index);
    if (question->op->push) {
        add_text(to, question->channel);
    } else {
        add_null(to);
    }
    add_id(to, question->op->session);
    add_number(to, question->op->join);
    add_row(to, question);
    add_number(to, max_members);
}

static void add_claim(writer *to, const irx__pg_question *question)
{
    const irx_op *op = question->op;
    add_text(to, question->channel);
    add_id(to, op->incarnation);
    add_number(to, op->term);
    add_flag(to, op->first_term);
    add_id(to, op->session);
    add_id(to, op->process);
    add_text(to, question->label);
    add_number(to, op->beat);
    add_number(to, (uint64_t)op->hold_ns);
    add_settings(to, op);
    add_id(to, op->expected.incarnation);
    add_number(to, op->expected.term);
    add_id(to, op->expected.session);
    add_number(to, op->expected.beat);
    add_id(to, op->successor);
    add_number(to, question->value_version.term);
    add_number(to, question->value_version.index);
    add_flag(to, op->if_expired);
    add_flag(to, op->if_absent);
}

/* What RELEASE and PUBLISH begin with. */
static void add_own(writer *to, const irx__pg_question *question)
{
    add_text(to, question->channel);
    add_id(to, question->op->incarnation);
    add_number(to, question->op->term);
    add_id(to, question->op->session);
}

static void add_publish(writer *to, const irx__pg_question *question)
{
    add_own(to, question);
    begin(to);
    irx__pg_text_put_hex(&to->text, question->op->data, question->op->length);
    end(to);
    add_number(to, question->value_version.term);
    add_number(to, question->value_version.index);
    add_number(to, question->op->version.term);
    add_number(to, question->op->version.index);
}

static void add_operation(writer *to, const irx__pg_question *question, uint32_t max_members)
{
    switch (question->op->kind) {
    case IRX_OP_READ:
    case IRX_OP_RENEW:
    case IRX_OP_LEAVE:
    case IRX_OP_STRIKE: break; /* arrays */
    case IRX_OP_CREATE:
        add_id(to, question->op->incarnation);
        add_settings(to, question->op);
        break;
    case IRX_OP_JOIN: add_join(to, question, max_members); break;
    case IRX_OP_CLAIM:
    case IRX_OP_CLAIM_IF_GONE: add_claim(to, question); break;
    case IRX_OP_RELEASE:
        add_own(to, question);
        add_id(to, question->op->successor);
        add_flag(to, question->op->leave);
        add_flag(to, question->is_mixed);
        break;
    case IRX_OP_PUBLISH: add_publish(to, question); break;
    case IRX_OP_FORGET: add_text(to, question->channel); break;
    }
}

/* JOINs, or LEAVEs, of one election. */
static void add_crowd(writer *to, const irx__pg_question *questions, size_t count,
                      uint32_t max_members)
{
    static const element join[] = {SESSION, JOIN, ROW, VALUE_TERM, VALUE_INDEX};
    const bool leaves = questions->op->kind == IRX_OP_LEAVE;
    bool notifies = leaves;
    for (size_t i = 0; i < count; i++) {
        notifies = notifies || questions[i].op->push;
    }
    add_text(to, questions->name);
    add_text(to, version_of(questions));
    if (notifies) {
        add_text(to, questions->channel);
    } else {
        add_null(to);
    }
    if (!leaves) {
        add_number(to, max_members);
    }
    add_arrays(to, questions, count, join, leaves ? 1 : sizeof join / sizeof join[0]);
}

int irx__pg_values_of(irx__pg_values *values, const irx__pg_question *questions, size_t count,
                      uint32_t max_members)
{
    static const element read[] = {NAME, MEMBERS_VERSION, VALUE_TERM, VALUE_INDEX};
    static const element strike[] = {NAME, MEMBERS_VERSION, VALUE_TERM, VALUE_INDEX, CHANNEL};
    static const element renew[] = {NAME, INCARNATION, TERM, SESSION, BEAT, HOLD, PROCESS};
    static const element publish[] = {NAME,  CHANNEL,    INCARNATION, TERM,     SESSION,
                                      VALUE, VALUE_TERM, VALUE_INDEX, NEW_TERM, NEW_INDEX};
    const irx_op_kind kind = questions->op->kind;
    writer to = {0};

    assert(count > 0);
    add_id(&to, questions->op->epoch);
    if (kind == IRX_OP_READ) {
        add_arrays(&to, questions, count, read, sizeof read / sizeof read[0]);
    } else if (kind == IRX_OP_STRIKE) {
        add_arrays(&to, questions, count, strike, sizeof strike / sizeof strike[0]);
    } else if (kind == IRX_OP_RENEW) {
        add_arrays(&to, questions, count, renew, sizeof renew / sizeof renew[0]);
    } else if (kind == IRX_OP_PUBLISH && count > 1) {
        add_arrays(&to, questions, count, publish, sizeof publish / sizeof publish[0]);
    } else if (count > 1 || kind == IRX_OP_LEAVE) {
        assert(kind == IRX_OP_JOIN || kind == IRX_OP_LEAVE);
        add_crowd(&to, questions, count, max_members);
    } else {
        add_text(&to, questions->name);
        add_operation(&to, questions, max_members);
    }
    *values = (irx__pg_values){.count = to.count, .memory = irx__pg_text_end(&to.text)};
    if (!values->memory) {
        return IRX_ENOMEM;
    }
    for (int i = 0; i < to.count; i++) {
        values->list[i] = to.is_null[i] ? NULL : values->memory + to.starts[i];
    }
    return 0;
}

void irx__pg_values_free(irx__pg_values *values)
{
    free(values->memory);
    *values = (irx__pg_values){0};
}
