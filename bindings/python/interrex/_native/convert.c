/* C structs into plain Python tuples, lists and dicts, and error codes into exceptions. The order
 * of a tuple's fields is written down once more in _interrex.pyi; which class an error becomes is
 * decided in _errors.py. It must never call into the core: it only reads what it is given. */
#include "binding.h"

#include <stdio.h>

static PyObject *from_id(irx_id id)
{
    if (irx_id_none(id)) {
        return Py_NewRef(Py_None);
    }
    char text[33];
    irx_id_print(id, text);
    return PyUnicode_FromString(text);
}

/* Labels come from other members: whatever bytes they hold, they must not raise here. */
static PyObject *from_text(const char *text)
{
    return PyUnicode_DecodeUTF8(text, (Py_ssize_t)strlen(text), "replace");
}

static PyObject *from_bytes(const void *data, size_t length)
{
    return PyBytes_FromStringAndSize(data, (Py_ssize_t)length);
}

static PyObject *from_version(irx_version version)
{
    return Py_BuildValue("(KK)", (unsigned long long)version.term,
                         (unsigned long long)version.index);
}

static PyObject *from_leader(const irx_leader *leader)
{
    if (irx_id_none(leader->session)) {
        return Py_NewRef(Py_None);
    }
    return Py_BuildValue("(NNK)", from_id(leader->session), from_text(leader->label),
                         (unsigned long long)leader->term);
}

/* The arguments of `error_for` in _errors.py. */
static PyObject *from_error(const irx_error *error)
{
    const char *text = error->text[0] != '\0' ? error->text : irx_error_text(error->code);
    PyObject *rule = error->rule > 0 ? from_text(error->text + error->rule) : Py_NewRef(Py_None);
    return Py_BuildValue("(sNzNN)", irx_error_name(error->code), from_text(text), error->option,
                         from_text(error->value), rule);
}

PyObject *irx__py_raise_error(const irx_error *told)
{
    if (told->code == IRX_ENOMEM) {
        return PyErr_NoMemory();
    }
    PyObject *errors = PyImport_ImportModule("interrex._errors");
    PyObject *make = errors ? PyObject_GetAttrString(errors, "error_for") : NULL;
    PyObject *arguments = make ? from_error(told) : NULL;
    PyObject *error = arguments ? PyObject_CallObject(make, arguments) : NULL;
    if (error) {
        PyErr_SetObject((PyObject *)Py_TYPE(error), error);
    }
    Py_XDECREF(error);
    Py_XDECREF(arguments);
    Py_XDECREF(make);
    Py_XDECREF(errors);
    return NULL;
}

PyObject *irx__py_raise(int code, const char *text)
{
    irx_error error = {.code = code};
    snprintf(error.text, sizeof error.text, "%s", text ? text : "");
    return irx__py_raise_error(&error);
}

PyObject *irx__py_ticket_or(int code, uint64_t ticket, const char *text)
{
    return code == 0 ? PyLong_FromUnsignedLongLong(ticket) : irx__py_raise(code, text);
}

bool irx__py_append(PyObject *list, PyObject *item)
{
    const bool is_added = item && PyList_Append(list, item) == 0;
    Py_XDECREF(item);
    return is_added;
}

PyObject *irx__py_option(const irx_option *option)
{
    PyObject *words = PyList_New(0);
    for (size_t i = 0; words && irx_option_word(option, i); i++) {
        if (!irx__py_append(words, PyUnicode_FromString(irx_option_word(option, i)))) {
            Py_CLEAR(words);
        }
    }
    return Py_BuildValue("(sssLLN)", option->key, option->name, irx_option_kind_text(option->kind),
                         (long long)option->least, (long long)option->most, words);
}

PyObject *irx__py_token(irx_token token)
{
    if (token.term == 0) {
        return Py_NewRef(Py_None);
    }
    return Py_BuildValue("(KN)", (unsigned long long)token.term, from_id(token.incarnation));
}

PyObject *irx__py_status(const irx_status *status)
{
    double remaining_s =
        status->remaining_ms == INT64_MAX ? Py_HUGE_VAL : (double)status->remaining_ms / 1000.0;
    PyObject *leader = from_leader(&status->leader);
    return Py_BuildValue("(sNNdNsO)", irx_role_text(status->role), from_id(status->session),
                         irx__py_token(status->token), remaining_s, leader,
                         irx_guarantee_text(status->guarantee),
                         status->connected ? Py_True : Py_False);
}

/* What a member says of itself; None where it says nothing. */
PyObject *irx__py_meta_of(const irx_member_info *member)
{
    bool says = member->meta && member->meta_length > 0;
    return says ? from_bytes(member->meta, member->meta_length) : Py_NewRef(Py_None);
}

PyObject *irx__py_published(const irx_value *value)
{
    if (value->version.term == 0) {
        return Py_NewRef(Py_None);
    }
    /* Without any bytes too it is a value, though no JSON. */
    return Py_BuildValue("(NN)", from_version(value->version),
                         from_bytes(value->length > 0 ? value->data : "", value->length));
}

PyObject *irx__py_members(const irx_member_info *members, size_t count)
{
    PyObject *list = PyList_New((Py_ssize_t)count);
    if (!list) {
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        const irx_member_info *member = &members[i];
        PyObject *item =
            Py_BuildValue("(NNsOOdN)", from_id(member->session), from_text(member->label),
                          irx_role_text(member->role), member->candidate ? Py_True : Py_False,
                          member->self ? Py_True : Py_False, (double)member->last_seen_ms / 1000.0,
                          irx__py_meta_of(member));
        if (!item || PyList_SetItem(list, (Py_ssize_t)i, item) != 0) {
            Py_DECREF(list);
            return NULL;
        }
    }
    return list;
}

static PyObject *from_reasons(const uint64_t counts[16])
{
    PyObject *reasons = PyDict_New();
    for (int i = IRX_REASON_NONE + 1; reasons && i <= IRX_REASON_FORKED; i++) {
        PyObject *count = PyLong_FromUnsignedLongLong(counts[i]);
        if (!count || PyDict_SetItemString(reasons, irx_reason_text((irx_reason)i), count) != 0) {
            Py_CLEAR(reasons);
        }
        Py_XDECREF(count);
    }
    return reasons;
}

PyObject *irx__py_metrics(const irx_metrics *metrics)
{
    return Py_BuildValue(
        "{sKsKsNsKsKsKsKsKsKsKsKsdsd}", "elected", (unsigned long long)metrics->elected, "defeated",
        (unsigned long long)metrics->defeated, "defeated_by", from_reasons(metrics->defeated_by),
        "renewals", (unsigned long long)metrics->renewals, "operations",
        (unsigned long long)metrics->operations, "failures", (unsigned long long)metrics->failures,
        "reconnects", (unsigned long long)metrics->reconnects, "events_dropped",
        (unsigned long long)metrics->events_dropped, "messages_sent",
        (unsigned long long)metrics->messages_sent, "messages_received",
        (unsigned long long)metrics->messages_received, "messages_dropped",
        (unsigned long long)metrics->messages_dropped, "last_round_trip",
        (double)metrics->last_round_trip_ns / 1e9, "round_trips",
        (double)metrics->round_trips_ns / 1e9);
}

PyObject *irx__py_metric(const irx_metric *metric)
{
    return Py_BuildValue("(ss(zz)s)", metric->name, metric->kind, metric->label,
                         irx_metric_second_label(metric), metric->help);
}

PyObject *irx__py_sample(const irx_sample *sample)
{
    return Py_BuildValue("(sN(zz)d)", sample->metric->name, from_text(sample->election),
                         sample->label_value, irx_sample_second_label_value(sample), sample->value);
}

/* What belongs to one kind alone: (from, from leader, data) of a message, (version, data) of a
 * value, (ticket, version, attempt) of what settled, (to, data) of a packet, a bool of the
 * connection, (ticket, name, key, from, is nested, data) of a call, (ticket, data) of its abort or
 * its answer; or None. */
static PyObject *from_rest(const irx_event *event)
{
    const void *data = event->length > 0 ? event->data : "";
    switch (event->kind) {
    case IRX_MESSAGE:
        return Py_BuildValue("(NON)", from_id(event->from), event->from_leader ? Py_True : Py_False,
                             from_bytes(data, event->length));
    case IRX_VALUE:
        return Py_BuildValue("(NN)", from_version(event->version), from_bytes(data, event->length));
    case IRX_SETTLED:
        return Py_BuildValue("(KNI)", (unsigned long long)event->ticket,
                             from_version(event->version), event->attempt);
    case IRX_CALL:
        return Py_BuildValue("(KNNNON)", (unsigned long long)event->ticket, from_text(event->to),
                             from_text(irx_event_key(event)), from_id(event->from),
                             event->from_leader ? Py_True : Py_False,
                             from_bytes(data, event->length));
    case IRX_ABORTED:
    case IRX_ANSWERED:
        return Py_BuildValue("(KN)", (unsigned long long)event->ticket,
                             from_bytes(data, event->length));
    case IRX_PERSIST: return from_bytes(data, event->length);
    case IRX_PACKET: return Py_BuildValue("(sN)", event->to, from_bytes(data, event->length));
    case IRX_CONNECTED: return PyBool_FromLong(event->connected);
    default: return Py_NewRef(Py_None);
    }
}

PyObject *irx__py_event(const irx_event *event)
{
    bool ends =
        event->kind == IRX_SETTLED || event->kind == IRX_ABORTED || event->kind == IRX_ANSWERED;
    bool told =
        event->kind == IRX_WARNING || event->kind == IRX_ERROR || (ends && event->error.code != 0);
    bool moved = event->kind == IRX_ROLE;
    PyObject *leader = from_leader(&event->leader);
    return Py_BuildValue("(sNzzzNNN)", irx_event_text(event->kind), irx__py_token(event->token),
                         event->reason != IRX_REASON_NONE ? irx_reason_text(event->reason) : NULL,
                         moved ? irx_role_text(event->role) : NULL,
                         moved ? irx_role_text(event->previous) : NULL, leader,
                         told ? from_error(&event->error) : Py_NewRef(Py_None), from_rest(event));
}
